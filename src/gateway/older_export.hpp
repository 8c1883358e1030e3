#pragma once

#include <cstdint>

#include "gateway/methods.hpp"
#include "gateway/operation.hpp"

namespace starling::gateway {

/// Recognises the exports of kvcli before release 0.5.0 on one connection. They name no read level, and would inherit
/// one that misses acknowledged writes.
class OlderExport {
 public:
  /// Takes each request of the connection, and adjusts the scans of an export.
  void on_request(Operation& operation, BytesView params);

 private:
  bool older_kvcli_{};  ///< later ones add their release to the name
};

}  // namespace starling::gateway
