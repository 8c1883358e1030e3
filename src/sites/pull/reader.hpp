#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <vector>

#include "sites/pull/large_rows.hpp"

namespace starling::sites {

/// Decides when a node reads which partitions from the source of one link.
///
/// The partitions that are in step share one long *poll*. Those that are *behind* are read by further calls, as many as
/// the window allows. No read waits for the rows of the previous one to be stored.
class Reader : public std::enable_shared_from_this<Reader> {
 public:
  Reader(std::shared_ptr<Channel> channel, std::shared_ptr<const Partitions> partitions, LargeRows& large_rows);

  /// Sets wire::SiteRead::direct.
  void set_direct_sites(std::vector<ClusterId> sites) { direct_sites_ = std::move(sites); }
  /// Begins the reads that are due. Call it about once a second; between those calls the reader keeps itself going.
  void advance();

 private:
  struct Asked {
    std::shared_ptr<Partition> partition;
    std::uint64_t restarts{};
    causal::Seen since;
  };
  struct Call {
    bool is_poll{};
    std::map<PartitionId, Asked> asked;
    Window::Transfer transfer;
    std::uint64_t bytes_max{};
  };
  using Selection = std::vector<std::shared_ptr<Partition>>;

  bool can_read(const Partition& partition) const;
  Selection readable(bool behind) const;
  std::uint64_t count_behind() const;
  void poll();
  void catch_up();
  void send(const Selection& selection, wire::SiteRead request, Call call);
  void on_reply(Call call, Result<wire::SiteReadReply> reply);
  void take_pages(Call call, wire::SiteReadReply reply);

  std::shared_ptr<Channel> channel_;
  Runner& runner_;
  std::shared_ptr<const Partitions> partitions_;
  LargeRows& large_rows_;
  std::vector<ClusterId> direct_sites_;

  bool is_polling_{};
  bool is_pausing_{};             ///< the last poll has only just begun
  std::uint64_t polled_bytes_{};  ///< that are not stored yet
  bool awaits_space_{};
  std::uint64_t oversized_bytes_{};  ///< of the last reply, if large rows took it beyond its limit
};

}  // namespace starling::sites
