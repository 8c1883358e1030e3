#include "runtime/loop/event_sink.hpp"

#include <utility>

namespace starling::runtime {

void EventSink::on_message(NodeId from, wire::Message&& message) {
  handle(port::MessageArrived{from, std::move(message)});
}

void EventSink::on_stored(port::Ticket ticket, Result<storage::Answer>&& answer) {
  handle(port::StorageAnswered{ticket, std::move(answer)});
}

void EventSink::on_asked(port::ClientToken token, port::ClientRequest&& request, WallTime wall,
                         port::Priority priority) {
  handle(port::ClientAsked{token, std::move(request), wall, priority});
}

}  // namespace starling::runtime
