#pragma once

#include <filesystem>
#include <functional>
#include <optional>
#include <string>
#include <vector>

namespace starling::cli {

/// An interactive prompt with history and completion. Ctrl-C discards the line; Ctrl-D ends input.
class Prompt {
 public:
  /// Returns the completions of the last word.
  using Complete = std::function<std::vector<std::string>(const std::vector<std::string>&)>;

  /// Only one Prompt may exist, because libedit's state is global.
  explicit Prompt(Complete complete);

  std::optional<std::string> next(const std::string& prompt) const;

 private:
  std::filesystem::path history_;
};

}  // namespace starling::cli
