#pragma once

#include "backup/keys.hpp"
#include "kvcli/parsing/grammar_builder.hpp"

namespace starling::cli {

using KeyedCommand = std::function<ExitCode(const backup::FileKeys&)>;

/// Add a command that runs with the keys of --encrypt-to or --decrypt-with, or else of the flag's variable.
CLI::App* add_encrypting_command(const Builder& build, CLI::App& parent, const std::string& name,
                                 const std::string& help, KeyedCommand run);
CLI::App* add_decrypting_command(const Builder& build, CLI::App& parent, const std::string& name,
                                 const std::string& help, KeyedCommand run);

}  // namespace starling::cli
