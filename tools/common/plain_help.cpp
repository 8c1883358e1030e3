#include "common/plain_help.hpp"

#include <algorithm>
#include <cctype>

namespace starling::tools {
namespace {

class PlainHelp : public CLI::Formatter {
 public:
  PlainHelp() {
    label("SUBCOMMAND", "COMMAND");
    label("Positionals", "Arguments");
    label("UINT", "N");
    label("FLOAT", "N");
  }

  std::string make_option_name(const CLI::Option* option, bool is_argument) const override {
    return is_argument ? argument_name(*option) : option->get_name(false, true);
  }

  std::string make_option_opts(const CLI::Option* option) const override {
    if (option->get_positional() || option->get_items_expected_max() == 0) return "";
    if (!option->get_option_text().empty()) return " " + option->get_option_text();
    const std::string type = option->get_type_name();  // validators append ":description"
    const std::string value = option->get_default_str();
    return " " + get_label(type.substr(0, type.find(':'))) + (value.empty() ? "" : " [" + value + "]");
  }
};

}  // namespace

std::string argument_name(const CLI::Option& argument) {
  std::string name = argument.get_name(true, false);
  std::ranges::transform(name, name.begin(), [](unsigned char letter) { return std::toupper(letter); });
  return name;
}

std::shared_ptr<CLI::Formatter> plain_help() { return std::make_shared<PlainHelp>(); }

}  // namespace starling::tools
