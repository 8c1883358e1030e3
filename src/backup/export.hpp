#pragma once

#include "backup/keys.hpp"

namespace starling::backup {

struct ExportOptions {
  std::string file{"-"};  ///< "-": standard output
  Buckets buckets;
  bool resume{};  ///< continues an interrupted export in this file
  FileKeys keys;  ///< the public keys to encrypt to, if any
};
/// Writes items, plain and atomic keys with their siblings, content types and deadlines as JSON lines. Never overwrites
/// a file.
Outcome<> export_keys(const Environment& environment, const ExportOptions& options);

}  // namespace starling::backup
