#pragma once

#include <string_view>

#include "starling/result.hpp"

namespace starling::cli {

/// What a script learns without reading words.
enum class ExitCode : int {
  ok = 0,
  error = 1,
  usage = 2,
  not_found = 3,
  siblings = 4,     ///< the key has several values; they were printed
  unavailable = 5,  ///< too few replicas for the asked quorum
  timed_out = 6,
  denied = 7,
  conflict = 8,    ///< a condition failed, or the lock has another holder
  in_doubt = 9,    ///< an atomic write may have been applied
  lock_lost = 10,  ///< while the command ran
};

/// Shells report a death by a signal as this plus its number.
inline constexpr int status_of_signals = 128;

ExitCode exit_code_of(const api::Error& error);

/// Says on stderr what went wrong and what to do about it.
ExitCode report(const api::Error& error);
/// The same for one item of many.
ExitCode report(std::string_view item, const api::Error& error);
/// Says why the command line cannot be run, and returns `usage`.
ExitCode report_usage(std::string_view why);

}  // namespace starling::cli
