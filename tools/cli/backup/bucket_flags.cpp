#include "cli/backup/bucket_flags.hpp"

#include <utility>

namespace starling::cli {

void add_buckets(CLI::App* command, std::vector<std::string>& names) {
  command->add_option("-b,--bucket", names, "Only this bucket; may come several times, '' is the default one [all]")
      ->type_name("NAME")
      ->expected(1)
      ->multi_option_policy(CLI::MultiOptionPolicy::TakeAll);
}

Buckets buckets_of(const Builder& build, std::vector<std::string> names) {
  const CLI::Option* shared = build.app.get_option_no_throw("--bucket");  // the shell has none
  const std::string& before = build.session.settings.bucket;
  if (!before.empty() || (shared != nullptr && shared->count() > 0)) names.push_back(before);
  return names.empty() ? Buckets() : Buckets(std::move(names));
}

}  // namespace starling::cli
