#pragma once

#include <cstddef>

/// Every connection and every file is a descriptor, and a process may have only so many.
namespace starling::runtime {

/// So many this one may have.
std::size_t descriptors_max();

/// So many of `all` clients may hold. The others are for peers, for the disk, and for clients that are turned away.
std::size_t descriptors_for_clients(std::size_t all);

/// So many the log's segments may hold: half of what clients leave, of which there are `clients_max` at most.
std::size_t descriptors_for_log(std::size_t all, std::size_t clients_max);

}  // namespace starling::runtime
