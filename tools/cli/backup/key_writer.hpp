#pragma once

#include <chrono>
#include <condition_variable>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <mutex>
#include <random>
#include <string>
#include <unordered_set>
#include <vector>

#include "cli/backup/export.hpp"
#include "cli/backup/export_lines.hpp"
#include "interrupt.hpp"

namespace starling::cli {

/// Writes imported keys, many at once: each is read, and gets what it lacks. A value that is there already is not
/// written again, so the same import can be repeated. What may pass is tried again for as long as `patience` says.
class KeyWriter {
 public:
  /// Lines of the import.
  struct Lines {
    std::uint64_t count{};
    std::size_t first{};  ///< its number
  };
  struct Counts {
    Lines written;
    Lines unchanged;   ///< their keys had the same values already
    Lines skipped;     ///< their keys have others, and keep them
    Lines incomplete;  ///< of the skipped: their keys have some of their siblings, and nothing else
    Lines failed;
  };
  struct Failure {
    std::size_t line{};
    std::string key;
    api::Error error;
  };

  KeyWriter(const Session& session, api::Client& client, Existing existing, const tools::Interrupt& interrupt);
  KeyWriter(const KeyWriter&) = delete;
  KeyWriter& operator=(const KeyWriter&) = delete;
  ~KeyWriter();  ///< finishes

  /// Waits only until there is room, and until the same key is not being written.
  void write(std::size_t line, ExportedKey item);
  void finish();
  /// Tries again what has failed and is due. For when nothing is written for a while.
  void go_on() {
    wait_until([] { return true; });
  }

  Counts counts() const;
  /// Those since the last call.
  std::vector<Failure> take_failures();
  /// Ctrl-C; or the cluster is away: lines fail, and none has come to its end for as long as `patience` says. Then
  /// nothing is tried again.
  bool has_given_up() const;

 private:
  using Clock = std::chrono::steady_clock;
  struct Job;
  using OwnedJob = std::unique_ptr<Job>;

  // On the client's thread, but for the first.
  void read(OwnedJob job);
  void on_read(OwnedJob job, const api::Reading& there);
  void write_next(OwnedJob job);
  void on_failure(OwnedJob job, api::Error error);
  void end(OwnedJob job, Lines Counts::*as);

  bool gives_up() const;
  void count(Lines Counts::*as, std::size_t line);
  void release(const Job& job);
  /// Starts again what has failed, as long as it is not so.
  void wait_until(const std::function<bool()>& condition);
  OwnedJob take_due();

  const Session& session_;
  api::Client& client_;
  const Existing existing_;
  const tools::Interrupt& interrupt_;
  std::mt19937_64 chance_{std::random_device{}()};

  mutable std::mutex mutex_;  ///< of all that follows
  std::condition_variable changed_;
  std::unordered_set<std::string> keys_;  ///< under way
  std::size_t bytes_{};                   ///< of these
  std::vector<OwnedJob> again_;
  Counts counts_;
  std::vector<Failure> failures_;
  Clock::time_point last_end_;  ///< of a line, or the beginning of the first one after a rest
  bool away_{};                 ///< the cluster
};

}  // namespace starling::cli
