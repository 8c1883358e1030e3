#pragma once

#include <optional>

#include "storage/log/index.hpp"
#include "storage/log/log.hpp"

namespace starling::storage::log {

/// Reads the key and the outline of a large entry without its values. The token verifies the key, and a checksum the
/// outline. Where anything is wrong the caller reads the whole entry, which reports any damage.
class EntryPieces {
 public:
  /// Reads the key.
  EntryPieces(Log& log, const Index::Slot& slot, Reader reader);

  std::optional<BytesView> key() const { return entry_ ? std::optional(entry_->key) : std::nullopt; }
  /// These two require the key.
  std::size_t row_bytes() const { return place_.size - (head_.size() - entry_->row.size()); }
  bool read_outline(Bytes& to);
  /// Returns whether something is missing only because it is still being read.
  bool is_deferred() const { return is_deferred_; }

 private:
  BytesView read(std::size_t offset, std::size_t size, Bytes& to);

  Log& log_;
  Place place_;
  Reader reader_;
  bool is_deferred_{};
  Bytes head_;
  std::optional<Entry> entry_;  ///< as far as `head_` has it
};

}  // namespace starling::storage::log
