#pragma once

#include <utility>

#include "base/bytes.hpp"
#include "base/error.hpp"

namespace starling::sites {

/// An error that one key may have caused. Its name is clients' data, so it travels beside the message.
struct Problem : Error {
  Problem() = default;
  Problem(Error error, Bytes cause = {}) : Error(std::move(error)), key(std::move(cause)) {}  // NOLINT(*-explicit-*)

  Bytes key;  ///< ring::Key::bytes
};

}  // namespace starling::sites
