#pragma once

#include <functional>

#include "backup/core/catalog.hpp"
#include "backup/core/steps.hpp"
#include "format/large/lease.hpp"

namespace starling::backup {

/// Loads a record from the backup.
using RecordSource = std::function<api::Result<Record>(const Location&)>;

/// Brings back the chunks of one large value under its original upload id, before its manifest is written.
/// A value that the key still has is only checked and repaired.
class LargeRestore {
 public:
  /// `referenced`: the key has this value now.
  LargeRestore(Cluster& cluster, const RecordSource& source, ring::Key key, SavedKey::LargeValue value,
               bool referenced);

  /// Registers the upload and writes its chunks.
  void prepare(const Completion& done);
  /// Finds out what repaired() would return after prepare(), and writes nothing.
  void check(const Completion& done);
  /// Marks the entry as in use. Fails if the lease has expired or the upload was aborted.
  void commit(const Completion& done);
  /// Returns whether a chunk of a value that the key has was missing or wrong.
  bool repaired() const { return repaired_; }

 private:
  void write_chunks(const Completion& done);
  void write_chunk(std::size_t number, const Completion& done);

  Cluster& cluster_;
  const RecordSource& source_;
  SavedKey::LargeValue value_;
  large::Lease lease_;
  bool repaired_{};
  bool dry_run_{};
};

}  // namespace starling::backup
