#include "feed/reader.hpp"

#include <algorithm>
#include <deque>
#include <memory>
#include <span>
#include <utility>

#include "sites/replicas/survey.hpp"

namespace starling::feed {

namespace {

/// Few partitions load at a time. Each pass is then short, and ends before the deletes behind it are forgotten.
constexpr std::size_t backlogs_max = 16;
/// The names to ask of a partition that may well have no change.
constexpr std::size_t probe_names = 16;
/// After this time no further round begins. Clients wait 1.5 s beyond a request's timeout.
constexpr Duration read_time = 800ms;
constexpr Duration ring_retry = 20ms;

std::size_t size_of(const port::KeyState& state) {
  std::size_t bytes = state.key.bytes.size() + state.context.size() + state.receipts.size();
  for (const Bytes& value : state.values) bytes += value.size();
  return bytes;
}

/// Alternates between a search in many partitions and the reads of the keys that it has found.
class BatchReader : public std::enable_shared_from_this<BatchReader> {
 public:
  BatchReader(sites::Runner& runner, std::vector<PartitionPass> partitions, ReadOptions options,
              std::shared_ptr<ReplicaReports> reports, std::function<void(Batch)> then)
      : runner_(runner),
        options_(std::move(options)),
        reports_(std::move(reports)),
        then_(std::move(then)),
        batch_{std::move(partitions), runner.view().time.earliest.unix_ms, runner.ring().epoch()} {}

  /// The first round also confirms that the partitions which seem unchanged still are.
  void begin() {
    for (PartitionPass& pass : batch_.partitions)
      if (!pass.error && reports_->is_unchanged(pass.id, pass.position, runner_.view())) unchanged_.push_back(&pass);
    search();
  }

 private:
  struct PlannedSearch {
    PartitionPass* pass;
    std::size_t names_max;
  };
  struct Unread {
    PartitionPass* pass;
    NamedPage page;
    Result<port::StatesReply> read{};
  };

  void search() {
    std::vector<PartitionPass*> passes;
    std::vector<wire::NameSearch> searches;
    for (const auto& [pass, names_max] : plan()) {
      passes.push_back(pass);
      searches.push_back(pass->search(static_cast<std::uint32_t>(names_max), runner_.ring()));
    }
    if (searches.empty() && unchanged_.empty()) return then_(std::move(batch_));
    std::vector<PartitionId> checked;
    for (const PartitionPass* pass : unchanged_) checked.push_back(pass->id);
    find_names(runner_, std::move(searches), std::move(checked), options_.filter, reports_,
               [self = shared_from_this(), passes](NameRound round) { self->on_names(passes, std::move(round)); });
  }

  bool is_full() const { return changes_left_ == 0 || bytes_left_ == 0; }
  bool is_late() const { return runner_.now() >= ends_; }
  bool may_deliver(const PartitionPass& pass) const {
    return !pass.is_over() && (!pass.was_new || options_.start == Start::deliver);
  }

  std::vector<PlannedSearch> plan() {
    const auto count = [this](const auto& matches) {
      return static_cast<std::size_t>(std::ranges::count_if(batch_.partitions, matches));
    };
    std::size_t loading =
        count([](const PartitionPass& pass) { return pass.position.first_pass && !pass.position.is_new(); });
    std::size_t backlogs =
        std::clamp(count([this](const PartitionPass& pass) { return may_deliver(pass) && pass.has_backlog(); }),
                   std::size_t{1}, backlogs_max);
    const std::size_t share = std::min(changes_left_ / backlogs + 1, format::scan_ranges_max);
    std::vector<PlannedSearch> planned;
    if (is_late()) return planned;
    auto next_unchanged = unchanged_.begin();
    for (PartitionPass& pass : batch_.partitions) {
      if (next_unchanged != unchanged_.end() && *next_unchanged == &pass) {
        ++next_unchanged;
        continue;
      }
      const bool starts = pass.position.is_new() && !pass.error;
      if (starts && options_.start != Start::skip && loading++ >= backlogs_max) continue;
      if (!may_deliver(pass)) {
        if (starts) planned.push_back({&pass, 0});
      } else if (!is_full() && !pass.has_backlog()) {
        planned.push_back({&pass, std::min(changes_left_, probe_names)});
      } else if (!is_full() && backlogs > 0) {
        planned.push_back({&pass, share});
        --backlogs;
      }
    }
    return planned;
  }

  void on_names(const std::vector<PartitionPass*>& passes, NameRound round) {
    for (PartitionPass* pass : std::exchange(unchanged_, {})) {
      if (reports_->is_unchanged(pass->id, pass->position, runner_.view(), began_)) {
        pass->end_unchanged();
      } else if (!has_majority(round.heard, pass->id, runner_.ring())) {
        const auto replicas = runner_.ring().preference_list(pass->id);
        pass->check({.replicas = replicas.size(), .majority = sites::majority_of(replicas)}, runner_.view());
      }
    }
    batch_.version_max = std::max(batch_.version_max, round.highest_round);
    batch_.running_since_ms = std::min(batch_.running_since_ms, round.running_since_ms);
    bool awaits_ring = false;
    for (std::size_t i = 0; i < passes.size(); ++i) {
      PartitionNames& names = round.partitions[i];
      if (!names.has_majority() && names.is_postponed) continue;
      if (!names.has_majority() && names.rings_differ && runner_.now() + ring_retry < ends_)
        awaits_ring = true;
      else if (passes[i]->check(names, runner_.view()))
        take_names(*passes[i], std::move(names));
    }
    if (awaits_ring) return runner_.after(ring_retry, [self = shared_from_this()] { self->read_states(); });
    read_states();
  }

  void take_names(PartitionPass& pass, PartitionNames names) {
    if (names.search.names_max == 0) return options_.start == Start::skip ? pass.skip_to_now(names) : pass.open(names);
    if (auto page = pass.take_names(std::move(names))) unread_.push_back({&pass, *std::move(page)});
  }

  /// Reads the first of the unread pages, all at once.
  void read_states() {
    if (unread_.empty()) return search();
    std::size_t pages = 0;
    for (std::size_t left = changes_left_; left > 0 && pages < std::min(unread_.size(), pages_at_once_); ++pages) {
      unread_[pages].page.shorten(std::min(left, format::scan_ranges_max));
      left -= unread_[pages].page.keys.size();
    }
    ensure(pages > 0, "a full reply searches for no names");
    awaited_ = pages;
    for (std::size_t i = 0; i < pages; ++i) {
      port::StatesRequest request = unread_[i].pass->states_request(unread_[i].page);
      request.bytes_max = static_cast<std::uint32_t>(bytes_left_ / pages);
      request.names_only = options_.names_only;
      request.receipts = options_.receipts;
      runner_.request<port::StatesReply>(std::move(request),
                                         [self = shared_from_this(), i, pages](Result<port::StatesReply> read) {
                                           self->unread_[i].read = std::move(read);
                                           if (--self->awaited_ == 0) self->on_states(pages);
                                         });
    }
  }

  void on_states(std::size_t pages) {
    for (; pages > 0 && !is_full(); --pages, unread_.pop_front()) {
      auto& [pass, page, read] = unread_.front();
      if (!read) {
        pass->error = std::move(read.error());
        continue;
      }
      batch_.version_max = std::max(batch_.version_max, read->version_max);
      const std::size_t before = pass->changes.size();
      pass->take_states(std::move(page), *std::move(read), options_.all_deletes);
      for (const port::KeyState& state : std::span(pass->changes).subspan(before)) {
        bytes_left_ -= std::min(bytes_left_, size_of(state));
        --changes_left_;
      }
    }
    // A page's first value always fits, however large. So only small values allow many pages at once.
    constexpr std::size_t pages_at_once_max = 128;
    if (bytes_left_ > options_.bytes_max / 8 * 7) pages_at_once_ = std::min(4 * pages_at_once_, pages_at_once_max);
    if (is_full() || is_late()) unread_.clear();
    read_states();
  }

  sites::Runner& runner_;
  ReadOptions options_;
  std::shared_ptr<ReplicaReports> reports_;
  std::function<void(Batch)> then_;
  Batch batch_;
  Instant began_ = runner_.now();
  Instant ends_ = began_ + read_time;
  std::vector<PartitionPass*> unchanged_;  ///< in the order of the batch; left out of the first search
  std::size_t changes_left_ = options_.changes_max;
  std::size_t bytes_left_ = options_.bytes_max;
  std::deque<Unread> unread_;
  std::size_t pages_at_once_ = options_.pages_at_once;
  std::size_t awaited_{};
};

}  // namespace

void read_changes(sites::Runner& runner, std::vector<PartitionPass> partitions, const ReadOptions& options,
                  std::shared_ptr<ReplicaReports> reports, std::function<void(Batch)> then) {
  std::make_shared<BatchReader>(runner, std::move(partitions), options, std::move(reports), std::move(then))->begin();
}

}  // namespace starling::feed
