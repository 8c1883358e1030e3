#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "base/bytes.hpp"
#include "base/time.hpp"
#include "ring/policy.hpp"

namespace starling::port {

/// Makes this site the home of some buckets' atomic keys and items. Exactly one of the first three members selects
/// them. A request that has failed can be repeated.
struct PromoteRequest {
  std::vector<Bytes> buckets{};
  bool all{};
  std::string from{};  ///< all buckets whose home is this site
  bool force{};        ///< takes over from a home that cannot be reached. Otherwise the refusal says what may be lost
  std::optional<Duration> timeout{};
  std::optional<ring::Requester> requester{};
};

struct PromoteReply {
  bool changed{};                       ///< false if this site was their home already
  bool forced{};                        ///< writes may be lost
  std::vector<std::string> warnings{};  ///< whole sentences
};

}  // namespace starling::port
