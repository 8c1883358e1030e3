#include "kvcli/parsing/position.hpp"

#include <algorithm>
#include <limits>

#include "common/plain_help.hpp"

namespace starling::cli {
namespace {

class PlaceFinder {
 public:
  PlaceFinder(CLI::App& grammar, bool applies_flags)
      : grammar_(grammar), applies_flags_(applies_flags), command_(&grammar) {}

  void read(const std::string& word) {
    const std::size_t index = words_++;
    if (lacking_ > 0 && !may_end_) return take_value(word);
    if (lacking_ > 0 && (word == "-" || !word.starts_with('-')) && find_command(word) == nullptr) {
      further_values_.push_back({index, flag_, command_});
      return take_value(word);
    }
    lacking_ = 0;
    if (!only_arguments_ && word == "--") {
      only_arguments_ = true;
    } else if (!only_arguments_ && word.size() > 1 && word.starts_with('-')) {
      read_flag(word);
    } else if (CLI::App* command = arguments_ == 0 ? find_command(word) : nullptr) {
      command_ = command;
    } else if (++arguments_ == 1) {
      first_argument_ = word;
    }
  }

  Place place() const {
    const bool free = lacking_ == 0 || may_end_;
    return {.command = command_,
            .value_of = lacking_ > 0 ? flag_ : argument(),
            .may_be_flag = free && !only_arguments_,
            .may_be_command = free && !only_arguments_ && arguments_ == 0,
            .first_argument = first_argument_};
  }

  LineParts parts() const { return {command_, arguments_, further_values_}; }

 private:
  void read_flag(const std::string& word) {
    const bool is_long = word.starts_with("--");
    const std::size_t name_end = is_long ? std::min(word.find('='), word.size()) : 2;
    flag_ = find_flag(word.substr(0, name_end));
    if (flag_ == nullptr) return;
    // A multi-value flag takes all words up to the next flag; one that only has a delimiter takes one word.
    lacking_ = flag_->get_allow_extra_args() ? flag_->get_items_expected_max() : flag_->get_items_expected_min();
    if (flag_->get_allow_extra_args() && !applies_flags_)
      lacking_ = std::numeric_limits<int>::max();  // as CLI11 reads it
    may_end_ = false;
    if (name_end < word.size()) take_value(word.substr(name_end + (is_long ? 1 : 0)));
  }

  CLI::App* find_command(const std::string& name) const {
    const auto found = command_->get_subcommands([&](CLI::App* each) { return each->check_name(name); });
    return found.empty() ? nullptr : found.front();
  }

  CLI::Option* find_flag(const std::string& name) const {
    for (CLI::App* at = command_; at != nullptr; at = at->get_parent())
      if (CLI::Option* option = at->get_option_no_throw(name)) return option;
    return nullptr;
  }

  void take_value(const std::string& value) {
    --lacking_;
    may_end_ = flag_->get_items_expected_min() <= 1;
    const auto own = grammar_.get_options();
    if (!applies_flags_ || !std::ranges::contains(own, flag_)) return;
    try {
      flag_->clear();
      flag_->add_result(value);
      flag_->run_callback();
    } catch (const CLI::Error&) {  // reported when the command runs
    }
  }

  /// Returns the positional argument that the next word would fill.
  const CLI::Option* argument() const {
    std::size_t before = arguments_;
    for (const CLI::Option* option : command_->get_options()) {
      if (!option->get_positional()) continue;
      const auto takes = static_cast<std::size_t>(std::max(option->get_items_expected_max(), 1));
      if (before < takes) return option;
      before -= takes;
    }
    return nullptr;
  }

  CLI::App& grammar_;
  bool applies_flags_;
  CLI::App* command_;
  CLI::Option* flag_{};
  int lacking_{};          // values that flag_ still takes
  bool may_end_{};         // flag_ has its minimum of values
  bool only_arguments_{};  // after "--"
  std::size_t arguments_{};
  std::string first_argument_;
  std::size_t words_{};
  std::vector<LineParts::Value> further_values_;
};

}  // namespace

Place place_after(CLI::App& grammar, const std::vector<std::string>& words) {
  PlaceFinder reader(grammar, true);
  for (const std::string& word : words) reader.read(word);
  return reader.place();
}

LineParts parts_of(CLI::App& grammar, const std::vector<std::string>& words) {
  PlaceFinder reader(grammar, false);
  for (const std::string& word : words) reader.read(word);
  return reader.parts();
}

std::string form_of(const CLI::Option& option) {
  if (!option.get_option_text().empty()) return option.get_option_text();
  return option.get_positional() ? tools::argument_name(option) : option.get_type_name();
}

bool is_shown(const CLI::App* command) { return !command->get_group().empty(); }

std::vector<std::string> command_names(const CLI::App& grammar) {
  std::vector<std::string> names;
  for (const CLI::App* command : grammar.get_subcommands(is_shown)) names.push_back(command->get_name());
  return names;
}

}  // namespace starling::cli
