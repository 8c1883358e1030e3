#include <algorithm>

#include "base/ensure.hpp"
#include "base/planted.hpp"
#include "causal/visibility.hpp"
#include "storage/outline.hpp"
#include "storage/row.hpp"
#include "storage/row_page.hpp"
#include "storage/shard.hpp"

/// Finds expired rows by the earliest deadline that each Merkle leaf remembers, and removes them in batches.
namespace starling::storage {
namespace {

/// Bounds of one search, because requests wait for it.
constexpr std::size_t searched_bytes_max = 1024 * 1024;
constexpr std::size_t searched_summaries_max = 65'536;
constexpr std::size_t run_leaves_max = 256;
constexpr std::size_t deferred_runs_max = 32;
/// Passing the summaries of so many leaves costs less than another scan.
constexpr std::uint64_t bridged_leaves_max = 8;
/// So many writes wait for memory together.
constexpr std::size_t prefetched_writes = 32;

/// Leaves that are due, and so close together that one scan reads them. Collects their earliest deadlines.
class DueLeaves {
 public:
  DueLeaves(const MerkleTree& tree, Token from, std::uint64_t due, std::uint64_t gap_max) {
    while (const auto leaf = tree.next_expired(from, due)) {
      const std::uint64_t width = leaf->last.value - leaf->first.value + 1;
      if (!empty() && (leaf->first.value - from.value) / width > gap_max) break;
      leaves_.push_back({*leaf});
      if (leaf->last == tree.partition().last || leaves_.size() == run_leaves_max) break;
      from = Token{leaf->last.value + 1};
    }
  }

  bool empty() const { return leaves_.empty(); }
  TokenRange tokens() const { return {leaves_.front().tokens.first, leaves_.back().tokens.last}; }

  void note(Token token, std::uint64_t deadline) {
    if (deadline == 0) return;
    while (current_ > 0 && token < leaves_[current_].tokens.first) --current_;
    while (current_ + 1 < leaves_.size() && token >= leaves_[current_ + 1].tokens.first) ++current_;
    if (Leaf& leaf = leaves_[current_]; leaf.tokens.contains(token)) leaf.earliest = std::min(leaf.earliest, deadline);
  }

  /// Updates the leaves that the scan has covered. `complete_to` is as in RowPage.
  void save(PartitionIndex& index, const ring::Key& after, const ring::Key& complete_to) const {
    for (const auto& [tokens, earliest] : leaves_) index.on_searched(tokens, after, complete_to, earliest);
  }

 private:
  struct Leaf {
    TokenRange tokens;
    std::uint64_t earliest = MerkleTree::no_deadline;
  };

  std::vector<Leaf> leaves_;
  std::size_t current_{};
};

class ExpirySearch {
 public:
  ExpirySearch(Engine& engine, const causal::Baselines& baselines, const FindExpired& find, FindExpiredAnswer& answer)
      : engine_(engine), baselines_(baselines), keys_max_(find.keys_max), position_(find.after), answer_(answer) {}

  /// Searches one partition. Sets the answer's `resume_after` if a limit ends the search.
  Result<> search(PartitionIndex& index, const causal::Seen& seen, std::uint64_t due) {
    for (;;) {
      DueLeaves leaves(index.tree(), position_.token, due, engine_.has_summaries() ? bridged_leaves_max : 0);
      if (leaves.empty()) return {};
      if (answer_.rows.size() >= keys_max_ || bytes_ >= searched_bytes_max || summaries_ >= searched_summaries_max) {
        answer_.resume_after = position_;
        return {};
      }
      auto complete_to = read(index, seen, leaves, due);
      if (is_deferred(complete_to) && ++deferred_runs_ < deferred_runs_max && wanted_ < keys_max_) {
        // The search goes on, so that the later rows are read at the same time.
      } else if (!complete_to) {
        return std::unexpected(std::move(complete_to.error()));
      } else {
        // A leaf's deadline is a lower bound for its rows. A deferred scan has not seen them all, and must not raise
        // it.
        leaves.save(index, position_, **complete_to);
        if (!(*complete_to)->bytes.empty()) answer_.resume_after = **std::move(complete_to);
      }
      if (answer_.resume_after || leaves.tokens().last == index.tree().partition().last) return {};
      position_ = {.bytes = {}, .token = Token{leaves.tokens().last.value + 1}};
    }
  }

  /// Returns whether rows are missing from the answer because they are still being read.
  bool has_deferred() const { return deferred_runs_ > 0; }

 private:
  /// Expired rows stay in their leaf's deadline: their removal may fail.
  Result<Result<ring::Key>> read(PartitionIndex& index, const causal::Seen& seen, DueLeaves& leaves,
                                 std::uint64_t due) {
    ensure(answer_.rows.size() < keys_max_, "a search reads only while its answer has space");
    const auto may_be_due = [&](Token token, const RowSummary& summary) {
      ++summaries_;
      if (summary.expiry_s != 0 && summary.expiry_s <= std::max<std::uint64_t>(due / 1000, 1)) {
        wanted_ += std::exchange(last_wanted_, std::max(last_wanted_, token)) < token ? 1 : 0;
        return true;
      }
      leaves.note(token, std::uint64_t{summary.expiry_s} * 1000);
      return false;
    };
    const RowPage page{.first = leaves.tokens().first,
                       .last = leaves.tokens().last,
                       .after = std::max(position_, ring::Key{.bytes = {}, .token = leaves.tokens().first}),
                       .rows_max = keys_max_ - answer_.rows.size(),
                       .damage = RowPage::Damage::passed_over,
                       .names_only = engine_.has_summaries(),
                       .needs = may_be_due};
    return page.read_rows(engine_, [&](const ring::Key& key, BytesView row) -> Result<RowPage::Verdict> {
      if (std::exchange(bytes_, bytes_ + key.bytes.size() + row.size()) >= searched_bytes_max)
        return RowPage::Verdict::no_room;
      std::optional<Bytes> outline;  // or the register's value would be decompressed
      if (ring::is_register(key.kind) && open_row(key.token, row)) outline = outline_of(key.token, key.bytes, row);
      auto object = decode_row(key.token, outline ? BytesView(*outline) : row, &baselines_);
      if (!object) return std::unexpected(std::move(object.error()));
      const std::uint64_t deadline = causal::next_expiry(*object);
      leaves.note(key.token, deadline);
      if (deadline == 0 || deadline > due) return RowPage::Verdict::passed_over;
      if (planted(Bug::expired_not_hashed)) index.change(key, {.sum = share_of(key.token, *object).sum}, {});
      // The row is only a candidate: another replica may hold a touch that extends its life.
      answer_.rows.push_back({key, causal::fill(*std::move(object), seen)});
      return RowPage::Verdict::taken;
    });
  }

  Engine& engine_;
  const causal::Baselines& baselines_;
  std::size_t keys_max_;
  ring::Key position_;
  FindExpiredAnswer& answer_;
  std::size_t bytes_{};
  std::size_t summaries_{};
  std::size_t wanted_{};  ///< rows whose summaries are due
  Token last_wanted_;
  std::size_t deferred_runs_{};
};

}  // namespace

Shard::Outcome<Answer> Shard::execute(const FindExpired& find) {
  FindExpiredAnswer answer{.rows = {}, .tombstones = count_tombstones()};
  ExpirySearch search(*engine_, baselines_, find, answer);
  for (const auto& [partition, due] : find.partitions) {
    Slot& slot = this->slot(partition);
    answer.trees_missing |= !slot.index;
    if (!slot.index) continue;
    if (auto searched = search.search(*slot.index, slot.state.seen(), due); !searched)
      return std::unexpected(std::move(searched.error()));
    if (answer.resume_after) break;
  }
  if (search.has_deferred()) return deferred();
  return answer;
}

Shard::Outcome<Answer> Shard::execute(const GetDigests& get) {
  std::vector<Token> uncached;
  for (const GetDigest& one : get.keys) digests_.expect(one.key.token);
  for (const GetDigest& one : get.keys)
    if (digests_.find(one.key.token) == 0) uncached.push_back(one.key.token);
  if (auto fetched = prefetch(uncached); !fetched) return std::unexpected(std::move(fetched.error()));
  DigestsAnswer answer;
  answer.digests.reserve(get.keys.size());
  for (const GetDigest& one : get.keys) {
    const auto found = execute(one);
    if (!found) return std::unexpected(found.error());
    answer.digests.push_back(*found ? std::get<DigestAnswer>(**found).digest : 0);
  }
  return answer;
}

Shard::Outcome<Answer> Shard::execute(RemoveExpired& remove) {
  const auto run_all = [this]<class T>(auto& writes, std::vector<Result<T>>& answers) -> Result<> {
    answers.reserve(writes.size());
    for (auto& write : writes) {
      if (const std::size_t next = answers.size(); next % prefetched_writes == 0) {
        for (const auto& soon : std::span(writes).subspan(next, std::min(prefetched_writes, writes.size() - next))) {
          digests_.expect(soon.key.token);
          expected_.push_back(soon.key.token);
        }
        expect_rows();
      }
      auto outcome = execute(write);
      if (!outcome) return std::unexpected(std::move(outcome.error()));
      answers.push_back(*outcome ? Result<T>(std::get<T>(std::move(**outcome))) : std::unexpected(outcome->error()));
    }
    return {};
  };
  RemoveExpiredAnswer answer;
  auto done = remove.puts.empty() ? prefetch_each(remove.merges, &Merge::key) : prefetch_each(remove.puts, &Put::key);
  if (done) done = run_all(remove.puts, answer.puts);
  if (done) done = run_all(remove.merges, answer.merges);
  if (!done) return std::unexpected(std::move(done.error()));
  return answer;
}

}  // namespace starling::storage
