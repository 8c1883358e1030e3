#pragma once

#include <functional>

#include "backup/export_lines.hpp"
#include "backup/import.hpp"

namespace starling::backup {

/// What became of a key; see ImportCounts.
enum class Imported : std::uint8_t { written, unchanged, skipped, incomplete, expired };

/// Removes the small values of a plain key that have expired. Returns whether any value is left.
bool drop_expired(const Environment& environment, ExportedKey& item);

/// Reads a key without large values and writes those that it lacks. Calls `done` on the client's thread.
void import_key(const Environment& environment, Existing existing, ExportedKey item,
                std::function<void(api::Result<Imported>)> done);

/// Imports a key with large values as their pieces arrive. While a value equals one that the key has, it is only
/// compared.
class LargeImport {
 public:
  LargeImport(const Environment& environment, Existing existing, ExportedKey item);
  /// Aborts an unfinished upload.
  ~LargeImport();

  /// Takes the next bytes of the key's large values.
  void write(std::string_view piece);
  bool done() const { return !result_ || index_ == item_.large.size(); }
  const api::Result<Imported>& result() const { return result_; }

 private:
  void start_value();
  void compare(std::string_view piece);
  /// Starts the upload of a value that the key lacks, and copies the bytes so far from `same_prefix`.
  void start_upload(const api::AnyValue& same_prefix);
  void finish_value();
  /// Records that the key lacks a value, and returns whether to write it.
  bool may_write();
  /// Records an error, and returns whether there was none.
  template <class T>
  bool check(const api::Result<T>& step) {
    if (!step && result_) result_ = step.error();
    return step.has_value();
  }

  const Environment& environment_;
  Existing existing_;
  ExportedKey item_;
  api::Holding current_;
  std::size_t index_{};                    ///< into `item_.large`
  std::uint64_t offset_{};                 ///< within that value
  std::vector<api::AnyValue> candidates_;  ///< current values that equal it up to `offset_`
  std::optional<api::Upload> upload_;
  api::Result<Imported> result_{Imported::unchanged};
};

}  // namespace starling::backup
