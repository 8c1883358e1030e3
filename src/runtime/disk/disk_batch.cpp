#include "runtime/disk/disk_batch.hpp"

#include <algorithm>
#include <iterator>
#include <utility>

#include "storage/access.hpp"

namespace starling::runtime {

namespace {

constexpr std::size_t large_value_bytes = 64 * 1024;
/// Bytes of large values per commit: with no small write waiting, and with small writes, which they delay.
constexpr std::size_t commit_bytes_alone = 4 * 1024 * 1024;
constexpr std::size_t commit_bytes_beside = 512 * 1024;

std::size_t rows_of(const storage::Command& command) {
  if (const auto* remove = std::get_if<storage::RemoveExpired>(&command))
    return std::max<std::size_t>(remove->puts.size() + remove->merges.size(), 1);
  if (const auto* linked = std::get_if<storage::MergeLinked>(&command)) {
    std::size_t rows = 0;
    for (const auto& partition : linked->partitions) rows += partition.rows.size();
    return std::max<std::size_t>(rows, 1);
  }
  const auto* page = std::get_if<storage::MergePage>(&command);
  return page == nullptr ? 1 : std::max<std::size_t>(page->rows.size(), 1);
}

/// Returns the size of the large value that the command writes, or 0.
std::size_t large_bytes_of(const storage::Command& command) {
  const auto access = storage::access_of(command);
  return access && access->written.size() >= large_value_bytes ? access->written.size() : 0;
}

bool reads_key(const storage::Command& command) {
  const auto access = storage::access_of(command);
  return access && !access->writes();
}

/// Returns the key of a single-key write, or null.
const ring::Key* written_key(const storage::Command& command) {
  const auto access = storage::access_of(command);
  return access && access->writes() ? &access->key : nullptr;
}

}  // namespace

void DiskBatch::add(port::Ticket ticket, storage::Command&& command) {
  tickets.push_back(ticket);
  rows += rows_of(command);
  if (const std::size_t bytes = large_bytes_of(command); bytes > 0) {
    ++large;
    large_bytes += bytes;
  }
  commands.push_back(std::move(command));
}

void DiskBatch::append(DiskBatch& other) {
  if (empty()) return std::swap(*this, other);
  tickets.insert(tickets.end(), other.tickets.begin(), other.tickets.end());
  commands.insert(commands.end(), std::make_move_iterator(other.commands.begin()),
                  std::make_move_iterator(other.commands.end()));
  rows += other.rows;
  large += other.large;
  large_bytes += other.large_bytes;
  other.clear();
}

void DiskBatch::clear() {
  tickets.clear();
  commands.clear();
  rows = large = large_bytes = 0;
}

void split(DiskBatch& waiting, DiskBatch& next, const std::function<bool(const storage::Command&)>& chosen) {
  DiskBatch rest;
  for (std::size_t i = 0; i < waiting.size(); ++i) {
    DiskBatch& into = chosen(waiting.commands[i]) ? next : rest;
    into.add(waiting.tickets[i], std::move(waiting.commands[i]));
  }
  std::swap(waiting, rest);
}

void take_next(DiskBatch& waiting, DiskBatch& next, bool small_before) {
  if (waiting.large == 0) return std::swap(waiting, next);
  if (std::ranges::any_of(waiting.commands, reads_key)) return split(waiting, next, reads_key);
  const bool alone = !small_before && waiting.large == waiting.size();
  const std::size_t most = alone ? commit_bytes_alone : commit_bytes_beside;
  if (waiting.large_bytes <= most) return std::swap(waiting, next);

  std::size_t taken = 0;
  std::vector<ring::Key> left;  // keys of deferred writes
  bool others_left = false;     // a deferred command must not be overtaken
  split(waiting, next, [&](const storage::Command& command) {
    const ring::Key* key = written_key(command);
    const std::size_t bytes = large_bytes_of(command);
    const bool fits = bytes == 0 || taken == 0 || taken + bytes <= most;
    const bool in_order = key == nullptr ? left.empty() : !std::ranges::contains(left, *key);
    if (!others_left && fits && in_order) {
      taken += bytes;
      return true;
    }
    if (key == nullptr)
      others_left = true;
    else
      left.push_back(*key);
    return false;
  });
}

}  // namespace starling::runtime
