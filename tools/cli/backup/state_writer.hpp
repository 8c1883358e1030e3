#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <mutex>
#include <optional>

#include "client/window.hpp"
#include "starling/backup.hpp"

namespace starling::cli {

/// Gives keys of a backup back to a cluster, many at once.
class StateWriter {
 public:
  StateWriter(api::Backup& backup, api::WriteOptions options);
  StateWriter(const StateWriter&) = delete;
  StateWriter& operator=(const StateWriter&) = delete;
  ~StateWriter() { finish(); }

  enum class Manner : std::uint8_t {
    join,    ///< what was written or deleted since stays so
    rewind,  ///< its values are there again, in place of later ones
    add,     ///< they are there again, beside later ones
  };
  /// Waits only until there is room.
  void write(api::StoredKey key, Manner manner);
  void finish() { window_.wait_until_empty(); }

  /// The first one, if any write has failed.
  std::optional<api::Error> error() const;

 private:
  struct Job {
    api::StoredKey key;
    Manner manner;
    std::size_t bytes;
    std::uint32_t done{};  ///< states, or values
  };
  void go_on(std::shared_ptr<Job> job);
  void fail(const api::Error& error);

  api::Backup& backup_;
  api::WriteOptions options_;
  client::Window window_;
  mutable std::mutex mutex_;
  std::optional<api::Error> error_;  ///< under the mutex
};

}  // namespace starling::cli
