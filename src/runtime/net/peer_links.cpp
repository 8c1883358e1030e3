#include "runtime/net/peer_links.hpp"

#include "runtime/net/peer_socket.hpp"

namespace starling::runtime {

PeerLinks::PeerLinks(Loop& loop, StreamQueue& queue, EventSink& sink, Log& log, const wire::Hello& ours)
    : loop_(loop), queue_(queue), sink_(sink), log_(log), links_(*this, ours) {}

Result<> PeerLinks::listen(const Address& at) {
  auto listener = Listener::open(loop_, at, "peers", [this](uv_stream_t* stream) { take_in(stream); });
  if (!listener) return std::unexpected(listener.error());
  listener_ = std::move(*listener);
  return {};
}

void PeerLinks::take_in(uv_stream_t* listener) {
  auto socket = std::make_unique<PeerSocket>(loop_, queue_);
  if (!socket->accept(listener)) return;
  const Address remote = socket->remote();
  links_.accept(std::move(socket), remote);
}

std::unique_ptr<links::Socket> PeerLinks::dial(const Address& to) {
  auto socket = std::make_unique<PeerSocket>(loop_, queue_);
  if (!socket->dial(to)) return nullptr;
  return socket;
}

void PeerLinks::deliver(NodeId from, wire::Message&& message) {
  answer_times_.on_arrived(from, message, loop_.lately());
  sink_.on_message(from, std::move(message));
}

void PeerLinks::log(port::Severity severity, std::string_view sentence) {
  switch (severity) {
    case port::Severity::count: return;
    case port::Severity::debug: return log_.debug(sentence);
    case port::Severity::info: return log_.info(sentence);
    case port::Severity::warning: return log_.warning(sentence);
    case port::Severity::error: return log_.error(sentence);
  }
}

}  // namespace starling::runtime
