#include <algorithm>

#include "base/planted.hpp"
#include "causal/visibility.hpp"
#include "storage/row_page.hpp"
#include "storage/shard.hpp"

/// Finds expired rows by the earliest deadline that each Merkle leaf remembers.
namespace starling::storage {
namespace {

/// A search ends with the leaf in which it exceeds this many bytes of rows, because requests wait for it.
constexpr std::size_t searched_bytes_max = 256 * 1024;

class ExpirySearch {
 public:
  ExpirySearch(Engine& engine, const FindExpired& find, FindExpiredAnswer& answer)
      : engine_(engine), keys_max_(find.keys_max), position_(find.after), answer_(answer) {}

  /// Searches one partition. Sets the answer's `resume_after` if a limit ends the search.
  Result<> search(PartitionIndex& index, std::uint64_t due) {
    while (const auto leaf = index.tree().next_expired(position_.token, due)) {
      if (answer_.keys.size() >= keys_max_ || bytes_ >= searched_bytes_max) {
        answer_.resume_after = position_;
        break;
      }
      const auto finished = search_leaf(index, *leaf, due);
      if (!finished) return std::unexpected(finished.error());
      if (!*finished) continue;
      if (leaf->last == index.tree().partition().last) break;
      position_ = {.bytes = {}, .token = Token{leaf->last.value + 1}};
    }
    return {};
  }

 private:
  /// Returns whether it reached the leaf's end. Expired rows stay in the leaf's deadline: their removal may fail.
  Result<bool> search_leaf(PartitionIndex& index, TokenRange leaf, std::uint64_t due) {
    const bool from_start = position_ <= ring::Key{.bytes = {}, .token = leaf.first};
    std::uint64_t earliest = MerkleTree::no_deadline;
    const auto visit = [&](const ring::Key& key, const causal::Object& object, std::size_t row_bytes) {
      bytes_ += row_bytes;
      const std::uint64_t deadline = causal::next_expiry(object);
      if (deadline != 0) earliest = std::min(earliest, deadline);
      if (deadline == 0 || deadline > due) return RowPage::Verdict::passed_over;
      if (planted(Bug::expired_not_hashed)) index.change(key, {.sum = share_of(key.token, object).sum}, {});
      answer_.keys.push_back(key);
      return RowPage::Verdict::taken;
    };
    RowPage page{.first = leaf.first, .last = leaf.last, .damage = RowPage::Damage::passed_over};
    if (!from_start) page.after = position_;
    while (answer_.keys.size() < keys_max_) {
      page.rows_max = keys_max_ - answer_.keys.size();
      auto complete_to = page.read(engine_, visit);
      if (!complete_to) return std::unexpected(std::move(complete_to.error()));
      if ((*complete_to)->bytes.empty()) {
        if (from_start) index.set_deadline(leaf.first, earliest);
        return true;
      }
      position_ = page.after = **std::move(complete_to);
    }
    return false;
  }

  Engine& engine_;
  std::size_t keys_max_;
  ring::Key position_;
  FindExpiredAnswer& answer_;
  std::size_t bytes_{};
};

}  // namespace

Shard::Outcome<Answer> Shard::execute(const FindExpired& find) {
  FindExpiredAnswer answer;
  ExpirySearch search(*engine_, find, answer);
  for (const auto& [partition, due] : find.partitions) {
    std::optional<PartitionIndex>& index = slot(partition).index;
    answer.trees_missing |= !index;
    if (!index) continue;
    if (auto searched = search.search(*index, due); !searched) return std::unexpected(std::move(searched.error()));
    if (answer.resume_after) break;
  }
  return answer;
}

}  // namespace starling::storage
