#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>

#include "health/observe/event_log.hpp"
#include "health/observe/roster.hpp"

namespace starling::health {

/// Records events: every member those of the ring and of gossip, and each member its own troubles. The role `monitor`
/// reads them, so they name no keys, collections or users.
class EventWatch {
 public:
  /// `wall` is this machine's clock, which dates the events while the cluster's time is unknown.
  EventWatch(const Roster& roster, EventLog& log, const WallTime& wall, Instant started)
      : roster_(roster), log_(log), wall_(wall), started_(started) {}

  /// Records what has changed since the last call. Call it at least once a second.
  void poll(const wire::Usage& usage, bool is_recovering, const port::View& view);
  /// Records how the ring that was just adopted differs from the one before.
  void on_ring(const ring::Ring& before, const port::View& view);
  void on_backup_finished(const port::View& view);

 private:
  struct Sighting {
    Generation generation;
    bool is_up{};
    std::uint64_t outage{};  ///< the id of the event by which it went down, if this node has recorded one
  };

  void read_clock(const port::View& view);
  void watch_member(const wire::MemberUpdate& member, bool is_news);
  void watch_majority(const port::View& view);
  void record(std::uint64_t id, std::string text);
  /// Records an event that no other member observes.
  void record_own(const std::string& text);

  const Roster& roster_;
  EventLog& log_;
  const WallTime& wall_;
  Instant started_;
  std::uint64_t time_ms_{};  ///< of the next event; 0 while no clock has been read
  std::map<NodeId, Sighting> members_;
  bool is_in_minority_{};
  bool is_disk_full_{};
  bool is_recovering_{};
  std::optional<Instant> overloaded_;  ///< most recently
};

}  // namespace starling::health
