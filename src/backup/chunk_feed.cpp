#include "backup/chunk_feed.hpp"

#include "format/key.hpp"

namespace starling::backup {

void ChunkFeed::offer(const Record& chunk) {
  if (auto request = take_request(chunk.key)) serve(*std::move(request), chunk);
}

void ChunkFeed::drain() {
  while (auto request = take_request(std::nullopt)) serve(*std::move(request), std::nullopt);
}

void ChunkFeed::on_restored() {
  const std::lock_guard lock(mutex_);
  restored_ = true;
  changed_.notify_one();
}

void ChunkFeed::get(BytesView key, api::Callback<api::StoredState> then) {
  if (ring::classify(key) != ring::KeyKind::chunk) return ClientCluster::get(key, std::move(then));
  const std::lock_guard lock(mutex_);
  requests_.push_back({Bytes(key), std::move(then)});
  changed_.notify_one();
}

std::optional<ChunkFeed::Request> ChunkFeed::take_request(std::optional<BytesView> key) {
  std::unique_lock lock(mutex_);
  changed_.wait(lock, [this] { return restored_ || !requests_.empty(); });
  if (restored_ || (key && requests_.front().key != *key)) return std::nullopt;
  Request request = std::move(requests_.front());
  requests_.pop_front();
  return request;
}

void ChunkFeed::serve(Request request, std::optional<Record> chunk) {
  ClientCluster::get(request.key, [this, then = std::move(request.then),
                                   chunk = std::move(chunk)](api::Result<api::StoredState> stored) mutable {
    chunk_ = std::move(chunk);
    then(std::move(stored));
  });
}

api::Result<Record> ChunkFeed::load(const Location&) {
  if (chunk_) return *std::exchange(chunk_, std::nullopt);
  lacked_chunk_ = true;
  return api::Error{api::ErrorCode::not_found, {}, "the archive lacks a chunk"};
}

}  // namespace starling::backup
