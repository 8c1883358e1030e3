#pragma once

#include <memory>
#include <vector>

#include "coordinator/asking.hpp"
#include "coordinator/scan_page.hpp"
#include "port/event.hpp"

namespace starling::coordinator {

/// The base of the requests that read pages of rows. In each *round*, one scan runs on R replicas of a partition.
///
/// A round that cannot go on, as after a ring change, returns Progress::next_stage: the request's begin() starts it
/// anew.
class PageReader {
 public:
  enum class Method : std::uint8_t {
    parallel,   ///< R replicas send their rows
    broadcast,  ///< all are asked, and the first R pages count
    confirm,    ///< one sends its rows; the others get their digests, and send only the rows that differ
  };

  Progress on_storage(Result<storage::Answer> answer, Step& step);
  Progress on_message(NodeId from, const wire::ScanReply& reply, Step& step);
  Progress on_late(Step& step);
  Progress on_peer_lost(NodeId peer, Step& step);
  Progress on_ring(Step& step);
  void on_deadline(Step& step);

 protected:
  struct Round {
    storage::Scan scan;
    Asking asking;
    Epoch version;                             ///< of the partition
    std::uint32_t confirmers{};                ///< replicas to ask once the first page is here
    bool stalled{};                            ///< too few can answer until all go by the same ring
    std::vector<storage::ScanAnswer> pages{};  ///< two that are equal may become one; only a sole one is packed
    std::vector<std::uint32_t> places{};       ///< of the replicas that have answered, in the order of their pages

    RowOrder order() const { return {scan.items ? &scan.items->range : nullptr}; }
  };

  explicit PageReader(port::QuorumLevel level) : level_(level) {}
  PageReader(PageReader&&) = default;
  PageReader& operator=(PageReader&&) = default;
  ~PageReader() = default;

  /// Asks any `preferred` replicas before the others.
  Progress begin_round(storage::Scan scan, Method method, Step& step, std::span<const NodeId> preferred = {});
  /// Has the round start anew after a pause.
  Progress retry_later(Step& step);
  const Round& round() const { return *round_; }
  port::QuorumLevel level() const { return level_; }
  /// Returns the replicas that have answered the round, in the order of their pages.
  std::vector<NodeId> answered() const;
  /// Takes the error of Disputes::take_page().
  Progress on_unsettled(Error error, Step& step);
  /// Ends the request, because too few replicas answer.
  virtual Progress give_up(Error error, Step& step) = 0;

 private:
  /// Takes the pages once enough replicas have answered.
  virtual Progress on_pages(std::vector<storage::ScanAnswer> pages, Step& step) = 0;
  /// Takes the answer of a further replica after that; null if it has failed.
  virtual Progress on_extra_page(const storage::ScanAnswer* /*page*/, Step& /*step*/) { return Progress::waiting; }

  void ask(std::uint32_t place, Step& step);
  Progress ask_more(Step& step);
  Progress ask_to_confirm(Step& step);
  void wake_when_late(Step& step) const;
  Result<> add_page(storage::ScanAnswer page, const ring::Ring& ring);
  Progress take(std::uint32_t place, Result<storage::ScanAnswer> page, Step& step);
  Progress failed(std::uint32_t place, ErrorCode why, Step& step);

  port::QuorumLevel level_;
  std::unique_ptr<Round> round_;  ///< on the heap, because every request takes the space of the largest kind
};

/// Counts what a reply may still take.
struct PageBudget {
  /// `limit`: the client's; 0 for none.
  PageBudget(std::uint32_t limit, const Step& step);

  void spend(std::size_t other_bytes, const std::vector<Bytes>& values);
  void spend(const port::ScanReply::Item& item);
  bool full() const { return rows == 0 || bytes == 0; }
  /// Returns whether half of the request's time is gone, so that no further round should begin.
  bool is_late(const Step& step) const { return step.view.now >= half_time; }

  std::uint32_t rows{}, bytes{};
  Instant half_time;
};

/// Returns a joined row as a client sees it, marked as `deleted` if no value is visible. Takes the values out of it.
/// Without `signs`, a plain key gets no context.
Result<port::ScanReply::Item> show_row(storage::ScannedRow& row, bool names_only, const Step& step, bool signs = true);

/// Answers a request that has nothing to show.
Progress fail_page(port::ClientToken client, Error error, Step& step);

}  // namespace starling::coordinator
