#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <vector>

#include "base/bytes.hpp"
#include "base/ids.hpp"
#include "storage/actor_claim.hpp"
#include "storage/kept_trees.hpp"

namespace starling::storage {

/// The name under which a directory keeps where rows are lost, until the partitions there have been told
/// so (Recover) and the node removes it.
inline constexpr const char* lost_ranges_record = "lost_ranges";

/// Holds BootRecord::uncertain, until the node has noted that those partitions recover.
inline constexpr const char* uncertain_ranges_record = "uncertain_ranges";
/// There while a directory is in another place than in its last life, and nobody has shown yet that it is the one that
/// the other nodes know. The node removes it once that is shown.
inline constexpr const char* moved_record = "moved";

/// The ring. A salvage reads the number of partitions from it.
inline constexpr const char* ring_record = "ring";

/// What a data directory knows when it is opened: who we are and everything that SaveRecord kept.
struct BootRecord {
  NodeId node;            ///< minted when the directory was empty
  Generation generation;  ///< already raised, durably, for this boot
  std::uint64_t nonce{};  ///< random for this boot
  bool fresh{};           ///< the directory was empty
  bool unclean_stop{};    ///< the last process did not close it
  bool elsewhere{};       ///< it is in another place than in its last life: moved, or a copy
  bool whole{true};       ///< if so: the last life has closed it in good order, before it was moved or copied
  bool disk_full{};       ///< writes are refused, until there is room
  std::map<std::string, Bytes> records;
  KeptTrees trees;               ///< of the rows, if the last stop was a clean one
  std::vector<TokenRange> lost;  ///< rows may be missing here, and nobody has told the partitions yet
  std::vector<TokenRange> uncertain;  ///< an unreadable last write may have held votes on these keys
  bool restored_last_write{};         ///< from its second copy
  std::vector<ActorClaim>
      retired;  ///< actors that this boot has put in doubt, and how far other replicas may know them
  std::vector<std::string> damage;  ///< what could not be read and how it was replaced, in words for the log

  /// Returns the record of that name; empty if there is none.
  BytesView record(const char* name) const {
    const auto found = records.find(name);
    return found == records.end() ? BytesView() : found->second;
  }
};

}  // namespace starling::storage
