#pragma once

#include <expected>
#include <string>
#include <string_view>
#include <vector>

#include "cli/exit_code.hpp"
#include "cli/session.hpp"

/// Values of any size on their way between nodes and files, with a bar. What ends them is told where it happens.
namespace starling::cli {

template <class T>
using Moved = std::expected<T, ExitCode>;

/// A write of a file, or for "-" of standard input, to its end. After an interruption the same write of a file goes on
/// where it was.
Moved<api::Written> write_file(Session& session, api::Client& client, const std::string& key, const std::string& file,
                               api::WriteOptions options);

/// Into a file, which appears when it is whole. After an interruption the same goes on where it was.
ExitCode save_value(Session& session, api::Client& client, const api::AnyValue& value, const std::string& file);

/// To standard output, as it comes.
ExitCode print_value(Session& session, api::Client& client, const api::AnyValue& value);

/// Where values are printed one a line: says which are too large for that, and how to get them.
void tell_large(std::string_view key, const std::vector<api::AnyValue>& values);

/// One value of a key in place of all that `options` has seen: of a large one the nodes are asked for its bytes again.
api::Result<api::Written> write_again(Session& session, api::Client& client, const std::string& key,
                                      const api::AnyValue& value, api::WriteOptions options);

}  // namespace starling::cli
