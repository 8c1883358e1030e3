#pragma once

#include <cstddef>
#include <functional>
#include <optional>
#include <string>

#include "sim/world/host.hpp"

namespace starling::sim {

struct HttpRequest {
  std::string verb;
  std::string target;
  Bytes body{};
  std::string headers{};  ///< whole lines

  /// Returns the request with one more header.
  HttpRequest with(std::string_view name, std::string_view value) const;
};

struct HttpResponse {
  int status{};  ///< 0: the connection broke
  std::string head{};
  Bytes body{};

  /// Returns the value of a header; empty if it is absent.
  std::string header(std::string_view name) const;
};

/// Sends a request to the real HTTP session of a host, on a connection of its own, and calls `done` later. With
/// `breaks_at` the connection breaks just before the gateway gets the core's reply of that number, counted from 1.
void send_http(Host& host, const HttpRequest& request, std::function<void(const HttpResponse&)> done,
               std::optional<std::size_t> breaks_at = {});

}  // namespace starling::sim
