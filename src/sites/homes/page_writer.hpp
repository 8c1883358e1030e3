#pragma once

#include <cstdint>
#include <memory>

#include "sites/homes/discards.hpp"
#include "sites/homes/selection.hpp"
#include "sites/runner/runner.hpp"
#include "wire/changes.hpp"

namespace starling::sites::homes {

/// What the pages of one reply share.
struct PageContext {
  Selection selection;
  Instant requested;
  std::uint64_t session{};   ///< of the copier
  std::uint64_t sequence{};  ///< grows with each of its requests
  std::size_t writes_max{};  ///< under way for each page
};

struct PageWritten {
  bool missed_replica{};  ///< it may hold extra keys
};

/// Gives each key of the page its home's state. For a page of a first pass it also removes the other selected keys
/// between `compared_to` and the page's end. After a failure, the page must be read again. If there is nothing to
/// do, it calls back at once. A state that may hold a discarded write is kept before it is replaced.
void write_page(Runner& runner, std::shared_ptr<const PageContext> context, wire::PartitionChanges page,
                const Bytes& compared_to, Suspicion suspicion, Callback<PageWritten> then);

}  // namespace starling::sites::homes
