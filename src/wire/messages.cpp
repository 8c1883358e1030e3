#include "wire/messages.hpp"

#include "base/reconstruct.hpp"

namespace starling::wire {

Message::Message() = default;
Message::Message(const Message&) = default;
Message::Message(Message&&) noexcept = default;
Message& Message::operator=(const Message& other) { return *this = Message(other); }
Message& Message::operator=(Message&& other) noexcept { return reconstruct(*this, std::move(other)); }
Message::~Message() = default;

}  // namespace starling::wire
