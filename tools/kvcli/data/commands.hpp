#pragma once

#include <cstdint>
#include <string>
#include <utility>

#include "kvcli/parsing/grammar_builder.hpp"

/// The commands on keys, items and buckets, and the flags that they share.
namespace starling::cli {

/// The flags of the commands that write.
struct WriteMode {
  api::WriteOptions options;  ///< without the session's; the context is in base64, as `--format json get` prints it
  bool blind{};               ///< write without looking first

  bool reads_first() const { return !blind && !options.replace; }
  api::WriteOptions options_in(const Session& session, std::string context = {}) const {
    api::WriteOptions all = options;
    all.bucket = session.settings.bucket;
    all.context = std::move(context);
    all.w = session.settings.w;
    all.timeout = session.settings.timeout;
    if (blind) all.replace = false;
    return all;
  }
};
struct ListArguments {
  std::string prefix;
  std::uint64_t limit{};  ///< 0: all
  bool values{};
};

void add_list_flags(CLI::App* command, ListArguments& arguments);
/// Adds --blind to a command that has --replace.
CLI::Option* add_blind_flag(CLI::App* command, WriteMode& mode);

/// get, exists, put, delete, touch and list.
void add_key_commands(const Builder& build);
/// siblings and resolve.
void add_sibling_commands(const Builder& build);
/// mget and mput.
void add_batch_commands(const Builder& build);
/// The commands of `atomic`.
void add_atomic_commands(const Builder& build);
/// The commands of `item`.
void add_item_commands(const Builder& build);
/// The commands of `bucket`.
void add_bucket_commands(const Builder& build);

}  // namespace starling::cli
