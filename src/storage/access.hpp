#pragma once

#include <optional>
#include <variant>

#include "storage/commands.hpp"

namespace starling::storage {

template <class... Kinds>
bool is_any_of(const Command& command) {
  return (std::holds_alternative<Kinds>(command) || ...);
}

/// Returns whether the command changes nothing, and so needs no transaction.
inline bool is_read(const Command& command) {
  return is_any_of<Get, GetDigest, Scan, CountHints, ListHints, CheckActors, ListActors, Survey, BuildTree, DropTree,
                   SumLeaves, ScanUnseen, ListDigests, RefuseReads, ListPartitions, Measure, LookForRoom, FindExpired,
                   MeasureBuckets, GetDigests, ReadChanges, ListHeld, FindChanged, Rebase, FindRemnants, MarkFiles,
                   EraseFiles>(command);
}

/// Returns whether the command reads so few items that it may pass a batch, like a Get.
inline bool is_short_query(const Command& command) {
  const auto* scan = std::get_if<Scan>(&command);
  return scan != nullptr && scan->items && !scan->items->changed_since && scan->rows_max <= 128;
}

/// How a single-key command accesses its key. Refers into the command.
struct Access {
  enum class Kind { row, digest, write };
  Kind kind;
  PartitionId partition;
  const ring::Key& key;
  BytesView written;

  bool writes() const { return kind == Kind::write; }
};

/// Returns nullopt unless the command is about exactly one key.
inline std::optional<Access> access_of(const Command& command) {
  using enum Access::Kind;
  if (const auto* get = std::get_if<Get>(&command)) return Access{row, get->partition, get->key, {}};
  if (const auto* get = std::get_if<GetDigest>(&command)) return Access{digest, get->partition, get->key, {}};
  if (const auto* put = std::get_if<Put>(&command)) return Access{write, put->partition, put->key, put->sibling.value};
  if (const auto* merge = std::get_if<Merge>(&command))
    return Access{write, merge->partition, merge->key, merge->object};
  return std::nullopt;
}

}  // namespace starling::storage
