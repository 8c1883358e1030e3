#pragma once

#include <filesystem>
#include <functional>
#include <optional>
#include <string>
#include <vector>

namespace starling::cli {

/// Lines that a person types at a terminal, with history and completion. Ctrl-C drops the line, ctrl-D ends them.
class Prompt {
 public:
  /// The words in the place of the last of these, which is begun.
  using Complete = std::function<std::vector<std::string>(const std::vector<std::string>&)>;

  /// One at a time: libedit has one line.
  explicit Prompt(Complete complete);

  std::optional<std::string> next() const;

 private:
  std::filesystem::path history_;
};

}  // namespace starling::cli
