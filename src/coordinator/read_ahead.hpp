#pragma once

#include <vector>

#include "coordinator/page_reader.hpp"

namespace starling::coordinator {

/// The first pages of a partition that a scan will reach soon.
struct PagesAhead {
  storage::Scan scan;
  port::QuorumLevel level;
  PageReader::Method method{};
  bool is_done{};
  std::vector<storage::ScanAnswer> pages{};  ///< none if the round has failed: the scan then reads them itself
  std::vector<NodeId> replicas{};            ///< that have answered
  std::uint64_t waiter{};                    ///< the number of the scan's request, while it waits for these pages
  std::uint64_t id{};
};

/// Runs one round for a scan, so that many partitions share a round trip. It ends early if the scan has.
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
