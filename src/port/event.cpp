#include "port/event.hpp"

#include "base/reconstruct.hpp"

namespace starling::port {

Event::Event() = default;
Event::Event(const Event&) = default;
Event::Event(Event&&) noexcept = default;
Event& Event::operator=(const Event& other) { return *this = Event(other); }
Event& Event::operator=(Event&& other) noexcept { return reconstruct(*this, std::move(other)); }
Event::~Event() = default;

}  // namespace starling::port
