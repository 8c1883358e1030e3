#pragma once

#include "backup/environment.hpp"

namespace starling::backup {

struct ExportOptions {
  std::string file{"-"};  ///< "-": standard output
  Buckets buckets;
  bool resume{};  ///< continues an interrupted export in this file
};
/// Writes plain and atomic keys with their siblings, content types and deadlines as JSON lines. Never overwrites a
/// file.
Outcome<> export_keys(const Environment& environment, const ExportOptions& options);

}  // namespace starling::backup
