#pragma once

#include "history_scene.hpp"
#include "sim/workloads/http_client.hpp"

namespace starling::sim {

/// A healing cluster that is asked over HTTP.
struct IdempotencyScene : HistoryScene {
  explicit IdempotencyScene(std::size_t hosts = 3, std::size_t spare = 0)
      : HistoryScene(1, hosts, small_node(), {.keys = 1}, spare) {
    world.run_for(3s);
  }

  HttpResponse http(HostIndex host, const HttpRequest& request, std::optional<std::size_t> breaks_at = {}) {
    std::optional<HttpResponse> response;
    send_http(
        world.host(host), request, [&](const HttpResponse& given) { response = given; }, breaks_at);
    REQUIRE(world.run_until([&] { return response.has_value(); }, 30s));
    return *response;
  }

  /// Returns the key's only value, or else the status.
  Bytes value(const std::string& target) {
    const HttpResponse read = http(0, {"GET", target});
    return read.status == 200 ? read.body : std::to_string(read.status);
  }

  void restart_all() {
    for (HostIndex host = 0; host < world.hosts(); ++host) world.host(host).kill();
    world.start_all();
    REQUIRE(all_well(20s));
    world.run_for(3s);
  }
};

}  // namespace starling::sim
