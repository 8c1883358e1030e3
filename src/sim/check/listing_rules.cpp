#include "sim/check/listing_rules.hpp"

#include <fmt/format.h>

#include <algorithm>

namespace starling::sim {

namespace {

class ItemCheck {
 public:
  ItemCheck(const AtomicHistory& history, const AtomicListing& listing, std::size_t key, const Clocks& clocks)
      : history_(history), listing_(listing), clocks_(clocks) {
    if (const auto found = listing.items.find(key); found != listing.items.end()) item_ = &found->second;
    for (OpId id = 0; id < history.size(); ++id) {
      const AtomicOp& op = history[id];
      if (op.key != key || op.outcome() == Outcome::refused || op.began() > listing.ended) continue;
      ids_.push_back(id);
    }
  }

  /// Returns an answer from before the listing that contradicts the item.
  std::optional<OpId> find_newer(Exemptions allowed) const {
    const auto newer = std::ranges::find_if(ids_, [&](OpId id) {
      const AtomicOp& op = history_[id];
      if (op.outcome() != Outcome::done || op.ended() >= listing_.began || !op.answer.found) return false;
      if (item_ == nullptr) return *op.answer.found && !may_go_after(op, allowed);
      if (!*op.answer.found) return !may_be_written_after(op);
      return item_->version && op.answer.version && *item_->version < *op.answer.version;
    });
    return newer == ids_.end() ? std::nullopt : std::optional(*newer);
  }

  bool is_phantom() const {
    return item_ != nullptr && std::ranges::none_of(ids_, [&](OpId id) { return may_write_item(history_[id]); });
  }

 private:
  static bool may_apply(const AtomicOp& write) {
    return write.kind != AtomicOp::Kind::get &&
           (write.answer.applied || std::ranges::count(write.attempts, Outcome::in_doubt, &Attempt::outcome) > 0 ||
            write.outcome() == Outcome::in_doubt);
  }
  static bool may_apply_after(const AtomicOp& write, const AtomicOp& answer) {
    return may_apply(write) && (!write.answer.applied || write.ended() >= answer.began());
  }

  bool may_write_item(const AtomicOp& write) const {
    return may_apply(write) && write.kind != AtomicOp::Kind::remove &&
           (write.kind == AtomicOp::Kind::add || !item_->value || item_->value == write.value);
  }

  bool may_be_written_after(const AtomicOp& answer) const {
    return std::ranges::any_of(
        ids_, [&](OpId id) { return may_write_item(history_[id]) && may_apply_after(history_[id], answer); });
  }

  bool may_go_after(const AtomicOp& answer, Exemptions allowed) const {
    // The deadline is that of the last write that set or removed one.
    const AtomicOp* renewal = nullptr;
    for (const OpId id : ids_) {
      const AtomicOp& write = history_[id];
      const bool renews =
          (write.kind == AtomicOp::Kind::put && !write.keep_ttl) || write.kind == AtomicOp::Kind::remove;
      if ((renews && write.answer.applied) || write.answer.found == false)
        if (write.ended() < listing_.began) renewal = &write;
    }
    return std::ranges::any_of(ids_, [&](OpId id) {
      const AtomicOp& write = history_[id];
      if (write.answer.found == false && write.ended() >= answer.began()) return true;
      if (write.kind == AtomicOp::Kind::remove) return may_apply_after(write, answer);
      return write.ttl && (renewal != nullptr ? may_apply_after(write, *renewal) : may_apply(write)) &&
             write.began() + *write.ttl - clocks_.early(write.began(), listing_.ended, allowed) <= listing_.ended;
    });
  }

  const AtomicHistory& history_;
  const AtomicListing& listing_;
  const Clocks& clocks_;
  const AtomicAnswer* item_{};
  std::vector<OpId> ids_;  ///< of the key's operations that may have happened by the listing's end
};

}  // namespace

void check_listing(const AtomicHistory& history, const AtomicListing& listing, std::size_t keys,
                   const AtomicTolerance& tolerance, Verdict& verdict) {
  const std::string name = fmt::format("the listing at {} ms", listing.began.since_start / 1ms);
  for (std::size_t key = 0; key < keys; ++key) {
    const ItemCheck item(history, listing, key, tolerance.clocks);
    const Verdict::Case of{"listing", key};
    verdict.judge(key, {of}, [&](Exemptions allowed) -> Verdict::Breaches {
      if (listing.ended > tolerance.judged_until(key, allowed)) return {};
      if (item.is_phantom()) return {{of, name + " has a value that nobody wrote"}};
      if (const auto newer = item.find_newer(allowed))
        return {{of, fmt::format("{} is older than #{}", name, *newer), {*newer}}};
      return {};
    });
  }
}

}  // namespace starling::sim
