#pragma once

#include <optional>
#include <variant>

#include "storage/commands.hpp"

namespace starling::storage {

template <class... Kinds>
bool is_any_of(const Command& command) {
  return (std::holds_alternative<Kinds>(command) || ...);
}

/// True for commands that change nothing: they need no commit, and may be run one by one.
inline bool is_read(const Command& command) {
  return is_any_of<Get, GetDigest, Scan, CountHints, ListHints, CheckActors, ListActors, Survey, BuildTree, DropTree,
                   SumLeaves, ScanUnseen, ListDigests, RefuseReads, ListPartitions, Measure, LookForRoom>(command);
}

/// What a command about one key does with it. Valid as long as the command is.
struct Access {
  enum class Kind { row, digest, write };
  Kind kind;
  PartitionId partition;
  const ring::Key& key;
  BytesView written;

  bool writes() const { return kind == Kind::write; }
};

/// None for a command that is about more, or about something else.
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
