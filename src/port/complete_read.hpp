#pragma once

#include "base/quorum_level.hpp"

namespace starling::port {

/// As ScanRequest::r, asks as many replicas as a backup does: enough to find every write that was acknowledged at a
/// default level. The coordinator replaces it, so it never travels.
inline constexpr QuorumLevel complete_read{QuorumLevel::Kind::standard, 1};

}  // namespace starling::port
