#include "gateway/large/upload.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "base/ensure.hpp"
#include "base/hash.hpp"
#include "gateway/large/chunks.hpp"
#include "gateway/large/entry.hpp"
#include "gateway/large/envelope.hpp"
#include "gateway/large/index.hpp"

namespace starling::gateway::large {

namespace {

/// Ids of the requests that come before the first chunk; chunks have their numbers.
constexpr std::uint64_t look_up_entry = UINT64_MAX;
constexpr std::uint64_t read_names = UINT64_MAX - 1;
constexpr std::uint64_t add_name = UINT64_MAX - 2;
constexpr std::uint64_t make_entry = UINT64_MAX - 3;

/// The same bytes of the same chunk are one write, however often they are sent. Others become a sibling, and are
/// noticed.
std::uint64_t request_id_of(const ring::Key& key, BytesView value) {
  return std::max<std::uint64_t>(1, hash64(fmt::format("{:x}/{:x}", hash64(key.bytes), hash64(value))));
}

}  // namespace

Upload::Upload(UploadToken token, const Terms& terms, Start start, Budget& budget)
    : share_(budget, token.upload), token_(std::move(token)), terms_(terms), next_number_(token_.bytes / chunk_bytes) {
  if (token_.bytes % chunk_bytes != 0)
    outcome_ = fail(ErrorCode::invalid,
                    fmt::format("this upload ended with its {} bytes: only after a multiple of {} can more follow",
                                token_.bytes, piece_bytes));
  else if (start == Start::fresh)
    prepare(read_names,
            port::GetRequest{.key = key_of_index(index_of(token_.upload)), .r = {}, .timeout = terms_.timeout});
  else if (share_.is_known())
    known_ = true;
  else
    prepare(look_up_entry, read_entry(token_.upload, terms_));
}

void Upload::prepare(std::uint64_t id, port::ClientRequest request) {
  preparing_ = request;
  attempts_ = 1;
  ask(id, std::move(request));
}

std::size_t Upload::wants() const {
  if (!known_ || ended_ || outcome_) return 0;
  const std::size_t room = std::max(share_.chunks(), under_way_.size()) - under_way_.size();
  return room == 0 ? 0 : room * chunk_bytes - gathered_.size();
}

void Upload::write(BytesView bytes) {
  ensure(bytes.size() <= wants(), "an upload was given more than it wants");
  while (!bytes.empty()) {
    const std::size_t taken = std::min(bytes.size(), chunk_bytes - gathered_.size());
    gathered_.reserve(chunk_bytes);
    gathered_.append(bytes.substr(0, taken));
    bytes.remove_prefix(taken);
    if (gathered_.size() == chunk_bytes) send_gathered();
  }
}

void Upload::end() {
  ensure(!ended_, "an upload has one end");
  ended_ = true;
  if (outcome_) return;
  if (!gathered_.empty()) send_gathered();
  if (known_ && under_way_.empty()) outcome_ = token_;
}

void Upload::send_gathered() {
  under_way_.push_back({.number = next_number_++, .value = std::exchange(gathered_, {})});
  put(under_way_.back());
}

void Upload::put(Chunk& chunk) {
  ++chunk.attempts;
  port::PutRequest request{.key = key_of_chunk(token_.upload, chunk.number),
                           .tombstone = false,
                           .value = chunk.value,
                           .context = {},
                           .w = terms_.level,
                           .timeout = terms_.patience()};
  request.request_id = request_id_of(request.key, chunk.value);
  ask(chunk.number, std::move(request));
}

void Upload::on_reply(std::uint64_t id, port::ClientReply reply) {
  if (outcome_) return;
  if (id >= make_entry) return on_known(id, reply);
  const auto chunk = std::ranges::find(under_way_, id, &Chunk::number);
  ensure(chunk != under_way_.end() && !chunk->written, "an answer to what this upload never asked");
  if (const auto* failure = std::get_if<port::Failure>(&reply)) return on_failure(*chunk, failure->error);
  if (const auto* put = std::get_if<port::PutReply>(&reply); put != nullptr && put->siblings > 1)
    return ask(id, port::GetRequest{.key = key_of_chunk(token_.upload, id), .r = {}, .timeout = terms_.patience()});
  // Repeated writes of the same bytes may have left several siblings, which a read shows as one.
  if (const auto* read = std::get_if<port::GetReply>(&reply); read != nullptr && read->values.size() > 1) {
    outcome_ = fail(ErrorCode::invalid,
                    fmt::format("other bytes were sent before at {}: begin a new upload", id * chunk_bytes));
    return;
  }
  settle(*chunk);
}

/// A new upload is named, then has an entry, then chunks: whatever breaks off, what is there can be found.
void Upload::on_known(std::uint64_t id, const port::ClientReply& reply) {
  if (const auto* failure = std::get_if<port::Failure>(&reply)) {
    if (!worth_repeating(failure->error) || ++attempts_ > attempts_max) return give_up(failure->error);
    return ask(id, preparing_);
  }
  if (id == read_names) {
    const auto& read = std::get<port::GetReply>(reply);
    Uploads uploads = join_index(read.values);
    uploads.insert(token_.upload);
    return prepare(add_name, port::PutRequest{.key = key_of_index(index_of(token_.upload)),
                                              .tombstone = false,
                                              .value = encode(uploads),
                                              .context = read.context,
                                              .w = {},
                                              .timeout = terms_.timeout});
  }
  if (id == add_name) return prepare(make_entry, write_entry(token_.upload, {.key = token_.key}, {}, terms_));
  if (id == look_up_entry)
    if (auto entry = entry_in_use(reply); !entry) return give_up(std::move(entry.error()));
  known_ = true;
  share_.know();
  if (ended_) outcome_ = token_;
}

void Upload::on_failure(Chunk& chunk, const Error& error) {
  if (worth_repeating(error) && chunk.attempts < attempts_max) return put(chunk);
  give_up(error);
}

void Upload::give_up(Error error) { outcome_ = std::unexpected(nothing_happened(std::move(error))); }

void Upload::settle(Chunk& chunk) {
  chunk.written = true;
  while (!under_way_.empty() && under_way_.front().written) {
    token_.bytes += under_way_.front().value.size();
    under_way_.pop_front();
  }
  if (ended_ && under_way_.empty()) outcome_ = token_;
}

}  // namespace starling::gateway::large
