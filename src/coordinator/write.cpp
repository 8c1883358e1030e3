#include "coordinator/write.hpp"

#include <utility>

#include "base/planted.hpp"

namespace starling::coordinator {

void answer(const Requester& requester, wire::WriteResult result, port::Outbox& out) {
  if (auto* const* removals = std::get_if<Removals*>(&requester)) {
    --(*removals)->in_flight;
    if (result.acked.empty()) return;
    ++(*removals)->done;
    return out.notice(port::NoticeKind::key_expired);
  }
  if (result.error && result.error->code == ErrorCode::in_doubt) out.notice(port::NoticeKind::write_in_doubt);
  if (const auto* node = std::get_if<ForwardedBy>(&requester)) {
    out.send(node->node, wire::ForwardReply{node->request, std::move(result)});
    return;
  }
  const auto client = std::get<port::ClientToken>(requester);
  if (result.error)
    out.answer(client, port::Failure{std::move(*result.error), std::move(result.acked)});
  else
    out.answer(client, port::PutReply{.siblings = result.siblings,
                                      .context = std::move(result.context),
                                      .stand_ins = std::move(result.stand_ins),
                                      .unchanged = result.acked.empty()});
}

void refuse(const Requester& requester, Error error, port::Outbox& out) {
  answer(requester, {.error = std::move(error)}, out);
}

void leave_in_doubt(const Requester& requester, std::string message, std::vector<NodeId> acked, port::Outbox& out) {
  if (planted(Bug::doubt_called_refusal)) return refuse(requester, {ErrorCode::timed_out, std::move(message)}, out);
  answer(requester, {.error = Error{ErrorCode::in_doubt, std::move(message)}, .acked = std::move(acked)}, out);
}

}  // namespace starling::coordinator
