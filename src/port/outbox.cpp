#include "port/outbox.hpp"

namespace starling::port {

Effect::Effect() = default;
Effect::Effect(const Effect&) = default;
Effect::Effect(Effect&&) noexcept = default;
Effect& Effect::operator=(const Effect&) = default;
Effect& Effect::operator=(Effect&&) noexcept = default;
Effect::~Effect() = default;

void Outbox::add(Effect effect) { effects_.push_back(std::move(effect)); }

// With its deadline left to the default, GCC would first fill the whole of a SendMessage with zeros.
void Outbox::send(NodeId to, wire::Message message) {
  effects_.emplace_back(std::in_place_type<SendMessage>, to, std::move(message), Instant());
}
void Outbox::store(Ticket ticket, storage::Command command) {
  effects_.emplace_back(std::in_place_type<Store>, ticket, std::move(command), Instant());
}
void Outbox::answer(ClientToken token, ClientReply reply) {
  effects_.emplace_back(std::in_place_type<AnswerClient>, token, std::move(reply));
}

template <FrequentMessage Message>
void Outbox::send(NodeId to, Message&& message) {
  effects_.emplace_back(std::in_place_type<SendMessage>, to, std::forward<Message>(message), Instant());
}
template void Outbox::send(NodeId, wire::ReadRequest&&);
template void Outbox::send(NodeId, wire::ReadReply&&);
template void Outbox::send(NodeId, wire::MergeRequest&&);
template void Outbox::send(NodeId, wire::MergeReply&&);
template void Outbox::send(NodeId, wire::AtomicAccept&&);
template void Outbox::send(NodeId, wire::AtomicAccepted&&);
template void Outbox::send(NodeId, wire::AtomicConfirm&&);
template void Outbox::send(NodeId, wire::AtomicConfirmed&&);

template <OneOf<storage::Get, storage::GetDigest, storage::Put, storage::Merge> Command>
void Outbox::store(Ticket ticket, Command&& command) {
  effects_.emplace_back(std::in_place_type<Store>, ticket, std::forward<Command>(command), Instant());
}
template void Outbox::store(Ticket, storage::Get&&);
template void Outbox::store(Ticket, storage::GetDigest&&);
template void Outbox::store(Ticket, storage::Put&&);
template void Outbox::store(Ticket, storage::Merge&&);

template <OneOf<GetReply, PutReply, AtomicReply> Reply>
void Outbox::answer(ClientToken token, Reply&& reply) {
  effects_.emplace_back(std::in_place_type<AnswerClient>, token, std::forward<Reply>(reply));
}
template void Outbox::answer(ClientToken, GetReply&&);
template void Outbox::answer(ClientToken, PutReply&&);
template void Outbox::answer(ClientToken, AtomicReply&&);

}  // namespace starling::port
