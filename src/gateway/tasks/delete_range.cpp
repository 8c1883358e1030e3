#include "gateway/tasks/delete_range.hpp"

#include <algorithm>
#include <optional>
#include <utility>

#include <fmt/format.h>

#include "base/ensure.hpp"
#include "base/error_table.hpp"
#include "gateway/guard/guard.hpp"

namespace starling::gateway {

namespace {

class RangeDelete final : public Task::State {
 public:
  RangeDelete(Task& task, op::DeleteRange action)
      : task_(task), range_(std::move(action.range)), page_{{}, std::move(action.cursor)} {}

  /// Asks for twice as many items as the last page had in flight. So a page takes about two rounds of writes, also for
  /// a user who is paced, and ends well within the timeout.
  void read_page() {
    port::QueryRequest query{.range = range_,
                             .cursor = page_.cursor,
                             .limit = std::clamp(2 * std::exchange(running_peak_, 0), page_items_min, page_items_max),
                             .shows = port::QueryRequest::Shows::names,
                             .r = task_.options().r,
                             .timeout = time_left(),
                             .for_write = task_.options().w};
    task_.send(Purpose::client, std::move(query), [this](port::ClientReply&& reply) {
      auto* page = std::get_if<port::ScanReply>(&reply);
      if (page == nullptr) return wrote_ ? finish() : task_.finish_with(std::move(reply));
      page_ = std::move(*page);
      next_ = 0;
      task_.guard().share().charge(page_.items.size());
      advance();
    });
  }

 private:
  static constexpr std::uint32_t page_items_min = 16;
  static constexpr std::uint32_t page_items_max = 256;

  Duration time_left() const { return std::max<Duration>(deadline_ - task_.gateway().now(), 1ms); }

  void advance() {
    while (next_ < page_.items.size() && !error_ && (running_ == 0 || !task_.guard().share().is_paced()))
      delete_item(page_.items[next_++]);
    if (running_ > 0) return;
    if (error_) return report_failure();
    if (!page_.cursor.empty() && may_continue()) return read_page();
    finish();
  }

  /// A caller who has lost the grant or reached a limit learns that from the next request.
  bool may_continue() const {
    const Method& method = *task_.call().method;
    Guard& guard = task_.guard();
    return deadline_ - task_.gateway().now() > timeout_ / 2 && guard.check_again(method, names_.bucket) &&
           guard.check_limits(method.name);
  }

  /// An item that is marked as deleted has an earlier delete in doubt. It is deleted again, but not counted.
  void delete_item(port::ScanReply::Item& item) {
    ensure(range_.contains(item.key) && !item.context.empty(), "a query returns items of its range, with contexts");
    running_peak_ = std::max(running_peak_, ++running_);
    port::PutRequest request{.key = ring::Key::make_item(names_.bucket, names_.collection, item.key).value(),
                             .tombstone = true,
                             .value = {},
                             .context = std::move(item.context),
                             .w = task_.options().w,
                             .timeout = time_left()};
    task_.send(Purpose::client, std::move(request), [this, counts = !item.deleted](port::ClientReply&& reply) {
      --running_;
      if (auto* failure = std::get_if<port::Failure>(&reply)) {
        in_doubt_ += meaning_of(failure->error.code).may_have_happened;
        if (!error_) error_ = std::move(failure->error);
      } else {
        const auto& written = std::get<port::PutReply>(reply);
        deleted_ += counts && !(written.version && written.unchanged);
        wrote_ = true;
      }
      advance();
    });
  }

  void finish() { task_.finish(port::ScanReply{{}, std::move(page_.cursor), deleted_}); }

  void report_failure() {
    if (!wrote_ && in_doubt_ == 0) return task_.fail(*std::move(error_));
    task_.fail({ErrorCode::in_doubt,
                fmt::format("the range delete stopped after {} done and {} in doubt: repeat it for the rest. {} {}",
                            deleted_, in_doubt_, name_of(error_->code), error_->message)});
  }

  Task& task_;
  const ring::ItemRange range_;
  const ring::ItemNames names_ = ring::split_item(range_.collection).value();
  const Duration timeout_ = task_.options().timeout.value_or(
      std::min<Duration>(task_.gateway().timeout(), std::chrono::milliseconds(protocol::timeout_ms.max)));
  const Instant deadline_ = task_.gateway().now() + timeout_;
  port::ScanReply page_;
  std::size_t next_ = 0;
  std::uint32_t running_ = 0;
  std::uint32_t running_peak_ = 0;
  std::uint64_t deleted_ = 0;
  std::uint64_t in_doubt_ = 0;
  bool wrote_ = false;
  std::optional<Error> error_;  ///< of the first delete that failed
};

}  // namespace

void delete_range(Task& task, op::DeleteRange range) { task.make<RangeDelete>(std::move(range)).read_page(); }

}  // namespace starling::gateway
