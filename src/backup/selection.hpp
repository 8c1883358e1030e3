#pragma once

#include "backup/environment.hpp"

namespace starling::backup {

/// The keys and items of a backup that a restore applies to.
struct Selection {
  Buckets buckets{};
  std::string prefix{};      ///< of keys and of the names of collections; with `collection`, of its sort keys
  std::string collection{};  ///< unless empty, only the items of the collections with this name

  bool has_whole_buckets() const { return prefix.empty() && collection.empty(); }
  bool has_everything() const { return !buckets && has_whole_buckets(); }

  /// `in_collection` is empty for a plain or atomic key.
  bool contains(std::string_view bucket, std::string_view key, std::string_view in_collection = {}) const {
    if (!selects(buckets, bucket)) return false;
    if (!collection.empty()) return in_collection == collection && key.starts_with(prefix);
    return (in_collection.empty() ? key : in_collection).starts_with(prefix);
  }
};

}  // namespace starling::backup
