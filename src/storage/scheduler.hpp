#pragma once

#include <algorithm>
#include <iterator>
#include <map>
#include <optional>
#include <utility>
#include <vector>

#include "storage/shard.hpp"

namespace starling::storage {

/// Runs commands on a shard, and keeps those that it parks until they can run again. The disk thread and the simulator
/// share it. A ticket is whatever the caller answers a command by.
template <class Ticket>
class Scheduler {
 public:
  explicit Scheduler(Shard& shard) : shard_(shard) {}

  /// Puts the parked commands that can run in front of a batch. write() must follow at once.
  void resume(std::vector<Ticket>& tickets, std::vector<Command>& commands) {
    const std::ptrdiff_t fresh = std::ssize(commands);
    attempts_.clear();
    take_ready([](const Command&) { return true; },
               [&](Parked& one) {
                 tickets.push_back(one.ticket);
                 commands.push_back(std::move(one.command));
                 attempts_.push_back(std::move(one.attempt));
               });
    std::ranges::rotate(tickets, tickets.begin() + fresh);
    std::ranges::rotate(commands, commands.begin() + fresh);
    while (attempts_.size() < commands.size()) attempts_.push_back({++submitted_});
  }

  /// Acts as Shard::write(). Takes the commands that are parked out of the batch, and returns the others' answers.
  std::vector<Result<Answer>> write(std::vector<Ticket>& tickets, std::vector<Command>& commands) {
    auto answers = shard_.write(commands, is_draining_ ? std::span<Attempt>() : attempts_);
    for (std::size_t i = 0; i < commands.size(); ++i) {
      if (attempts_[i].parked) keep({tickets[i], std::move(commands[i]), attempts_[i]});
      attempts_[i].reads.clear();
    }
    if (parked_.empty()) return answers;
    erase_parked(tickets);
    erase_parked(commands);
    erase_parked(answers);
    return answers;
  }

  /// Removes the items that belong to the commands which the last write() has parked.
  template <class Item>
  void erase_parked(std::vector<Item>& items) const {
    std::erase_if(items, [&](const Item& item) { return attempts_[&item - items.data()].parked; });
  }

  /// Acts as Shard::read(), or takes the command and returns nothing.
  std::optional<Result<Answer>> read(Ticket ticket, Command& command) { return read(ticket, command, {++submitted_}); }

  /// Runs the `chosen` parked reads that are ready, and calls `answer` with ticket and answer.
  void resume_reads(const auto& chosen, const auto& answer) {
    take_ready(chosen, [&](Parked& one) {
      if (auto done = read(one.ticket, one.command, std::move(one.attempt))) answer(one.ticket, *std::move(done));
    });
  }

  bool has_ready() const {
    return std::ranges::any_of(parked_, [&](const auto& entry) { return is_ready(entry.second); });
  }
  bool has_parked(const auto& chosen) const {
    return std::ranges::any_of(parked_, [&](const auto& entry) { return chosen(entry.second.command); });
  }
  /// From now on a batch takes all parked commands, and waits for the disk.
  void drain() { is_draining_ = true; }

 private:
  struct Parked {
    Ticket ticket;
    Command command;
    Attempt attempt;
  };

  void keep(Parked one) { parked_.emplace(one.attempt.number, std::move(one)); }

  std::optional<Result<Answer>> read(Ticket ticket, Command& command, Attempt attempt) {
    auto answer = shard_.read(command, &attempt);
    if (!attempt.parked) return answer;
    keep({ticket, std::move(command), std::move(attempt)});
    return std::nullopt;
  }

  bool is_ready(const Parked& one) const {
    return is_draining_ || (std::ranges::all_of(one.attempt.reads, &DiskReads::done) &&
                            !shard_.order().blocks(one.attempt.number, one.command));
  }

  void take_ready(const auto& chosen, const auto& take) {
    for (auto next = parked_.begin(); next != parked_.end();) {
      const auto entry = next++;
      if (!is_ready(entry->second) || !chosen(entry->second.command)) continue;
      shard_.order().remove(entry->first);
      entry->second.attempt.parked = false;
      take(parked_.extract(entry).mapped());
    }
  }

  Shard& shard_;
  std::map<std::uint64_t, Parked> parked_;  ///< by Attempt::number
  std::vector<Attempt> attempts_;           ///< of the last batch
  std::uint64_t submitted_{};
  bool is_draining_{};
};

}  // namespace starling::storage
