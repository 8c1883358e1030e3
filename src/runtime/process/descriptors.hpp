#pragma once

#include <cstddef>

/// Divides the process's file descriptors among their users.
namespace starling::runtime {

/// The most client connections of a node, if it has the descriptors for them.
inline constexpr std::size_t client_connections_max = 20'000;

/// Returns the descriptor limit.
std::size_t descriptors_max();

/// Returns the clients' share. The rest is for peers, storage and rejecting excess clients.
std::size_t descriptors_for_clients(std::size_t all);

/// Returns the log segments' share: half of what up to `clients_max` clients leave.
std::size_t descriptors_for_log(std::size_t all, std::size_t clients_max);

}  // namespace starling::runtime
