#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "cli/backup/key_writer.hpp"

namespace starling::cli {

/// Writes imported keys that have large values, one after the other, as their pieces come. Where a value may be there
/// already it is compared first; what is equal is not written again.
class LargeWriter {
 public:
  LargeWriter(const Session& session, api::Client& client, Existing existing)
      : session_(session), client_(client), existing_(existing) {}

  void begin(std::size_t line, ExportedKey item);
  /// The next bytes of the key's values.
  void take(std::string_view piece);
  /// What was begun is void.
  void drop();
  /// The pieces that are missing will not come: the line has failed.
  void give_up();
  bool is_under_way() const { return item_.has_value(); }

  const KeyWriter::Counts& counts() const { return counts_; }
  /// Since the last call.
  std::vector<KeyWriter::Failure> take_failures() { return std::exchange(failures_, {}); }

 private:
  void next_value();
  void compare(std::string_view piece);
  void on_difference();
  void end_value();
  void write_small_values();
  void end();
  void fail(api::Error error);
  /// False, and the key has failed, for an error.
  template <class T>
  bool check(const api::Result<T>& result) {
    if (!result) fail(result.error());
    return result.has_value();
  }
  api::WriteOptions write_options() const;

  const Session& session_;
  api::Client& client_;
  const Existing existing_;

  std::optional<ExportedKey> item_;  ///< under way
  std::size_t line_{};
  api::Holding there_;               ///< what the key had before
  bool writes_{};                    ///< what it lacks
  bool all_anew_{};                  ///< each value is written, whatever is there
  std::size_t at_{};                 ///< which of its large values
  std::uint64_t offset_{};           ///< in that
  std::vector<api::AnyValue> same_;  ///< of those that are there: may be this one, as far as it has come
  api::AnyValue begins_so_;          ///< has the same bytes up to `offset_`
  std::optional<api::Upload> upload_;
  bool written_{};  ///< some value of the key
  bool lacks_{};    ///< some value, and keeps lacking it
  bool failed_{};

  KeyWriter::Counts counts_;
  std::vector<KeyWriter::Failure> failures_;
};

}  // namespace starling::cli
