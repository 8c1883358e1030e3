#pragma once

#include <cstdint>

#include "base/error.hpp"
#include "base/random.hpp"
#include "storage/boot_record.hpp"
#include "storage/engine.hpp"

namespace starling::storage {

/// Where a data directory is, as well as the driver can tell: a copy is in another place. 0: nothing can be told.
struct Place {
  std::uint64_t now{};
  std::uint64_t formerly{};  ///< the same place as an earlier release has named it
  std::uint64_t machine{};   ///< this start of the operating system, whose memory keeps what is written and not synced
  bool restored{};           ///< the operator says that the directory is an old copy
};

/// When the first replica of a put sends it to the others (unsynced_puts.hpp).
enum class Sending : std::uint8_t { after_sync, before_sync };

/// Opens a data directory for one life of a node, before its shard. Durably, in one transaction:
/// an identity where there is none, the next generation, the mark of a clean stop taken away.
///
/// A directory that finds itself in another place is a copy. Every actor is in doubt then, unless its last life has
/// closed it in good order: then it is as good as the original, should that not go on (BootRecord::whole).
///
/// It begins on a full disk too, if the engine holds a reserve there.
///
/// After an unclean stop of a life with `normal` durability every actor is in doubt: other replicas may know dots that
/// this directory has lost. The same holds for a life that sent before its syncs, unless the machine has outlived it.
///
/// What cannot be read never stops a node from starting and never lets it issue a dot twice: the identity is kept
/// twice, an unreadable copy is replaced from the other and puts all actors in doubt; an unreadable partition state
/// starts anew without an actor; an unreadable record is dropped. Each such thing is told in BootRecord::damage.
Result<BootRecord> boot(Engine& engine, Random& random, Durability durability, Place place = {},
                        Sending sending = Sending::after_sync);

/// The very last act of an orderly stop: the next boot need not doubt anything, and finds the trees.
Result<> mark_clean_stop(Engine& engine, const KeptTrees& trees = {});

}  // namespace starling::storage
