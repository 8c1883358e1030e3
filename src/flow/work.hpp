#pragma once

#include <cstdint>

#include "port/outbox.hpp"

/// What commands and messages cost, in the bytes that windows count.
namespace starling::flow {

/// What a write of any size costs a disk, in bytes.
inline constexpr std::uint64_t write_overhead = 256;

/// Returns 0 for a command that writes no rows.
std::uint64_t work_of(const storage::Command& command);
/// Returns 0 for a message that is no part of reading or writing data, such as gossip.
std::uint64_t work_of(const wire::Message& message);

/// Returns whether the message is a page, a hint or a row of anti-entropy, for which no client waits.
bool is_background(const wire::Message& message);

/// Hands a read to the disk. It is refused if the disk's backlog would make it miss the deadline.
template <class Read>
void submit_read(port::Ticket ticket, Read&& read, Instant deadline, port::Outbox& out) {
  out.store(ticket, std::forward<Read>(read));
  std::get<port::Store>(out.effects().back()).deadline = deadline;
}

/// Sends the reply to a read. A large one waits for space on the link, and is refused if it would miss the deadline.
template <class Reply>
void send_reply(NodeId to, Reply&& reply, Instant deadline, port::Outbox& out) {
  constexpr std::uint64_t work_min = 512;  // the refusal of a smaller reply would save little
  out.send(to, std::forward<Reply>(reply));
  auto& sent = std::get<port::SendMessage>(out.effects().back());
  if (work_of(sent.message) >= work_min) sent.deadline = deadline;
}

/// Sends a reply with the error instead of one that the link could not carry. Sends nothing for other messages.
void refuse_in_place_of(NodeId to, const wire::Message& message, const Error& error, port::Outbox& out);

}  // namespace starling::flow
