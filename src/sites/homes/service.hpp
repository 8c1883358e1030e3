#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <vector>

#include "base/random.hpp"
#include "ring/homes.hpp"
#include "sites/homes/drain.hpp"
#include "sites/homes/source.hpp"
#include "sites/local/local_site.hpp"

/// Atomic keys across sites (docs/internals/atomic.md#homes). The rules of Runner apply to all functions.
namespace starling::sites::homes {

class Copier;

/// Keeps this site's homes and copies up to date, and answers the requests of wire/home_messages.hpp.
class Service {
 public:
  Service(LocalSite& local, std::uint64_t boot_nonce, Drain drain);

  /// Takes one assignment for each link. Call it about every second.
  void poll(const std::vector<Assignment>& assignments);

  /// Only the partition's puller knows the result. It also advances if no bucket has its home at `source`.
  Progress copied(ClusterId source, PartitionId partition) const;
  /// Returns why the copies from `source` do not advance at present.
  std::optional<Error> problem(ClusterId source) const;
  Contact contact(ClusterId source, Instant now) const;
  /// Compares the partition with `source` again and repairs its copies, if this node is its puller.
  void resync(ClusterId source, PartitionId partition);

 private:
  Copier* find(ClusterId source) const;

  Runner& runner_;
  Random random_;
  std::map<ClusterId, std::shared_ptr<Copier>> copiers_;
};

}  // namespace starling::sites::homes
