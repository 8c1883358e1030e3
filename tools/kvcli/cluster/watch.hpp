#pragma once

#include <chrono>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "common/interrupt.hpp"
#include "kvcli/output/progress.hpp"
#include "kvcli/session/session.hpp"
#include "starling/client.hpp"

namespace starling::cli {

/// How long a command waits for a change to begin on a settled ring. Members first delete the partitions that they have
/// handed over, which is slow under load.
inline constexpr std::chrono::minutes cleanup_patience{10};

/// Follows a change of the ring, with a progress bar, until it is settled on all members and no further change
/// follows. It asks another member where the one that was asked ends (it may be the one that leaves).
class Watch {
 public:
  /// `leaving`: nodes that end by themselves when they have handed over everything, which is waited for too.
  Watch(const Session& session, api::Client& client, std::vector<std::string> leaving = {})
      : session_(session), first_(client), leaving_(std::move(leaving)) {}

  /// The status in which the ring is settled; none: Ctrl-C came before.
  api::Result<std::optional<api::Status>> run();

 private:
  using Clock = std::chrono::steady_clock;

  api::Client& asked() { return another_ ? *another_ : first_; }
  api::Result<api::Status> ask();
  void remember_others(const api::Status& status);
  bool is_over(const api::Status& status);
  bool others_agree(const api::Status& status) const;
  bool has_yet_to_end(const api::Member& member, const api::Status& status) const;
  void show(const api::Status& status);
  void tell_what_stalls(const api::Status& status);
  std::uint64_t rate(std::uint64_t bytes);

  const Session& session_;
  api::Client& first_;
  std::optional<api::Client> another_;  ///< asked in place of the first
  std::vector<std::string> leaving_;
  std::vector<std::string> others_;     ///< where members answer clients, the one that is asked aside
  std::string cluster_;                 ///< their id
  tools::Interrupt interrupt_;
  Progress progress_{"partitions"};
  Clock::time_point answered_ = Clock::now();
  Clock::time_point settled_since_ = Clock::now();
  std::uint64_t settled_epoch_{};

  /// How much had arrived at a moment: what the rate is made of.
  struct Sample {
    Clock::time_point at;
    std::uint64_t bytes{};
  };
  std::vector<Sample> samples_;
  /// To see if anything happens.
  struct Reached {
    std::uint64_t epoch{};
    std::uint64_t partitions{};
    std::uint64_t bytes{};
    friend bool operator==(const Reached&, const Reached&) = default;
  };
  Reached reached_;
  Clock::time_point moved_ = Clock::now();
};

}  // namespace starling::cli
