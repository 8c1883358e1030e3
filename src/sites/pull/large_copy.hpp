#pragma once

#include <cstdint>
#include <functional>
#include <memory>

#include "format/large/lease.hpp"
#include "sites/pull/channel.hpp"

namespace starling::sites {

/// Copies the chunks of one large value from a link's source. They are new writes of this site, so that each site's
/// sweep deletes only its own.
///
/// A chunk that is here already does not cross again. A copy that has failed thus resumes where it was.
class LargeCopy : public std::enable_shared_from_this<LargeCopy> {
 public:
  /// `referenced`: the key has this value here already, from another write.
  LargeCopy(std::shared_ptr<Channel> channel, const ring::Key& key, const format::large::Manifest& value,
            bool referenced);

  /// Succeeds once the manifest may be written. `on_chunk` gets the size of each chunk that is done.
  void run(std::function<void(std::uint64_t)> on_chunk, Callback<void> then);
  /// Acts as Lease::finalize(). If that fails, the sweep only takes longer.
  void finalize(causal::Dot manifest);

 private:
  struct Chunk {
    std::uint64_t number{};
    std::uint32_t failures{};
    Window::Transfer transfer{};
    bool has_crossed{};
    Bytes context{};
  };

  format::large::LeaseRequests lease_requests(const std::function<void(Error)>& on_failure);
  void begin_next_chunk();
  void begin(Chunk chunk);
  void on_own_chunk(Chunk chunk, Result<port::GetReply> read);
  void on_fetched(Chunk chunk, Result<wire::SiteChunkReply> reply);
  void write(const Chunk& chunk, Bytes bytes);
  void end(const Chunk& chunk, const Result<>& result);
  void finish(const Result<>& result);
  std::uint64_t size_of(const Chunk& chunk) const;
  ring::Key key_of(const Chunk& chunk) const;

  std::shared_ptr<Channel> channel_;
  Runner& runner_;
  format::large::Manifest value_;
  format::large::Lease lease_;
  bool compresses_;
  std::uint64_t chunks_;
  std::uint64_t begun_{};
  std::uint64_t done_{};
  std::function<void(std::uint64_t)> on_chunk_;
  Callback<void> then_;  ///< null once the copy has ended
};

}  // namespace starling::sites
