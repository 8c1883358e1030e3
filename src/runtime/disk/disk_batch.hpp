#pragma once

#include <cstddef>
#include <functional>
#include <vector>

#include "port/event.hpp"
#include "storage/commands.hpp"

namespace starling::runtime {

/// Commands for the disk thread, in order, each with the ticket under which it is answered.
struct DiskBatch {
  std::vector<port::Ticket> tickets;
  std::vector<storage::Command> commands;
  std::size_t rows{};         ///< rows read or written
  std::size_t large{};        ///< commands that write a large value
  std::size_t large_bytes{};  ///< of those values

  void add(port::Ticket ticket, storage::Command&& command);
  void append(DiskBatch& other);
  std::size_t size() const { return tickets.size(); }
  bool empty() const { return tickets.empty(); }
  void clear();
};

/// Moves the commands for which `chosen` is true to `next`, in order.
void split(DiskBatch& waiting, DiskBatch& next, const std::function<bool(const storage::Command&)>& chosen);

/// Moves the next batch from `waiting` to the empty `next`. Reads go first and a commit takes only a few large values,
/// so that small requests do not wait. Writes of one key stay in order, and no write overtakes a multi-key command.
/// `small_before`: the previous batch had small commands.
void take_next(DiskBatch& waiting, DiskBatch& next, bool small_before);

}  // namespace starling::runtime
