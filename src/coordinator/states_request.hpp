#pragma once

#include <utility>

#include "coordinator/item_reader.hpp"

namespace starling::coordinator {

/// Reads the keys that the change feed has found in one partition, as a watch reads its items.
class StatesRequest final : public ItemReader {
 public:
  StatesRequest(port::ClientToken client, port::StatesRequest request, const Step& step)
      : ItemReader({QuorumLevel::Kind::quorum}, 0, step), client_(client), request_(std::move(request)) {
    wants_receipts_ = request_->receipts;
  }

 private:
  Progress read_next(Step& step) override;
  Progress on_pages(std::vector<storage::ScanAnswer> pages, Step& step) override;
  Progress on_items(storage::ScanAnswer joined, Step& step) override;
  Progress give_up(Error error, Step& step) override { return fail_page(client_, std::move(error), step); }

  port::ClientToken client_;
  Boxed<port::StatesRequest> request_;
  std::uint64_t version_max_{};
};

}  // namespace starling::coordinator
