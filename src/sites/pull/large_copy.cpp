#include "sites/pull/large_copy.hpp"

#include <algorithm>
#include <utility>

#include "base/compression.hpp"
#include "format/large/chunks.hpp"

namespace starling::sites {
namespace {

constexpr QuorumLevel copy_level{QuorumLevel::Kind::quorum, 0};
constexpr Duration copy_timeout = 10s;
constexpr std::uint32_t chunk_failures_max = 4;
constexpr Duration chunk_retry_delay = 500ms;
/// Bounds the requests in flight if chunks are small.
constexpr std::uint64_t chunk_reservation_min = 32 * 1024;

port::GetRequest record_read(ring::Key key) {
  return {.key = std::move(key), .r = copy_level, .timeout = copy_timeout, .hidden = true};
}

port::PutRequest record_write(ring::Key key, Bytes value, const Bytes& context) {
  return {
      .key = std::move(key), .value = std::move(value), .context = context, .w = copy_level, .timeout = copy_timeout};
}

}  // namespace

LargeCopy::LargeCopy(std::shared_ptr<Channel> channel, const ring::Key& key, const format::large::Manifest& value,
                     bool referenced)
    : channel_(std::move(channel)),
      runner_(channel_->local().runner()),
      value_(value),
      lease_(key, value, referenced),
      compresses_(runner_.ring().policy().compresses(key.bucket())),
      chunks_((value.bytes - 1) / value.chunk_bytes + 1) {}

format::large::LeaseRequests LargeCopy::lease_requests(const std::function<void(Error)>& on_failure) {
  using Requests = format::large::LeaseRequests;
  const auto self = shared_from_this();
  const auto get = [self, on_failure](const ring::Key& key, const Requests::OnRead& next) {
    self->runner_.request<port::GetReply>(record_read(key), [self, on_failure, next](Result<port::GetReply> read) {
      if (!read) return on_failure(read.error());
      next(read->values, read->context);
    });
  };
  const auto put = [self, on_failure](const ring::Key& key, const Bytes& value, const Bytes& context,
                                      const Requests::Next& next) {
    const auto on_written = [self, on_failure, next](const Result<port::PutReply>& written) {
      if (!written) return on_failure(written.error());
      next();
    };
    self->runner_.request<port::PutReply>(record_write(key, value, context), on_written);
  };
  return {get, put, [self] { return self->runner_.view().time.earliest; }};
}

void LargeCopy::run(std::function<void(std::uint64_t)> on_chunk, Callback<void> then) {
  on_chunk_ = std::move(on_chunk);
  then_ = std::move(then);
  lease_.take(lease_requests([this](const Error& error) { finish(std::unexpected(error)); }),
              [this] { begin_next_chunk(); });
}

void LargeCopy::begin_next_chunk() {
  channel_->await_space(Channel::Priority::chunks, [self = shared_from_this()] {
    self->begin({.number = self->begun_++});
    if (self->then_ && self->begun_ < self->chunks_) self->begin_next_chunk();
  });
}

void LargeCopy::begin(Chunk chunk) {
  if (!channel_->is_open()) finish(fail(ErrorCode::unavailable, "the link has stopped"));
  if (!then_) return;
  chunk.transfer = channel_->begin(std::max(size_of(chunk), chunk_reservation_min));
  runner_.request<port::GetReply>(record_read(key_of(chunk)),
                                  std::bind_front(&LargeCopy::on_own_chunk, shared_from_this(), chunk));
}

void LargeCopy::on_own_chunk(Chunk chunk, Result<port::GetReply> read) {
  if (!read) return end(chunk, std::unexpected(read.error()));
  chunk.context = std::move(read->context);
  if (read->values.size() != 1 || read->values.front().size() != size_of(chunk))
    return channel_->call(wire::SiteChunk{key_of(chunk).bytes},
                          std::bind_front(&LargeCopy::on_fetched, shared_from_this(), chunk));
  if (lease_.is_in_use()) return end(chunk, {});
  write(chunk, std::move(read->values.front()));  // the sweep may be about to delete its present dot
}

void LargeCopy::on_fetched(Chunk chunk, Result<wire::SiteChunkReply> reply) {
  if (!reply) return end(chunk, std::unexpected(reply.error()));
  chunk.has_crossed = true;
  runner_.out().count(port::NoticeKind::link_bytes, reply->chunk.size());
  Result<Bytes> bytes =
      reply->compressed ? decompress(reply->chunk, size_of(chunk)) : Result<Bytes>(std::move(reply->chunk));
  if (!bytes || bytes->size() != size_of(chunk))
    return end(chunk, fail(ErrorCode::not_found, "a chunk is damaged at the other site"));
  runner_.out().notice(port::NoticeKind::link_chunks_copied);
  write(chunk, *std::move(bytes));
}

void LargeCopy::write(const Chunk& chunk, Bytes bytes) {
  port::PutRequest put = record_write(key_of(chunk), std::move(bytes), chunk.context);
  put.compress = compresses_;
  const auto on_written = [self = shared_from_this(), chunk](const Result<port::PutReply>& written) {
    self->end(chunk, written ? Result<>() : std::unexpected(written.error()));
  };
  runner_.request<port::PutReply>(std::move(put), on_written);
}

void LargeCopy::end(const Chunk& chunk, const Result<>& result) {
  // The window counts the original size, as its reservation does, or compressed chunks would never open it.
  channel_->end(chunk.transfer, result ? std::optional(chunk.has_crossed ? size_of(chunk) : 0) : std::nullopt);
  if (!then_) return;
  if (!result) {
    if (result.error().code == ErrorCode::not_found || chunk.failures == chunk_failures_max) return finish(result);
    const Chunk again{.number = chunk.number, .failures = chunk.failures + 1};
    return runner_.after(chunk_retry_delay, [self = shared_from_this(), again] {
      self->channel_->await_space(Channel::Priority::chunks, [self, again] { self->begin(again); });
    });
  }
  on_chunk_(size_of(chunk));
  if (++done_ < chunks_) return;
  lease_.end(lease_requests([this](const Error& error) { finish(std::unexpected(error)); }), [this](bool held) {
    finish(held ? Result<>() : fail(ErrorCode::unavailable, "its upload was aborted or has expired during the copy"));
  });
}

void LargeCopy::finish(const Result<>& result) {
  on_chunk_ = nullptr;
  if (then_) std::exchange(then_, nullptr)(result);
}

void LargeCopy::finalize(causal::Dot manifest) {
  lease_.finalize(lease_requests([](const Error&) {}), hash_words(manifest.actor.value, manifest.n), [] {});
}

std::uint64_t LargeCopy::size_of(const Chunk& chunk) const {
  return std::min(value_.chunk_bytes, value_.bytes - chunk.number * value_.chunk_bytes);
}

ring::Key LargeCopy::key_of(const Chunk& chunk) const {
  return format::large::key_of_chunk(value_.upload, chunk.number);
}

}  // namespace starling::sites
