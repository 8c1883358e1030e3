#pragma once

#include "kvcli/session/session.hpp"

namespace starling::cli {

/// Prints the lines of `list`, `item list` and `item watch`.
class Listing {
 public:
  Listing(Format format, bool values) : format_(format), values_(values) {}

  void print(const api::ScanItem& item);
  /// Warns if the lines cannot be read back.
  void finish() const;

 private:
  Format format_;
  bool values_;
  bool ambiguous_{};
};

}  // namespace starling::cli
