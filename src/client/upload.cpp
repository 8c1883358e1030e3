#include <deque>
#include <map>

#include "base/crc32.hpp"
#include "client/transfer.hpp"

namespace starling::api {

namespace {

/// Nodes search for the end of an upload at most 8 MiB past a gap, which limits the pipeline.
constexpr std::size_t pieces_in_flight_max = 4;
/// Applies to nodes without pipelining.
constexpr std::size_t pieces_per_request_max = 2;

}  // namespace

struct Upload::State {
  State(Client::Impl& impl_given, WriteOptions options_given) : impl(impl_given), options(std::move(options_given)) {
    options.timeout = stall_timeout(options.timeout);
    options.request_id = request_id_of(options);  // shared by all attempts of the commit
  }

  Client::Impl& impl;
  std::string key;
  WriteOptions options;
  UploadReached reached;  ///< no token: nothing has been sent
  std::string buffer;     ///< bytes that are not sent yet
  AdaptiveWindow window{pieces_in_flight_max};
  std::deque<TransferCall<UploadReached>> in_flight;
  std::uint64_t sent{};                         ///< bytes that were sent
  std::map<std::uint64_t, std::string> tokens;  ///< by offset, for pieces not sent yet
  std::optional<std::uint32_t> checksum = 0;    ///< of those bytes; unknown after a resume without the source
  std::optional<Error> failed;

  std::size_t piece() const { return reached.piece > 0 ? reached.piece : mebibyte; }
  bool can_pipeline() const { return !reached.ahead.empty(); }
  std::size_t request_bytes() const {
    return can_pipeline() ? piece() : std::min(window.size(), pieces_per_request_max) * piece();
  }
  /// Returns the size at which the buffer is flushed. Before the first flush the value may still be a small one.
  std::size_t buffer_limit() const { return reached.token.empty() ? small_value_max : request_bytes(); }

  /// Fails after an earlier error, or on the client's thread, which must not block.
  Result<void> check() const {
    if (failed) return *failed;
    if (impl.background.on_own_thread())
      return Error{ErrorCode::invalid, {}, "an upload inside a callback would wait for itself", {}};
    return {};
  }

  Result<void> fail(Error error) {
    failed = std::move(error);
    return *failed;
  }

  /// Calls a method that takes only the upload's key or token, and waits for the result.
  template <class T>
  Result<T> ask(const protocol::Method& method, std::string_view subject) {
    const WriteOptions own{.bucket = options.bucket, .w = options.w, .timeout = options.timeout};
    return impl.run<T>(new_transfer(impl, method, {subject}, own));
  }

  Result<void> begin() {
    auto begun = ask<UploadReached>(protocol::method("kv.upload_begin"), key);
    if (!begun) return fail(std::move(begun).error());
    if (begun->piece > small_value_max)
      return fail(Error{ErrorCode::malformed, {}, "the node wants pieces of more than a request can have", {}});
    update(*std::move(begun));
    return {};
  }

  void update(UploadReached answer) {
    if (answer.piece == 0) answer.piece = reached.piece;
    reached = std::move(answer);
    std::uint64_t position = reached.offset;
    for (const std::string& token : reached.ahead) tokens[position += piece()] = token;
    tokens.erase(tokens.begin(), tokens.lower_bound(sent));
  }

  /// Waits until the oldest piece in flight is stored.
  Result<void> await_oldest() {
    auto answer = in_flight.front().wait();
    in_flight.pop_front();
    if (!answer.result) return fail(std::move(answer.result).error());
    window.update(answer.took);
    update(*std::move(answer.result));
    return {};
  }
  Result<void> await_all() {
    while (!in_flight.empty())
      if (Result<void> one = await_oldest(); !one) return one;
    return {};
  }

  /// Returns the token for the next piece, or null if a piece in flight must be acknowledged first.
  const std::string* next_token() const {
    if (in_flight.empty()) return &reached.token;
    const auto position = tokens.find(sent);
    return in_flight.size() < window.size() && position != tokens.end() ? &position->second : nullptr;
  }

  /// Sends the buffered whole pieces, and with `to_the_end` the remainder. Does not wait for the last answers.
  Result<void> send(bool to_the_end) {
    if (reached.token.empty())
      if (Result<void> begun = begin(); !begun) return begun;
    std::string_view left = buffer;
    while (left.size() >= piece() || (to_the_end && !left.empty())) {
      const std::string* token = next_token();
      if (token == nullptr) {
        if (Result<void> before = await_oldest(); !before) return before;
        continue;
      }
      const std::size_t whole = left.size() < piece() ? left.size() : left.size() - left.size() % piece();
      const std::string_view next = left.substr(0, std::min(whole, request_bytes()));
      if (checksum) checksum = crc32(next, *checksum);
      auto call = new_transfer(impl, protocol::method("kv.upload_write"), {*token, next}, options);
      call->request.add(protocol::stored, reached.offset);
      call->request.add(protocol::checksum, checksum);
      in_flight.emplace_back(impl, std::move(call));
      sent += next.size();
      left.remove_prefix(next.size());
    }
    buffer.erase(0, buffer.size() - left.size());
    return {};
  }
};

Upload::Upload(Client& client, std::string_view key, WriteOptions options)
    : state_(std::make_unique<State>(*client.impl_, std::move(options))) {
  state_->key = key;
}
Upload::Upload(std::unique_ptr<State> state) : state_(std::move(state)) {}
Upload::~Upload() = default;
Upload::Upload(Upload&&) noexcept = default;
Upload& Upload::operator=(Upload&&) noexcept = default;

Result<Upload> Upload::go_on(Client& client, std::string_view token, WriteOptions options) {
  auto state = std::make_unique<State>(*client.impl_, std::move(options));
  if (Result<void> usable = state->check(); !usable) return std::move(usable).error();
  state->reached.token = token;
  auto found = state->ask<UploadReached>(protocol::method("kv.upload_find"), token);
  if (!found) return std::move(found).error();
  state->sent = found->offset;
  state->checksum.reset();
  state->update(*std::move(found));
  return Upload(std::move(state));
}

/// Resumes at the token itself if it has a checksum. The nodes compare the later bytes as they are sent again.
Result<Upload> Upload::go_on(Client& client, std::string_view token, WriteOptions options, const Source& source) {
  Result<Upload> upload = go_on(client, token, std::move(options));
  if (!upload) return upload;
  State& state = *upload->state_;
  const bool can_check = state.reached.checksum && state.reached.checksum_offset <= state.reached.offset;
  const std::uint32_t expected = state.reached.checksum.value_or(0);
  if (can_check) {
    state.sent = state.reached.checksum_offset;
    state.reached = {.token = std::string(token), .offset = state.sent, .piece = state.reached.piece, .ahead = {}};
    state.tokens.clear();
  }
  std::string buffer(mebibyte, '\0');
  std::uint32_t checksum = 0;
  std::uint64_t left = state.sent;
  while (left > 0) {
    const Result<std::size_t> got = source(std::span(buffer).first(std::min<std::uint64_t>(left, buffer.size())));
    if (!got) return got.error();
    if (*got == 0) break;
    checksum = crc32(std::string_view(buffer).substr(0, *got), checksum);
    left -= *got;
  }
  if (left > 0 || (can_check && expected != checksum))
    return Error{
        ErrorCode::invalid, {}, "the upload was begun with other bytes than the source has: begin a new one", {}};
  state.checksum = checksum;
  return upload;
}

Result<void> Upload::write(std::string_view bytes) {
  State& state = *state_;
  if (Result<void> usable = state.check(); !usable) return usable;
  while (!bytes.empty()) {
    if (state.buffer.size() >= state.buffer_limit())
      if (Result<void> sent = state.send(false); !sent) return sent;
    const std::string_view next =
        bytes.substr(0, state.buffer_limit() - std::min(state.buffer_limit(), state.buffer.size()));
    state.buffer.append(next);
    bytes.remove_prefix(next.size());
  }
  return {};
}

Result<Written> Upload::commit() {
  State& state = *state_;
  if (Result<void> usable = state.check(); !usable) return std::move(usable).error();
  Client::Impl& impl = state.impl;
  if (token().empty())
    return impl.run<Written>(impl.new_write(protocol::method("kv.put"), {state.key, state.buffer}, state.options));
  if (Result<void> sent = state.send(true); !sent) return std::move(sent).error();
  if (Result<void> stored = state.await_all(); !stored) return std::move(stored).error();
  return impl.run<Written>(new_transfer(impl, protocol::method("kv.upload_commit"), {token()}, state.options));
}

Result<void> Upload::abort() {
  State& state = *state_;
  if (state.impl.background.on_own_thread()) return would_wait_for_itself();
  while (!state.in_flight.empty()) state.await_oldest();  // a failed upload needs the abort most
  if (state.reached.token.empty()) return {};
  return state.ask<AnyResult>(protocol::method("kv.upload_abort"), token()).transform([](AnyResult) {});
}

std::uint64_t Upload::stored() const { return state_->reached.offset; }
const std::string& Upload::token() const { return state_->reached.token; }

}  // namespace starling::api
