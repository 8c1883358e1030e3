#pragma once

#include <map>
#include <memory>
#include <optional>
#include <utility>
#include <vector>

#include "coordinator/page_reader.hpp"

namespace starling::coordinator {

/// The first pages of a partition that a scan will reach soon.
struct PagesAhead {
  storage::Scan scan;
  port::QuorumLevel level;
  PageReader::Method method{};
  Instant deadline;

  bool is_done{};
  std::vector<storage::ScanAnswer> pages{};  ///< none if the round has failed: the scan then reads them itself
  NodeId reader{};                           ///< a peer that has answered
  std::uint64_t id{};
  std::uint64_t waiter{};  ///< the number of the scan's request, while it waits for these pages
};

/// Lets a ReadAhead find its pages for as long as their scan exists.
class PagesAheadTable {
 public:
  struct Erase {
    PagesAheadTable* table{};
    void operator()(const PagesAhead* pages) const { table->pages_.erase(std::uint64_t{pages->id}); }
  };
  using Handle = std::unique_ptr<PagesAhead, Erase>;

  /// Schedules the read of new pages.
  Handle add(PagesAhead pages);
  /// Returns null if the scan has ended.
  PagesAhead* find(std::uint64_t id);

  /// Has InFlight start the read, or wake the scan that waits for it, once the present reaction is over.
  void schedule(std::uint64_t id) { due_.push_back(id); }
  bool has_due() const { return !due_.empty(); }
  std::vector<std::uint64_t> take_due() { return std::exchange(due_, {}); }

 private:
  std::map<std::uint64_t, PagesAhead> pages_;
  std::vector<std::uint64_t> due_;
  std::uint64_t last_id_{};
};

/// Runs one round for a scan, so that many partitions share a round trip.
class ReadAhead final : public PageReader {
 public:
  explicit ReadAhead(const PagesAhead& ahead) : PageReader(ahead.level), id_(ahead.id) {}

  Progress begin(Step& step);

 private:
  Progress on_pages(std::vector<storage::ScanAnswer> pages, Step& step) override;
  Progress give_up(Error, Step& step) override { return on_pages({}, step); }

  std::uint64_t id_;
};

}  // namespace starling::coordinator
