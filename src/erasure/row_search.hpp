#pragma once

#include <deque>
#include <optional>
#include <vector>

#include "erasure/remnant.hpp"
#include "erasure/step.hpp"

namespace starling::erasure {

/// Finds the remnants in this node's rows, and then reads those rows again and again until the remnants are gone. It
/// starts the writes that some of them need. The expiry sweep and the reaper remove the others.
class RowSearch {
 public:
  /// Values count as expired up to `until_ms`.
  RowSearch(std::uint64_t until_ms, const Step& step);

  void on_timer(port::Ticket ticket, const Step& step);
  void on_stored(port::Ticket ticket, const Result<storage::Answer>& answer, const Step& step);

  bool is_scanning() const { return !scans_.empty(); }
  bool is_done() const { return !is_scanning() && count() == 0; }
  std::size_t count() const { return remnants_.size(); }
  /// Returns the kind of one of the remnants, `name` only if the last round has met no other.
  Remnant::Kind kind() const { return kind_; }
  /// Returns when the scan last advanced, or a remnant went.
  Instant progressed() const { return progressed_; }

 private:
  void read_next(const Step& step);
  void on_scanned(const storage::FindRemnantsAnswer& page, const Step& step);
  void on_reread(const storage::FindRemnantsAnswer& page, const Step& step);
  void remove(const Remnant& remnant, const ring::Key& key, const Step& step) const;
  Duration end_round(const Step& step);

  std::uint64_t until_ms_;
  std::deque<storage::FindRemnants> scans_;
  std::deque<Remnant> remnants_;  ///< each round takes them from the front, and appends those that remain
  std::size_t round_left_{};
  std::size_t reading_{};  ///< so many at the front
  Remnant::Kind kind_ = Remnant::Kind::name;
  Remnant::Kind round_kind_ = Remnant::Kind::name;
  port::Ticket awaited_;
  Instant read_began_;
  Instant progressed_;
};

}  // namespace starling::erasure
