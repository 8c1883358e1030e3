#pragma once

#include "base/value_type.hpp"
#include "starling/atomic.hpp"

namespace starling::client {

constexpr ValueType stored_type(api::AtomicType type) { return static_cast<ValueType>(type); }
constexpr api::AtomicType public_type(ValueType type) { return static_cast<api::AtomicType>(type); }

static_assert(name_of(stored_type(api::AtomicType::list)) == value_type_names.back());

}  // namespace starling::client
