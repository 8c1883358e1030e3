#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "sim/check/violation.hpp"
#include "sim/world/connection.hpp"
#include "sim/world/world.hpp"

namespace starling::sim {

/// Clients of the operations that take several steps: batches, uploads, downloads and the chunk sweep, with tiny
/// chunks. They check the rule "whole values": every visible large value is readable whole, and is what a client wrote.
///
/// They work in rounds of concurrent operations. The sweep assumes that no commit or download outlasts its grace
/// period, so its clock jumps by that period only between rounds, and only while no write in doubt may be under way.
class FileClients {
 public:
  static constexpr BytesView bucket = "files";

  struct Counts {
    std::size_t downloads{};  ///< of large values, read whole
    std::size_t swept{};      ///< uploads whose chunks were deleted
  };

  FileClients(World& world, std::uint64_t seed, Verdict& verdict)
      : world_(world), random_(~seed * 11), verdict_(verdict) {}

  /// Returns whether nothing can have held a request back since then.
  std::function<bool(Instant)> was_prompt = [](Instant) { return false; };
  /// Some rounds have an urgent sweep instead of downloads, which it may break. The next round reads what it has left.
  bool sweeps_urgently = false;

  /// Also accepts the values of these clients at a linked site. A link copies chunks at any time, so the sweep's clock
  /// then jumps only in verify().
  void share_with(const FileClients& other) {
    written_ = other.written_;
    is_linked_ = true;
  }
  /// Reduces the chunk size of all hosts, and works until then.
  void start(Instant until);
  /// Runs the world until the last operation has ended.
  void drain();
  /// Sweeps the healed cluster and reads every value.
  void verify();
  const Counts& counts() const { return counts_; }

  // For other writers and readers of these keys.
  static ring::Key any_key(Random& random);
  WallTime sweep_clock() const { return sweep_clock_; }
  /// Keeps the sweep's clock from jumping until the matching release.
  void hold_clock() { ++clock_holds_; }
  void release_clock() { --clock_holds_; }
  /// Keeps it from jumping while a write that has just failed may still arrive.
  void on_write_in_doubt() { last_doubt_ = world_.now(); }
  /// Reports a visible value of this key, and of this size if known, that cannot be read.
  void report_unreadable(const ring::Key& key, std::optional<std::size_t> bytes, const std::string& why);

 private:
  using Next = std::function<void(Results&)>;

  void next_round();
  void act();
  void submit(std::string_view method, gateway::Action action, Next next = {}, std::optional<Bytes> body = {});
  void upload(const ring::Key& key);
  void resume(const gateway::large::UploadToken& token, const Bytes& value);
  void write_batch();
  void read_all();
  void check(const ring::Key& key, const Bytes& stored);
  void sweep();
  Bytes new_value(const ring::Key& key, std::size_t bytes_max);

  World& world_;
  Random random_;
  std::optional<Instant> until_;
  WallTime sweep_clock_;
  using Written = std::map<std::pair<ring::Key, Bytes>, Instant>;  ///< when each write began
  std::shared_ptr<Written> written_ = std::make_shared<Written>();
  bool is_linked_ = false;
  std::size_t running_ = 0;
  bool is_urgent_round_ = false;
  std::size_t clock_holds_ = 0;
  std::optional<Instant> last_doubt_;
  std::string last_failure_;
  Verdict& verdict_;
  Counts counts_;
};

}  // namespace starling::sim
