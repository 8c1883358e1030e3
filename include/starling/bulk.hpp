#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "starling/bindings.hpp"
#include "starling/result.hpp"
#include "starling/types.hpp"

namespace starling::api {

class Client;

namespace of_client {

class Collection;

/// Writes many keys, many at once, in bounded memory:
///
///     Client::BulkWriter bulk(client);
///     for (const auto& [key, value] : records) bulk.set(key, value);    // waits while too much is in flight
///     const auto report = bulk.finish();
///     for (const auto& [key, error] : report.failed) std::cerr << key << ": " << error.message << '\n';
///
/// A load can be repeated, as a whole or for the keys that failed: set() leaves one value. Several
/// threads may write at once. A BulkWriter must not outlive its client.
class BulkWriter {
 public:
  struct Progress {
    std::uint64_t done{};
    std::uint64_t failed{};    ///< nothing happened
    std::uint64_t in_doubt{};  ///< may have been written
    std::uint64_t under_way{};

    using Bindings = BoundMembers<&Progress::done, &Progress::failed, &Progress::in_doubt, &Progress::under_way>;
  };
  struct Unwritten {
    std::string key{};
    Error error{};

    using Bindings = BoundMembers<&Unwritten::key, &Unwritten::error>;
  };
  struct Report {
    std::uint64_t done{};
    std::vector<Unwritten> failed{};
    std::vector<Unwritten> in_doubt{};

    using Bindings = BoundMembers<&Report::done, &Report::failed, &Report::in_doubt>;
  };

  /// `options` apply to each write; the default timeout is 30 s. `bytes_max` bounds the keys and values in flight.
  explicit BulkWriter(Client& client, WriteOptions options = {}, std::size_t bytes_max = 16 * 1024 * 1024);
  /// Waits for the writes in flight.
  ~BulkWriter();
  BulkWriter(const BulkWriter&) = delete;
  BulkWriter& operator=(const BulkWriter&) = delete;

  /// Write like Client::set() and Client::put(). put() saves the read, for keys that cannot exist yet.
  void set(std::string_view key, std::string_view value);
  void put(std::string_view key, std::string_view value);
  /// The same for items. The report names them by their sort keys.
  void set(const Collection& collection, std::string_view key, std::string_view value);
  void put(const Collection& collection, std::string_view key, std::string_view value);
  /// Runs a write of several asynchronous calls within the same bounds: waits until `bytes` fit, then calls `start`.
  /// The write must call its Completion exactly once.
  using Completion = std::function<void(Result<void>)>;
  void run(std::string_view key, std::size_t bytes, const std::function<void(Completion)>& start);

  /// Returns the counts so far. Thread-safe.
  Progress progress() const;
  /// Waits until every write has ended. Later writes count toward the next report.
  Report finish();

 private:
  struct State;
  std::unique_ptr<State> state_;
};

}  // namespace of_client
}  // namespace starling::api
