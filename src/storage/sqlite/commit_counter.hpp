#pragma once

#include <optional>
#include <string_view>

#include "format/key.hpp"
#include "storage/sqlite/database.hpp"

namespace starling::storage {

/// Detects a WAL that has lost commits which a checkpoint had already copied to the main file.
///
/// SQLite replays a damaged WAL up to the damage. Its pages then hide newer ones of the main file, while all other
/// pages stay new, so the database is in no state that was ever committed. Each commit therefore raises a counter on
/// a page of its own. The main file's copy of that page must never be ahead of what SQLite shows.
///
/// The count is odd after a commit that has written an atomic key, and else even.
class CommitCounter {
 public:
  /// Compares the two copies, and stores a mismatch for good. Creates a missing counter, unless the disk is full or the
  /// database is damaged.
  static Result<CommitCounter> open(Database& database);

  /// Call it for each row that a transaction writes.
  void on_write(const ring::Key& key) { has_vote_ |= ring::is_register(key.kind); }
  /// Call it at the end of each transaction. One without changes stays empty, and needs no sync.
  Result<> raise(const Database& database);
  /// Fails with `storage_failed` if the database may mix two states.
  Result<> check(const Database& database) const;
  /// Returns whether it is known to do so. An unreadable counter is damage to one page, and proves nothing more.
  bool has_lost_commits() const { return has_lost_commits_; }
  /// Returns whether the WAL had the remains of a further commit with an atomic key, which SQLite has not replayed.
  bool may_have_lost_vote() const { return may_have_lost_vote_; }

 private:
  std::optional<Statement> raise_;
  std::int64_t changes_{};  ///< of the connection, after the last raise()
  std::string_view damage_;
  bool has_vote_{};  ///< the present transaction
  bool has_lost_commits_{};
  bool may_have_lost_vote_{};
};

}  // namespace starling::storage
