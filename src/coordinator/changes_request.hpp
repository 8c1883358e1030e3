#pragma once

#include <memory>
#include <vector>

#include "coordinator/item_reader.hpp"
#include "coordinator/item_watches.hpp"

namespace starling::coordinator {

/// One read of a group of watches: answers them with the next changed items, or hands them back if there are none.
///
/// A page takes two rounds. The first finds the names of the changed items. The second reads them at the same R
/// replicas, because one that has not named an item may know that the change is replaced.
///
/// The later pages of a pass leave out what was written since its first. The next pass delivers that anyway, and with
/// such repeats a consumer would have to be twice as fast as its producer.
class ChangesRequest final : public ItemReader {
 public:
  ChangesRequest(ItemWatches& watches, ItemWatches::Read read, const Step& step)
      : ItemReader(read.state.request.r, read.state.request.limit, step),
        watches_(&watches),
        read_(std::make_unique<ItemWatches::Read>(std::move(read))) {}

  Progress begin(Step& step);
  Progress on_late(Step& step);

 private:
  /// The result of a page's first round.
  struct Found {
    std::vector<Bytes> names;
    Bytes reached;
    causal::Seen seen;
  };

  /// The first R pages of such a round, and what all replicas that have answered it hold.
  struct Survey {
    std::vector<storage::ScanAnswer> pages;
    causal::Seen held{};
    std::size_t replicas{};
  };

  Progress read_next(Step& step) override;
  Progress on_pages(std::vector<storage::ScanAnswer> pages, Step& step) override;
  Progress on_extra_page(const storage::ScanAnswer* page, Step& step) override;
  Progress continue_survey(Step& step);
  Progress end_survey(Step& step);
  Progress on_items(storage::ScanAnswer joined, Step& step) override;
  Progress deliver(storage::ScanAnswer joined, Step& step);
  Progress end_page(std::vector<port::ScanReply::Item> items, Step& step);
  Progress start_from_now(const std::vector<storage::ScanAnswer>& pages, Step& step);
  /// Fails if the consumer's copy can no longer be brought up to date. Otherwise records the present history.
  Result<> check_position(const Survey& survey, const Step& step);
  port::ScanReply reply_with(std::vector<port::ScanReply::Item> items, bool more, const Step& step) const;
  Progress answer(const port::ClientReply& reply, Step& step);
  Progress give_up(Error error, Step& step) override;

  const port::ItemWatchRequest& request() const { return read_->state.request; }
  WatchPosition& position() const { return read_->state.position; }

  ItemWatches* watches_;
  std::unique_ptr<ItemWatches::Read> read_;
  std::unique_ptr<Survey> survey_;  ///< while it waits for further replicas
  Found found_;
  bool began_pass_ = position().reached.empty();  ///< the pass began in this read
  bool is_quiet_ = began_pass_;                   ///< and no replica has named an item
  int rounds_{};                                  ///< of a watch from now
};

}  // namespace starling::coordinator
