#include "port/outbox.hpp"

namespace starling::port {

Effect::Effect() = default;
Effect::Effect(const Effect&) = default;
Effect::Effect(Effect&&) noexcept = default;
Effect& Effect::operator=(const Effect&) = default;
Effect& Effect::operator=(Effect&&) noexcept = default;
Effect::~Effect() = default;

void Outbox::add(Effect effect) { effects_.push_back(std::move(effect)); }

// The effects of every request are made in their place.

void Outbox::send(NodeId to, wire::Message message) {
  effects_.emplace_back(std::in_place_type<SendMessage>, to, std::move(message));
}

void Outbox::store(Ticket ticket, storage::Command command) {
  effects_.emplace_back(std::in_place_type<Store>, ticket, std::move(command));
}

void Outbox::answer(ClientToken token, ClientReply reply) {
  effects_.emplace_back(std::in_place_type<AnswerClient>, token, std::move(reply));
}

}  // namespace starling::port
