#include "kvcli/backup/key_flags.hpp"

#include <cstdlib>

#include "kvcli/backup/console.hpp"

namespace starling::cli {
namespace {

struct KeyFlag {
  const char* name;
  const char* variable;
  const char* help;
  backup::Outcome<backup::FileKeys> (*load)(const std::vector<std::string>&);
};

CLI::App* run_with_keys(const Builder& build, CLI::App* command, KeyFlag flag, KeyedCommand run) {
  CLI::Option* option = command->add_option(flag.name)
                            ->description(std::string(flag.help) + "; repeatable; or " + flag.variable)
                            ->type_name("FILE")
                            ->expected(1)
                            ->multi_option_policy(CLI::MultiOptionPolicy::TakeAll);
  return command->fallthrough()->callback([=] {
    if (!command->get_subcommands().empty()) return;
    std::vector<std::string> sources = option->results();
    // An empty variable is an error: a secret that failed to load must not turn encryption off.
    if (const char* value = std::getenv(flag.variable); value != nullptr && sources.empty())
      sources.emplace_back(value);
    auto keys = flag.load(sources);
    if (!keys) keys.error().error.message.insert(0, std::string(option->empty() ? flag.variable : flag.name) + ": ");
    build.exit_code = keys ? run(*keys) : Console().finish(std::unexpected(keys.error()));
  });
}

}  // namespace

CLI::App* add_encrypting_command(const Builder& build, CLI::App& parent, const std::string& name,
                                 const std::string& help, KeyedCommand run) {
  return run_with_keys(build, parent.add_subcommand(name, help),
                       {"--encrypt-to", "STARLING_ENCRYPT_TO", "Encrypt to this public key", backup::load_public_keys},
                       std::move(run));
}

CLI::App* add_decrypting_command(const Builder& build, CLI::App& parent, const std::string& name,
                                 const std::string& help, KeyedCommand run) {
  return run_with_keys(build, parent.add_subcommand(name, help),
                       {"--decrypt-with", "STARLING_DECRYPT_WITH", "The private key", backup::load_private_keys},
                       std::move(run));
}

}  // namespace starling::cli
