#pragma once

#include <cstddef>
#include <optional>
#include <string>
#include <vector>

#include "cli/exit_code.hpp"
#include "cli/session.hpp"

/// export and import: keys of any bytes with all their siblings, as JSON lines.
namespace starling::cli {

/// Which buckets; none: all.
using Buckets = std::optional<std::vector<std::string>>;

struct ExportArguments {
  std::string file{"-"};  ///< "-": standard output
  Buckets buckets;
  bool resume{};  ///< go on where an export into this file was interrupted
};
ExitCode export_keys(Session& session, const ExportArguments& arguments);

/// What becomes of a key that is there already, with other values than those that are imported.
enum class Existing {
  skip,     ///< it stays as it is
  replace,  ///< it gets the imported values in place of those that it has
  merge,    ///< it gets them beside those that it has, as siblings
};
struct ImportArguments {
  std::string file;  ///< "-", or none: standard input
  Buckets buckets;
  Existing existing{};
  std::size_t from_line{1};
};
ExitCode import_keys(Session& session, const ImportArguments& arguments);

}  // namespace starling::cli
