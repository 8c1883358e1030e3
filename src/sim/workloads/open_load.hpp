#pragma once

#include <deque>
#include <functional>
#include <map>
#include <optional>
#include <vector>

#include "gateway/operation/operation.hpp"
#include "sim/world/world.hpp"

namespace starling::sim {

/// Sends requests at a given rate, however slowly they are answered, with the options that the libraries send. Nothing
/// is retried.
class OpenLoad {
 public:
  struct Request {
    ring::Key key;
    Instant began;
    std::optional<Instant> ended{};
    std::optional<Error> error{};

    bool is_done() const { return ended && !error; }
  };

  /// What one request reads or writes. All but the first three pass the gateway.
  enum class Shape : std::uint8_t {
    key,
    overwrite,
    lease,  ///< takes an atomic key with a TTL, and renews it
    batch,
    collection,  ///< queries a page, or writes an item
    scan,        ///< a page of the bucket, or writes a key
    redis,       ///< a pipeline of four reads, or one write
    http,
    shapes,
  };

  struct Config {
    std::vector<HostIndex> hosts;  ///< are asked in turn
    std::size_t value_bytes{};
    Duration timeout{};
    Shape shape{};
    bool atomic{};   ///< of Shape::key
    bool reads{};    ///< the keys are only read
    bool mixed{};    ///< of Shape::key: each kind of read and write is sent in turn
    bool watches{};  ///< of Shape::collection: the page is that of a new watch
    std::size_t batch_keys = 8;
    std::size_t keys = SIZE_MAX;         ///< are used in turn
    std::size_t connections = SIZE_MAX;  ///< nothing is sent while so many requests wait
    Bytes bucket{};                      ///< of the shapes without the gateway, as is the next
    std::uint64_t user{};
  };

  OpenLoad(World& world, Config config) : world_(world), config_(std::move(config)), random_(world.random().fork()) {}

  /// Runs the world for so long.
  void offer(std::uint64_t per_second, Duration length);
  /// Sends requests for so long, while something else runs the world.
  void offer_meanwhile(std::uint64_t per_second, Duration length);
  /// Runs the world until all requests are answered, or their time is long over.
  void drain();
  /// Reads the request's key, at all replicas if it is a plain one. Returns nothing if that fails.
  std::optional<bool> exists(const Request& request);

  const std::deque<Request>& requests() const { return requests_; }
  Config& config() { return config_; }

 private:
  using Done = std::function<void(std::optional<Error>)>;
  struct Session {
    std::uint64_t id{};
    std::uint64_t sequence{};
  };

  Duration draw_gap(std::uint64_t per_second);
  Bytes draw_value();
  ring::Key key_of(std::size_t number) const;
  port::ClientRequest read_of(const ring::Key& key, QuorumLevel r) const;
  port::ClientRequest core_request(const ring::Key& key);
  gateway::Operation gateway_operation(const ring::Key& key);
  void begin();
  void ask_core(Host& host, const ring::Key& key, Done done);
  void ask_redis(Host& host, Done done);
  void ask_http(Host& host, const ring::Key& key, Done done);

  World& world_;
  Config config_;
  Random random_;
  std::deque<Request> requests_;
  std::size_t waiting_{};
  std::vector<Session> idle_sessions_;
  std::map<Bytes, std::uint64_t> lease_versions_;
};

}  // namespace starling::sim
