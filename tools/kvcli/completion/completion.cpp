#include "kvcli/completion/completion.hpp"

#include <algorithm>

#include "base/printable.hpp"
#include "kvcli/completion/completion_scripts.hpp"
#include "kvcli/completion/known_names.hpp"
#include "kvcli/output/output.hpp"
#include "kvcli/parsing/position.hpp"

namespace starling::cli {
namespace {

void add_flags(Candidates& found, const CLI::App* command) {
  for (; command != nullptr; command = command->get_parent()) {
    for (const CLI::Option* option : command->get_options()) {
      const std::string name = option->get_name();
      if (!name.starts_with('-') || std::ranges::find(found.words, name, &Candidate::word) != found.words.end())
        continue;
      found.words.push_back({name, option->get_description()});
    }
  }
}

/// Of "table|json|raw" each; what is in capitals stands for something else.
void add_choices(Candidates& found, const std::string& form) {
  for (const std::string& choice : CLI::detail::split(form, '|'))
    if (std::ranges::none_of(choice, [](unsigned char letter) { return std::isupper(letter) != 0; }))
      found.words.push_back({choice, ""});
}

/// Nodes that are in the ring already, or those that are not.
bool wants_newcomers(const Place& place) {
  return place.command->get_name() == "join" || place.value_of->check_name("--join") ||
         place.value_of->get_name(true) == "new";
}

void add_values(Candidates& found, const Place& place, Session& session, const std::string& begun) {
  const std::string form = form_of(*place.value_of);
  if (form.find('|') != form.npos) {
    add_choices(found, form);
  } else if (form.starts_with("NODE") || form.starts_with("OLD") || form == "NEW") {
    found.words = wants_newcomers(place) ? newcomers(session) : members(session);
  } else if (form.starts_with("HOST:PORT") && place.command->get_name() != "init") {
    found.words = client_addresses(session);
  } else if (form == "SITE") {
    found.words = site_names(session);
  } else if (form == "USER") {
    found.words = user_names(session);
  } else if (form == "COLLECTION") {
    found.words = collection_names(session, begun);
  } else if (form == "KEY" && place.command->get_parent()->get_name() == "item") {
    found.words = sort_keys(session, place.first_argument, begun);
  } else if (form == "KEY") {
    const bool atomic = place.command->get_parent()->get_name() == "atomic";
    found.words = atomic ? atomic_keys(session, begun) : keys(session, begun);
  } else if (form == "BUCKET") {
    found.words = bucket_names(session);
  } else if (form == "FILE" || form == "DIRECTORY") {
    found.files = true;
  }
}

}  // namespace

Candidates candidates(CLI::App& grammar, Session& session, std::vector<std::string> words) {
  if (words.size() > 1 && words.front() == "help") words.erase(words.begin());
  std::string begun = words.empty() ? "" : std::move(words.back());
  if (!words.empty()) words.pop_back();
  Place place = place_after(grammar, words);
  std::string kept;  // of the begun word, before what is looked for
  if (const std::size_t equals = begun.find('=');
      place.may_be_flag && begun.starts_with("--") && equals != begun.npos) {
    words.push_back(begun.substr(0, equals));
    place = place_after(grammar, words);
    kept = begun.substr(0, equals + 1);
  }
  if (place.value_of != nullptr && place.value_of->get_delimiter() == ',')
    kept = begun.substr(0, std::max(kept.size(), begun.rfind(',') + 1));
  begun.erase(0, kept.size());

  Candidates found;
  if (place.may_be_flag && kept.empty() && begun.starts_with('-')) {
    add_flags(found, place.command);
  } else {
    if (place.may_be_command)
      for (const CLI::App* command : place.command->get_subcommands(is_shown))
        found.words.push_back({command->get_name(), command->get_description()});
    if (place.value_of != nullptr) add_values(found, place, session, begun);
  }
  // Shells show candidates on the terminal, so those with control characters are left out.
  std::erase_if(found.words, [&](const Candidate& each) {
    return !each.word.starts_with(begun) || printable(each.word) != each.word;
  });
  for (Candidate& each : found.words) each.word.insert(0, kept);
  return found;
}

ExitCode print_candidates(CLI::App& grammar, Session& session, const std::vector<std::string>& words) {
  const Candidates found = candidates(grammar, session, words);
  for (const Candidate& each : found.words) print_fields({each.word, printable(each.help)}, true);
  if (found.files) print_line("files");
  return ExitCode::ok;
}

ExitCode print_completion(const std::string& shell) {
  print_bytes(shell == "bash" ? bash_completion : shell == "zsh" ? zsh_completion : fish_completion);
  return ExitCode::ok;
}

}  // namespace starling::cli
