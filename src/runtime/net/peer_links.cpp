#include "runtime/net/peer_links.hpp"

#include <fmt/format.h>

#include "runtime/net/peer_socket.hpp"

namespace starling::runtime {

PeerLinks::PeerLinks(Loop& loop, StreamQueue& queue, EventSink& sink, Log& log, const wire::Hello& ours,
                     const Credentials& credentials)
    : loop_(loop), queue_(queue), sink_(sink), log_(log), credentials_(credentials), links_(*this, ours) {}

Result<> PeerLinks::listen(const Address& at) {
  auto listener = Listener::open(loop_, at, "peers", [this](uv_stream_t* stream) { take_in(stream); });
  if (!listener) return std::unexpected(listener.error());
  listener_ = std::move(*listener);
  return {};
}

void PeerLinks::tick() {
  links_.tick();
  if (const std::uint64_t lines = warnings_.take_suppressed(now()))
    log_.warning(fmt::format("{} more peer connections were refused", lines));
}

void PeerLinks::take_in(uv_stream_t* listener) {
  auto socket = std::make_unique<PeerSocket>(loop_, queue_, credentials_);
  if (!socket->accept(listener)) return;
  const Address remote = socket->remote();
  links_.accept(std::move(socket), remote);
}

std::unique_ptr<transport::Socket> PeerLinks::dial(const Address& to) {
  auto socket = std::make_unique<PeerSocket>(loop_, queue_, credentials_);
  if (!socket->dial(to)) return nullptr;
  return socket;
}

void PeerLinks::deliver(NodeId from, wire::Message&& message) {
  answer_times_.on_arrived(from, message, loop_.lately());
  sink_.on_message(from, std::move(message));
}

void PeerLinks::notice(const port::Notice& notice) {
  port::Notice limited = notice;
  if (notice.severity == port::Severity::warning && !warnings_.admit(now())) limited.severity = port::Severity::count;
  log_.notice(limited);
}

void PeerLinks::log(port::Severity severity, std::string_view sentence) {
  switch (severity) {
    case port::Severity::count: return;
    case port::Severity::debug: return log_.debug(sentence);
    case port::Severity::info: return log_.info(sentence);
    case port::Severity::warning:
      if (warnings_.admit(now())) log_.warning(sentence);
      return;
    case port::Severity::error: return log_.error(sentence);
  }
}

}  // namespace starling::runtime
