#pragma once

#include <optional>
#include <vector>

#include "coordinator/item_reader.hpp"
#include "coordinator/item_watches.hpp"

namespace starling::coordinator {

/// One read of a watch: answers it with the next changed items, or hands it back if there are none.
///
/// A page takes two rounds. The first finds the names of the changed items. The second reads them at all R replicas,
/// because one that has not named an item may know that the change is replaced.
class ChangesRequest final : public ItemReader {
 public:
  ChangesRequest(ItemWatches& watches, ItemWatches::Watch& watch, const Step& step)
      : ItemReader(watch.request.r, watch.request.limit, step),
        watches_(&watches),
        watch_(&watch),
        is_quiet_(watch.position.reached.empty()) {}

 private:
  /// The result of a page's first round.
  struct Found {
    std::vector<Bytes> names;
    Bytes reached;
    causal::Seen seen;
  };

  Progress read_next(Step& step) override;
  Progress on_pages(std::vector<storage::ScanAnswer> pages, Step& step) override;
  Progress on_items(storage::ScanAnswer joined, Step& step) override;
  Progress deliver(storage::ScanAnswer joined, Step& step);
  Progress end_page(std::vector<port::ScanReply::Item> items, Step& step);
  Progress answer(std::vector<port::ScanReply::Item> items, bool more, Step& step);
  Progress give_up(Error error, Step& step) override;

  ItemWatches* watches_;
  ItemWatches::Watch* watch_;
  Found found_;
  bool is_quiet_;  ///< the pass began in this read, and no replica has named an item
  int rounds_{};   ///< of a watch from now
};

}  // namespace starling::coordinator
