#pragma once

#include <condition_variable>
#include <deque>
#include <mutex>

#include "backup/client_cluster.hpp"
#include "backup/core/large_restore.hpp"

namespace starling::backup {

/// Hands the chunks of one key from the thread that reads an archive to the restore of that key.
///
/// A restore reads a chunk from the cluster, and in that callback loads the saved one. It goes through the chunks in
/// the order of the archive, a few at a time. So the feed holds back each such read until the archive has brought its
/// chunk, and the client's thread never waits for the archive.
class ChunkFeed final : public ClientCluster {
 public:
  using ClientCluster::ClientCluster;

  const RecordSource& source() const { return source_; }
  /// Waits until the restore asks for a chunk, or has ended. Drops `chunk` unless it was asked for.
  void offer(const Record& chunk);
  /// Fails all further requests for chunks, and waits until the restore has ended.
  void drain();

  /// For the client's thread: returns whether the restore has asked for a chunk that never came.
  bool lacked_chunk() const { return lacked_chunk_; }
  /// Must be called when the restore has ended. The feed may be destroyed at once.
  void on_restored();

  void get(BytesView key, api::Callback<api::StoredState> then) override;

 private:
  struct Request {
    Bytes key;
    api::Callback<api::StoredState> then;
  };

  /// Waits for a request, and returns it unless the restore has ended, or asks for another chunk than `key`.
  std::optional<Request> take_request(std::optional<BytesView> key);
  void serve(Request request, std::optional<Record> chunk);
  api::Result<Record> load(const Location&);

  std::mutex mutex_;
  std::condition_variable changed_;
  std::deque<Request> requests_;
  bool restored_{};
  std::optional<Record> chunk_;  ///< of the callback that is running
  bool lacked_chunk_{};
  RecordSource source_ = std::bind_front(&ChunkFeed::load, this);
};

}  // namespace starling::backup
