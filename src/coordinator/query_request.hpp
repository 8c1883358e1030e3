#pragma once

#include "coordinator/item_reader.hpp"

namespace starling::coordinator {

/// A page of a collection, or the count of a range. It ends when it is full, when half of its time is gone, or with the
/// range. The cursor holds only a sort key, so any node can continue under any ring.
class QueryRequest final : public ItemReader {
 public:
  /// The request's range must have been narrowed by its cursor.
  QueryRequest(port::ClientToken client, port::QueryRequest request, const Step& step);

 private:
  using Shows = port::QueryRequest::Shows;

  Progress read_next(Step& step) override;
  Progress on_pages(std::vector<storage::ScanAnswer> pages, Step& step) override;
  Progress on_items(storage::ScanAnswer joined, Step& step) override;
  Progress give_up(Error error, Step& step) override;
  bool take_packed(storage::ScanAnswer& page, const Step& step);
  Progress finish(Step& step);

  port::ClientToken client_;
  Shows shows_;
  bool packs_;
  bool signs_;
  bool for_write_;
  std::set<ring::Key> unreplicated_;  ///< if so, the items with a write that one of the replicas lacks
  ring::ItemRange range_;             ///< of the next round
  Bytes reached_;  ///< the reply speaks for the range up to this sort key; empty: for nothing, or all of it
  port::ScanReply reply_;
};

/// Narrows a range to what follows a page. Fails with `invalid` for the cursor of another collection or direction.
Result<> apply_cursor(ring::ItemRange& range, BytesView cursor);

}  // namespace starling::coordinator
