#pragma once

#include <memory>
#include <optional>
#include <vector>

#include "coordinator/page_reader.hpp"

namespace starling::coordinator {

/// The first pages of a partition that a scan will reach soon. The scan and the ReadAhead share it.
struct PagesAhead {
  storage::Scan scan;
  port::QuorumLevel level;
  PageReader::Method method{};
  Instant deadline;

  bool is_done{};
  std::vector<storage::ScanAnswer> pages{};  ///< none if the round has failed: the scan then reads them itself
  NodeId reader{};                           ///< a peer that has answered
  std::uint64_t waiter{};                    ///< the number of the scan's request, while it waits for these pages
};

/// Runs one round for a scan, so that many partitions share a round trip.
class ReadAhead final : public PageReader {
 public:
  explicit ReadAhead(std::shared_ptr<PagesAhead> ahead) : PageReader(ahead->level), ahead_(std::move(ahead)) {}

  Progress begin(Step& step) { return begin_round(ahead_->scan, ahead_->method, step); }

 private:
  Progress on_pages(std::vector<storage::ScanAnswer> pages, Step& step) override;
  Progress give_up(Error, Step& step) override { return finish(step); }
  Progress finish(Step& step);

  std::shared_ptr<PagesAhead> ahead_;
};

}  // namespace starling::coordinator
