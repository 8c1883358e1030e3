#pragma once

#include <utility>

#include "redis/program.hpp"
#include "wire/atomic_operation.hpp"

namespace starling::redis {

/// Returns the operation that stores a program's changes, or a get if there are none. Takes the output's value.
inline wire::AtomicOperation take_effect(ProgramOutput& output) {
  using enum wire::AtomicOperation::Kind;
  if (!output.changed || !output.value) return {.kind = output.changed ? remove : get};
  return {.kind = put, .value = *std::move(output.value), .ttl_ms = 0, .expires = output.expires, .type = output.type};
}

}  // namespace starling::redis
