#include "base/error.hpp"

#include "base/error_table.hpp"

namespace starling {

std::string_view name_of(ErrorCode code) { return meaning_of(code).name; }

std::unexpected<Error> fail(ErrorCode code, std::string message) {
  return std::unexpected(Error{code, std::move(message)});
}

}  // namespace starling
