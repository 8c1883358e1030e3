#pragma once

#include <string>
#include <vector>

#include "cli/exit_code.hpp"
#include "cli/session.hpp"

/// mget and mput of '-', where it is said how the lines of standard input were saved.
namespace starling::cli {

struct Saved {
  bool quoted{};         ///< by a spreadsheet, with some fields in double quotes
  std::string encoding;  ///< as iconv knows it, or "bytes": no text. Empty: UTF-8, or what the byte-order mark says
  bool is_said() const { return quoted || !encoding.empty(); }
};

/// `words` have to be "-" alone.
ExitCode mget_lines(Session& session, const std::vector<std::string>& words, const Saved& saved);
ExitCode mput_lines(Session& session, const std::vector<std::string>& words, const Saved& saved, bool blind);

}  // namespace starling::cli
