#pragma once

#include <cstdint>
#include <list>
#include <memory>
#include <vector>

#include "causal/object.hpp"
#include "sites/pull/large_copy.hpp"
#include "sites/pull/partition.hpp"

namespace starling::sites {

/// Returns the size of the object's large values whose writes are not in `seen`.
std::uint64_t unseen_large_bytes(const causal::Object& object, const causal::Seen& seen);

/// Holds back the rows that have new manifests, and stores each once its chunks are here. Other rows flow on meanwhile.
///
/// All links of a node share it, so that two do not copy one value at the same time.
class LargeRows {
 public:
  explicit LargeRows(LocalSite& local) : local_(local) {}

  /// Takes a filled row. It is one of the partition's jobs until it is stored, or is counted among its stuck rows.
  void add(std::shared_ptr<Channel> channel, std::shared_ptr<Partition> partition, ring::Key key, causal::Object state);
  /// Returns whether so many rows wait that their partitions should not be read further.
  bool is_full() const;

 private:
  struct Value {
    format::large::Manifest manifest;
    std::vector<causal::Dot> writes;
    bool referenced{};
    std::shared_ptr<LargeCopy> copy{};
  };
  /// The states of one key that one link has brought.
  struct Row {
    std::shared_ptr<Channel> channel;
    std::shared_ptr<Partition> partition;
    ring::Key key;
    std::uint64_t job{};
    std::vector<causal::Object> states{};
    std::uint64_t memory_bytes{};
    std::uint64_t large_bytes{};  ///< its share of Partition::large_bytes
    causal::Object joined{};
    std::vector<Value> values{};  ///< of `joined`, as far as they are new
  };
  using Active = std::list<Row>::iterator;

  bool may_start(const Row& row) const;
  void start_waiting();
  void on_own_state(Active row, const Result<port::BackupReply>& reply);
  void copy_value(Active row, std::size_t index);
  void store(Active row);
  void finish(Active row, const Result<>& result);

  LocalSite& local_;
  std::list<Row> waiting_;
  std::list<Row> active_;
  std::uint64_t memory_bytes_{};
};

}  // namespace starling::sites
