#pragma once

#include "kvcli/parsing/grammar_builder.hpp"

namespace starling::cli {

/// export and import.
void add_export_commands(const Builder& build);
void add_redis_import_command(const Builder& build);
/// backup and restore.
void add_backup_commands(const Builder& build);
void add_restore_command(const Builder& build);

}  // namespace starling::cli
