#pragma once

#include <functional>
#include <map>
#include <ranges>

#include "base/byte_stream.hpp"
#include "causal/seen.hpp"
#include "port/changes.hpp"

namespace starling::coordinator {

/// The rows that a watch or the feed has delivered while the replicas differed about them.
///
/// Such a write may be on one replica alone. If that replica is rolled back unnoticed, it issues the dot again, and no
/// search by dots can tell the new write from the lost one. So each pass reads these rows by name, until the replicas
/// agree. Another replica then has the dot, and would expose a rollback.
///
/// The list is short. If more rows differ, the first ones stand for all.
class UnconfirmedRows {
 public:
  /// Records a row that is delivered.
  void on_delivered(BytesView name, const port::RowWrites& row);
  /// Judges a listed row that no replica has named as changed. Returns false if a delivered write is lost. `seen` is
  /// that of the replicas read, and `covered` that of the position.
  [[nodiscard]] bool confirm(BytesView name, const port::RowWrites& row, const causal::Seen& seen,
                             const causal::Seen& covered);

  bool empty() const { return rows_.empty(); }
  auto names() const { return std::views::keys(rows_); }

  void write(ByteWriter& out) const;
  static UnconfirmedRows read(ByteReader& in);
  friend bool operator==(const UnconfirmedRows&, const UnconfirmedRows&) = default;

 private:
  bool is_full() const;

  std::map<Bytes, port::RowWrites, std::less<>> rows_;  ///< as delivered
};

}  // namespace starling::coordinator
