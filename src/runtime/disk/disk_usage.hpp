#pragma once

#include <filesystem>
#include <future>
#include <optional>
#include <vector>

#include "base/time.hpp"
#include "port/metric.hpp"

namespace starling::runtime {

/// What the data directory takes and leaves of its disk. A thread beside the loop looks now and then, since a disk may
/// let it wait.
class DataRoom {
 public:
  /// The first look is done here.
  DataRoom(std::filesystem::path directory, Instant now);

  /// To be called now and then.
  void tick(Instant now);
  /// As of the last look, a few seconds ago.
  void append_to(std::vector<port::Metric>& metrics) const;

 private:
  struct Figures {
    double taken{};
    std::optional<double> left;
  };
  static Figures look(const std::filesystem::path& directory);

  std::filesystem::path directory_;
  Figures figures_;
  Instant next_;
  std::future<Figures> looking_;
};

}  // namespace starling::runtime
