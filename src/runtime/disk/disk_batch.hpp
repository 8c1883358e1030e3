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
  std::size_t rows{};         ///< that they read or write; a commit is paid by these
  std::size_t large{};        ///< commands that write a large value
  std::size_t large_bytes{};  ///< of those values

  void add(port::Ticket ticket, storage::Command&& command);
  void append(DiskBatch& other);
  std::size_t size() const { return tickets.size(); }
  bool empty() const { return tickets.empty(); }
  void clear();
};

/// Moves out what `chosen` says, asked for each command in order.
void split(DiskBatch& waiting, DiskBatch& next, const std::function<bool(const storage::Command&)>& chosen);

/// Moves from `waiting` to `next`, which is empty, what the disk thread is to do next. Small requests do not wait for
/// large ones: reads go first, as if they had come before all that is not answered yet, and a commit takes a few large
/// values at a time. Writes of one key stay in order, and no write overtakes what is not about one key. `small_before`:
/// the last time there was more than large values.
void take_next(DiskBatch& waiting, DiskBatch& next, bool small_before);

}  // namespace starling::runtime
