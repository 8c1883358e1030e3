#pragma once

#include <atomic>
#include <chrono>
#include <functional>
#include <mutex>
#include <optional>
#include <string>
#include <thread>
#include <vector>

#include "base/bytes.hpp"
#include "format/msgpack_packer.hpp"
#include "format/msgpack_reader.hpp"
#include "security/tls.hpp"

namespace starling::client {

/// A node as far as a client can tell: a real socket, canned answers. It greets as `id`, tells the
/// ring that it was given, and answers everything else as its script says.
class FakeNode {
 public:
  struct Reply {
    Bytes error_and_result;  ///< two packed values
    bool hang_up{};
  };
  /// Nothing: no answer at all.
  using Script = std::function<std::optional<Reply>(std::string_view method, wire::Reader params)>;

  FakeNode(std::string id, Script script);
  ~FakeNode();

  std::string address() const { return "127.0.0.1:" + std::to_string(port_); }
  void set_ring(Bytes packed_ring) { ring_ = std::move(packed_ring); }
  /// Of which it says it is. To be said before a client comes.
  void set_cluster(std::string id) { cluster_ = std::move(id); }
  /// Greets like a release before 0.4.0.
  void lack_expiry() { has_expiry_ = false; }
  void take_retry_age() { takes_retry_age_ = true; }
  void take_clock() { takes_clock_ = true; }
  /// Returns the client's last reading of its clock, or -1.
  std::int64_t clock_ms() const { return clock_ms_; }
  /// Accepts connections and answers nothing, not even greetings.
  void fall_silent() { silent_ = true; }
  /// Takes 64 KiB at a time, and rests so long before the next.
  void read_slowly(std::chrono::milliseconds rest) { rest_ = rest; }
  /// From now on new connections need TLS, and greetings and requests need `token`.
  void secure(const security::TlsContext& context, std::string token);
  int requests() const { return requests_; }
  int greetings() const { return greetings_; }

  static Reply result(const std::function<void(wire::Packer&)>& pack);
  static Reply error(const std::string& name, const std::string& message);
  static Reply hang_up() { return {.error_and_result = {}, .hang_up = true}; }

 private:
  void accept_all();
  void serve(int socket);
  /// Appends the answer to `out`. Returns false to hang up.
  bool answer(BytesView request, std::string& token, Bytes& out);

  std::string id_;
  std::string cluster_;
  Script script_;
  Bytes ring_;
  std::atomic<std::chrono::milliseconds> rest_{};
  std::atomic<bool> silent_{}, has_expiry_{true}, takes_retry_age_{}, takes_clock_{};
  std::atomic<std::int64_t> clock_ms_{-1};
  std::atomic<int> requests_{}, greetings_{};
  int listener_{-1};
  std::uint16_t port_{};
  std::mutex mutex_;
  std::optional<security::TlsContext> tls_;  ///< under the mutex
  std::string token_;                        ///< under the mutex
  std::vector<int> sockets_;                 ///< under the mutex
  std::vector<std::thread> threads_;
  std::thread acceptor_;
};

/// The cluster.ring of a cluster whose every partition has these nodes, in this order. A node's zone is its id.
Bytes ring_of(const std::vector<std::pair<std::string, std::string>>& ids_and_addresses,
              std::string_view id_with_slow_disk = {});

}  // namespace starling::client
