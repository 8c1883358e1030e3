#include "cli/cluster/peer_names.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <future>
#include <memory>

#include "base/address.hpp"
#include "base/host_port.hpp"
#include "names/look_ups.hpp"

namespace starling::cli {

api::Result<std::string> numeric_peer(const std::string& words, std::chrono::milliseconds timeout) {
  const auto named = parse_host_port(words);
  if (parse_address(words) || !named || !is_host_name(named->host)) return words;
  std::promise<void> promise;
  auto answered = promise.get_future();
  names::LookUps look_ups([&promise] { promise.set_value(); });
  look_ups.ask(named->host);
  const auto refuse = [&](const std::string& why) {
    return std::unexpected(api::Error{
        api::ErrorCode::invalid, {}, fmt::format("the name {} cannot be looked up: {}", named->host, why), {}});
  };
  if (answered.wait_for(timeout) != std::future_status::ready) return refuse("no name server answers");
  const names::Answer answer = look_ups.take().front();
  if (answer.numeric.empty()) return refuse(answer.why);
  // Nodes that have both kinds of address announce that of IPv4.
  const auto ipv4 =
      std::ranges::find_if(answer.numeric, [](const std::string& host) { return host.find(':') == std::string::npos; });
  if (ipv4 != answer.numeric.end()) return fmt::format("{}:{}", *ipv4, named->port);
  return fmt::format("[{}]:{}", answer.numeric.front(), named->port);
}

api::Result<std::vector<std::string>> numeric_peers(const std::vector<std::string>& words,
                                                    std::chrono::milliseconds timeout) {
  std::vector<std::string> numeric;
  for (const std::string& one : words) {
    auto address = numeric_peer(one, timeout);
    if (!address) return std::unexpected(std::move(address).error());
    numeric.push_back(*std::move(address));
  }
  return numeric;
}

}  // namespace starling::cli
