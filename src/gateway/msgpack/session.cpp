#include "gateway/msgpack/session.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <iterator>
#include <utility>

#include "base/release.hpp"
#include "format/msgpack_packer.hpp"
#include "format/msgpack_reader.hpp"
#include "gateway/handlers/answer.hpp"
#include "gateway/handlers/decode.hpp"
#include "wire/stranger.hpp"

namespace starling::gateway {

namespace {

constexpr std::uint64_t request_type = 0;
constexpr std::uint64_t response_type = 1;
constexpr std::uint64_t notification_type = 2;
/// The largest value and what surrounds it.
constexpr std::size_t request_bytes_max = value_bytes_max + 1024 * 1024;
/// Marks a tag that is the number of a batch. Any other tag is a msgid.
constexpr std::uint64_t batch_tag = std::uint64_t{1} << 63;

/// Starts a response; the error and the result follow. Returns where `omitted` was left out, if it was.
template <class PackOutcome>
std::optional<std::size_t> append_response(Bytes& out, std::uint64_t msgid, PackOutcome pack_both,
                                           BytesView omitted = {}) {
  wire::BytesSink sink(out, omitted);
  wire::Packer packer(sink);
  packer.pack_array(4);
  packer.pack_uint64(response_type);
  packer.pack_uint64(msgid);
  pack_both(packer);
  return sink.gap();
}

/// Returns the first value of a read if it is worth sending from its own buffer, or null.
Bytes* value_to_splice(Outcome& outcome) {
  auto* read = std::get_if<port::GetReply>(&outcome);
  const bool is_large =
      read != nullptr && !read->values.empty() && read->values.front().size() >= Slice::shared_bytes_min;
  return is_large ? &read->values.front() : nullptr;
}

/// Of a request that never became whole: its msgid, if that much of it is there.
std::uint64_t msgid_of(BytesView beginning) {
  wire::Reader reader(beginning);
  reader.array();
  reader.natural(request_type);
  return reader.natural(integer_max);
}

/// Counts the wait behind the connection's earlier requests against the timeout. The request keeps half of its time,
/// since it may wait in the node too. A wait below the period of the client's clock readings is not certain.
Result<> deduct(Duration waited, std::optional<Duration>& timeout, const Gateway& gateway) {
  constexpr Duration reading_period = 100ms;
  if (!timeout || waited <= reading_period) return {};
  if (waited > *timeout / 2) {
    std::string cause = gateway.overload_message();
    if (cause.empty()) cause = "too many requests wait on this connection: try again";
    return std::unexpected(Error{ErrorCode::overloaded, std::move(cause),
                                 static_cast<std::uint32_t>(std::min<Duration>(waited / 2, 1s) / 1ms)});
  }
  *timeout -= waited;
  return {};
}

bool begins_array(char byte) {
  const auto marker = static_cast<unsigned char>(byte);
  return (marker & 0xf0) == 0x90 || marker == 0xdc || marker == 0xdd;
}

}  // namespace

Session::Session(Gateway& gateway, const ChannelLimits& limits)
    : Conversation(gateway, {Caller::Via::msgpack}, limits),
      scan_({.bytes_max = request_bytes_max}),
      clock_(gateway.now()) {}

// --- Bytes in ---

/// Most requests arrive whole. Only the bytes that have to wait are copied.
void Session::parse(BytesView bytes) {
  if (recognised_ && input_.empty()) {
    bytes.remove_prefix(handle_all(bytes));
    if (!closing_ && !bytes.empty()) append_input(bytes);
    return;
  }
  append_input(bytes);
  if (recognise_client()) keep_input_from(handle_all(input_));
}

/// Grows the buffer early for a large request, which moves few bytes. A declared length alone claims no memory.
void Session::append_input(BytesView bytes) {
  constexpr std::size_t reserve_factor = 8;
  const std::size_t size = input_.size() + bytes.size();
  if (size > input_.capacity() && size > kept_bytes && scan_.declared_bytes() > size)
    input_.reserve(std::min(scan_.declared_bytes() + bytes.size(), reserve_factor * size));
  input_.append(bytes);
}

/// Takes whole requests while they may begin, and returns how many bytes they had.
std::size_t Session::handle_all(BytesView input) {
  std::size_t at = 0;
  held_ = false;
  now_ = channel_.gateway().now();
  while (can_advance()) {
    const BytesView rest = input.substr(at);
    if (rest.empty()) return at;
    if (const std::size_t size = handle_unscanned(rest); size > 0) {
      at += size;
      continue;
    }
    const auto end = scan_.advance(rest);
    if (!end) close_with(msgid_of(rest), end.error());
    if (!end || !*end) return at;
    scan_.restart();
    handle(rest.substr(0, **end));
    at += **end;
  }
  held_ = true;
  clock_.on_paused(now_);
  return at;
}

void Session::keep_input_from(std::size_t at) {
  input_.erase(0, closing_ ? input_.size() : at);
  if (input_.empty() && input_.capacity() > kept_bytes) release(input_);
}

/// True once the first bytes are known for a client's. Everything that a client sends is an array,
/// so the first byte tells; a stranger is named by its first four.
bool Session::recognise_client() {
  if (recognised_ || input_.empty()) return recognised_;
  recognised_ = begins_array(input_.front());
  if (recognised_ || input_.size() < wire::recognisable_bytes) return recognised_;
  const wire::Speaker speaker = wire::recognise(input_);
  const BytesView words = wire::words_at_client_port(speaker);
  if (words.empty()) {
    close_with(0, {ErrorCode::malformed, "this is no MessagePack-RPC: a request is [0, msgid, method, params]"});
  } else {
    output_ += wire::refusal(speaker, words);
    closing_ = true;
    keep_input_from(0);
  }
  return false;
}

/// Serves a request whose decoding also shows that it is whole and within the limits, and returns its size. Returns 0,
/// without any effect, for all other input. That is scanned first, and the scan resumes as further bytes arrive.
std::size_t Session::handle_unscanned(BytesView input) {
  if (scan_.declared_bytes() > 0 || awaits_login() || guard().lacks_tls()) return 0;
  input = input.substr(0, request_bytes_max);
  wire::Reader reader(input);
  if (reader.array() != 4 || reader.natural() != request_type) return 0;
  const std::uint64_t msgid = reader.natural(integer_max);
  const Method* method = protocol::find_method(reader.bytes());
  if (method == nullptr || !method->one_step) return 0;
  Arguments arguments(reader.rest(), *method);
  const std::size_t params_bytes = arguments.checked_bytes();
  if (params_bytes == 0) return 0;
  const auto admitted = admit(method, method->name);
  admitted ? serve(msgid, arguments) : respond(msgid, admitted.error());
  return input.size() - reader.rest().size() + params_bytes;
}

void Session::handle(BytesView message) {
  wire::Reader reader(message);
  const std::size_t items = reader.array();
  const std::uint64_t type = reader.natural();
  if (reader.ok() && items == 3 && type == notification_type) return on_notification(reader.rest());
  const std::uint64_t msgid = reader.natural(integer_max);
  if (!reader.ok() || items != 4 || type != request_type)
    return close_with(msgid, {ErrorCode::malformed, "a request is [0, msgid, method, params]"});
  const BytesView name = reader.bytes();
  if (!reader.ok()) return respond(msgid, {ErrorCode::malformed, "the method must be a str"});
  const Method* method = protocol::find_method(name);
  if (guard().lacks_tls() && method != nullptr && method->has(protocol::token))
    if (const auto hello = decode(*method, reader.rest()))
      channel_.guard().present(std::get<op::Hello>(hello->action).login);  // to audit it
  if (const auto admitted = admit(method, name); !admitted)
    return guard().lacks_tls() ? close_with(msgid, admitted.error()) : respond(msgid, admitted.error());
  Arguments arguments(reader.rest(), *method);
  arguments.error() ? respond(msgid, *arguments.error()) : serve(msgid, arguments);
}

/// A request that is sent as a notification wants no answer, so it gets no effect either.
void Session::on_notification(BytesView method_and_params) {
  wire::Reader reader(method_and_params);
  const bool is_clock = reader.bytes() == "clock" && reader.array() == 1;
  const std::chrono::milliseconds reading(reader.natural(ring::ttl_ms_max));
  if (is_clock && reader.ok()) clock_.on_reading(reading, now_);
}

/// Checks the login, the method and the user's limits. These errors come before any about the parameters.
Result<> Session::admit(const Method* method, BytesView name) {
  Guard& guard = channel_.guard();
  const bool logs_in = method != nullptr && !method->accesses_data() && method->has(protocol::token);
  if (!logs_in || guard.lacks_tls())
    if (auto verdict = guard.check_login(method != nullptr ? method->name : std::string_view()); !verdict)
      return verdict;
  if (method == nullptr || !method->rpc)
    return fail(ErrorCode::unsupported, fmt::format("there is no method {}", gateway::quoted(name)));
  return method->accesses_data() ? guard.check_limits(method->name) : Result<>();
}

void Session::serve(std::uint64_t msgid, Arguments& arguments) {
  Operation operation = decode(arguments);
  if (arguments.error()) return respond(msgid, *arguments.error());
  const Method* method = operation.method;
  if (method->writes()) {
    const Duration delay = clock_.delay(now_);
    if (delay > ClientClock::delay_max)  // or the client's clock has paused, which a new connection corrects
      return close_with(msgid, {ErrorCode::in_doubt, "the write arrived too late to rule out that it was retried"});
    operation.options.delay_ms = delay / 1ms;
  }
  if (const Duration waited = clock_.on_request(method->writes(), now_); method->accesses_data())
    if (const auto in_time = deduct(waited, operation.options.timeout, channel_.gateway()); !in_time) {
      ++channel_.gateway().shed;
      return respond(msgid, in_time.error());
    }
  older_export_.on_request(operation);
  errors_ = operation.options.errors.value_or(errors_);
  knows_types_ |= operation.options.knows_types;
  operation.options.knows_types = knows_types_;
  std::uint64_t tag = msgid;
  if (const auto* batch = std::get_if<op::Batch>(&operation.action))
    tag = batch_tag | batches_.insert({msgid, std::vector<Bytes>(batch->items.size())});
  channel_.submit(std::move(operation), tag);
}

// --- Answers back ---

void Session::on_part(const Call& call, std::size_t index, Outcome&& outcome) {
  Bytes& item = batches_.find(call.tag & ~batch_tag)->items[index];
  wire::BytesSink sink(item);
  wire::Packer packer(sink);
  pack_outcome(packer.pack_array(2), errors_, call, outcome);
  gathered_bytes_ += item.size();
}

void Session::on_result(const Call& call, Outcome&& outcome) {
  if (closing_) return;
  if ((call.tag & batch_tag) == 0) {
    Bytes* value = value_to_splice(outcome);
    const auto pack = [&](wire::Packer& packer) { pack_outcome(packer, errors_, call, outcome); };
    if (const auto gap = append_response(output_, call.tag, pack, value != nullptr ? *value : BytesView()))
      splice_output(*gap, std::move(*value));
    return;
  }
  Batch& batch = *batches_.find(call.tag & ~batch_tag);
  if (const auto* failure = std::get_if<port::Failure>(&outcome))
    respond(batch.msgid, failure->error);
  else
    finish(batch);
  batches_.erase(call.tag & ~batch_tag);
}

void Session::finish(Batch& batch) {
  append_response(output_, batch.msgid, [&](wire::Packer& packer) {
    packer.pack_nil().pack_array(static_cast<std::uint32_t>(batch.items.size()));
  });
  std::size_t bytes = 0;
  for (const Bytes& item : batch.items) bytes += item.size();
  gathered_bytes_ -= bytes;
  output_.reserve(output_.size() + bytes);
  for (Bytes& item : batch.items) output_ += std::exchange(item, {});
}

void Session::respond(std::uint64_t msgid, const Error& error) {
  append_response(output_, msgid, [&](wire::Packer& packer) {
    pack_error(packer, errors_, error);
    packer.pack_nil();
  });
}

void Session::close_with(std::uint64_t msgid, const Error& error) {
  respond(msgid, error);
  closing_ = true;
  keep_input_from(0);
}

void Session::refuse(const Error& error) {
  if (!closing_) close_with(awaits_login() ? msgid_of(input_) : 0, error);
}

}  // namespace starling::gateway
