#pragma once

#include <cstdint>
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
  enum class Verdict : std::uint8_t {
    deliver,  ///< the consumer may lack this state
    skip,     ///< it has this state
    restart,  ///< the row has changed without a write, so a delivered write is lost
  };
  /// The circumstances of a read.
  struct Read {
    const causal::Seen& covered;  ///< as in the position
    bool is_named{};              ///< the search for changes has found the row
    bool is_complete{};           ///< the replicas have seen all that the position covered
  };

  Verdict on_read(BytesView name, const port::RowWrites& row, const Read& read);

  bool empty() const { return digests_.empty(); }
  auto names() const { return std::views::keys(digests_); }

  void write(ByteWriter& out) const;
  static UnconfirmedRows read(ByteReader& in);
  friend bool operator==(const UnconfirmedRows&, const UnconfirmedRows&) = default;

 private:
  bool is_full() const;

  std::map<Bytes, std::uint32_t, std::less<>> digests_;  ///< of the delivered states
};

}  // namespace starling::coordinator
