#pragma once

#include <cstdint>
#include <deque>
#include <functional>
#include <string>

#include "sim/check/clocks.hpp"
#include "sim/check/violation.hpp"
#include "sim/workloads/http_client.hpp"
#include "sim/world/world.hpp"

namespace starling::sim {

/// Clients that speak HTTP, and repeat a write at any node with its idempotency key and no age. Their connections break
/// between any two steps of the gateway. The rule "idempotency" has two parts:
///
/// - Each add to a counter has a digit of its own. That digit is 1 if the add was acknowledged, and never more.
/// - A write of a key or item that was seen and then replaced stays replaced, however often it is repeated.
class FetchClients {
 public:
  static constexpr BytesView bucket = "fetch";

  FetchClients(World& world, std::uint64_t seed, Verdict& verdict)
      : world_(world), random_(~seed * 109), verdict_(verdict) {}

  void start(Instant until);
  /// Repeats every write once more in the healed cluster, and judges what the keys then hold.
  void verify(const Clocks& clocks);

 private:
  using Answered = std::function<void(const HttpResponse&)>;

  struct Write {
    HttpRequest request;
    Instant began{};
    bool acknowledged{};
  };
  struct Counter {
    std::string target;
    std::deque<Write> adds{};
  };
  struct Replacement {
    std::string target;
    Write first{};
    Write second{};  ///< has the context of a read that showed the first
  };

  void add_to(Counter& counter);
  void write_and_replace(Replacement& key);
  void replace(Replacement& key, const std::string& context);
  HttpRequest with_new_key(HttpRequest request);

  /// Sends one attempt to any node. After a timeout `then` gets status 0, and the attempt runs on.
  void attempt(const HttpRequest& request, const Answered& then);
  /// Repeats the request until its answer is final, or the attempts are used up.
  void fetch(const HttpRequest& request, int attempts, const Answered& then);
  void send(Write& write);
  Duration time_before(Instant until);

  void check(const Counter& counter, const HttpResponse& read, const Clocks& clocks);
  void check(const Replacement& key, const HttpResponse& read, const Clocks& clocks);
  /// Only a fault that lasted beyond the beginning of the write can excuse it.
  void judge(const Write& write, bool holds, const std::string& fault, const Clocks& clocks);

  World& world_;
  Random random_;
  Verdict& verdict_;
  Instant until_;
  std::deque<Counter> counters_;
  std::deque<Replacement> replacements_;
  std::size_t fetching_{};
};

}  // namespace starling::sim
