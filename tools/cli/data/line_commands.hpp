#pragma once

#include <string>
#include <vector>

#include "cli/commands.hpp"

/// mget and mput of '-', with an explicit format of standard input.
namespace starling::cli {

struct LineFormat {
  bool quoted{};         ///< fields may be in double quotes, as spreadsheets save them
  std::string encoding;  ///< an iconv name, or "bytes". Empty: by byte-order mark, else UTF-8
  bool is_set() const { return quoted || !encoding.empty(); }
};

/// Read their lines from standard input. `words` must be just "-".
ExitCode mget_lines(Session& session, const std::vector<std::string>& words, const LineFormat& saved);
ExitCode mput_lines(Session& session, const std::vector<std::string>& words, const LineFormat& saved,
                    const WriteMode& mode);

}  // namespace starling::cli
