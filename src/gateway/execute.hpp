#pragma once

#include <optional>

#include "gateway/task.hpp"

namespace starling::gateway {

/// Moves an operation into its core request, if it needs exactly one. Otherwise leaves it unchanged.
std::optional<port::ClientRequest> single_request(const Gateway& gateway, Operation& operation);

/// Starts an operation that has no single request.
void execute(Task& task, Operation&& operation);

}  // namespace starling::gateway
