#pragma once

#include <chrono>
#include <string>
#include <vector>

#include "starling/client.hpp"

namespace starling::cli {

/// "db-2.example:4702" as nodes know each other: "10.0.0.2:4702". What is no HOST:PORT with a host name comes back as
/// it is: the name of a node, an id, an IP address.
api::Result<std::string> numeric_peer(const std::string& words, std::chrono::milliseconds timeout);
api::Result<std::vector<std::string>> numeric_peers(const std::vector<std::string>& words,
                                                    std::chrono::milliseconds timeout);

}  // namespace starling::cli
