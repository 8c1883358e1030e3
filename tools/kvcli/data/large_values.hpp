#pragma once

#include <expected>
#include <string>
#include <string_view>
#include <vector>

#include "kvcli/output/exit_code.hpp"
#include "kvcli/session/session.hpp"

/// Transfers values of any size between nodes and files, with a progress bar. An ExitCode means that the error is
/// already printed.
namespace starling::cli {

template <class T>
using TransferResult = std::expected<T, ExitCode>;

/// Uploads a file, or standard input for "-". An interrupted upload of the same file resumes.
TransferResult<api::Written> write_file(Session& session, api::Client& client, const std::string& key,
                                        const std::string& file, api::WriteOptions options);

/// Returns the bytes of a file, or of standard input for "-". Refuses more than an item holds.
TransferResult<std::string> read_item_value(const std::string& file);

/// Downloads a value into a file, which appears when complete. An interrupted download resumes.
ExitCode save_value(Session& session, api::Client& client, const api::AnyValue& value, const std::string& file);

/// Streams a value to standard output.
ExitCode print_value(Session& session, api::Client& client, const api::AnyValue& value);

/// Names the values that are too large for line output, and the command that fetches them.
void report_large_values(std::string_view key, const std::vector<api::AnyValue>& values);

/// Writes `value` with the context in `options`. A large value is downloaded and uploaded again.
api::Result<api::Written> rewrite_value(Session& session, api::Client& client, const std::string& key,
                                        const api::AnyValue& value, api::WriteOptions options);

}  // namespace starling::cli
