#pragma once

#include <cstdint>

#include "starling/bindings.hpp"

namespace starling::api {

/// How many replicas must answer before a call is done. R + W > N gives read-your-writes.
struct Level {
  enum class Kind { standard, one, quorum, all, number };
  Kind kind{Kind::standard};  ///< standard: the bucket's default or the node's, a majority unless told otherwise
  std::uint32_t count{};      ///< for Kind::number

  static Level one() { return {Kind::one, 0}; }
  static Level quorum() { return {Kind::quorum, 0}; }
  static Level all() { return {Kind::all, 0}; }
  static Level number(std::uint32_t replicas) { return {Kind::number, replicas}; }

  using Bindings = BoundMembers<&Level::kind, &Level::count>;
};

}  // namespace starling::api
