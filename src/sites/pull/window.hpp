#pragma once

#include <cstdint>

#include "base/time.hpp"

namespace starling::sites {

/// Decides how many bytes of one link a node may have asked for and not yet stored.
///
/// The size is the measured rate times the sum of the lowest latency and a tolerated delay. It thus fills a long link,
/// and keeps the queue of a narrow link or a slow disk short. Unlike with flow::Window, transfers end in any order, and
/// their size is known only then.
class Window {
 public:
  static constexpr std::uint64_t size_min = 64 * 1024;
  static constexpr std::uint64_t size_max = 8 * 1024 * 1024;

  struct Transfer {
    std::uint64_t reserved{};
    std::uint64_t delivered_before{};
    Instant began;
  };

  std::uint64_t size() const { return size_; }
  bool has_space() const { return reserved_ < size_; }

  /// Reserves bytes until end(). A transfer that reserves none may wait for its data, so it never shrinks the window.
  Transfer begin(std::uint64_t reserved, Instant now);
  void end(const Transfer& transfer, std::uint64_t bytes, Instant now);
  void on_failure();

 private:
  /// Keeps a lasting queue from passing as the link's own latency.
  static constexpr Duration base_max = 1s;

  /// Takes a sample, and returns the lowest latency of the last minute or two.
  Duration update_base(Duration latency, Instant now);

  std::uint64_t size_ = 2 * size_min;
  std::uint64_t reserved_{};
  std::uint64_t delivered_{};
  Duration lowest_ = base_max;
  Duration lowest_before_ = base_max;
  Instant period_ends_;
};

}  // namespace starling::sites
