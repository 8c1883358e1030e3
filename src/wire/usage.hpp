#pragma once

#include <cstdint>
#include <optional>

namespace starling::wire {

/// The resources that one node uses, as it reports them in the status.
struct Usage {
  std::uint64_t keys{};                            ///< an estimate; each chunk of a large value counts as a key
  std::uint64_t data_bytes{};                      ///< size of the data directory
  std::optional<std::uint64_t> disk_free_bytes{};  ///< absent if the file system does not report it
  std::uint64_t memory_bytes{};                    ///< resident
  std::uint64_t memory_limit_bytes{};
  std::uint64_t index_entries{};
  std::uint64_t index_capacity{};  ///< entries at which new keys are refused; 0: unlimited
  std::uint64_t uptime_seconds{};
  bool disk_full{};  ///< the node refuses writes
  bool out_of_inodes{};
  friend bool operator==(const Usage&, const Usage&) = default;
};

}  // namespace starling::wire
