#include "cli/backup/patience.hpp"

namespace starling::cli {

bool may_pass(const api::Error& error) {
  using Code = api::ErrorCode;
  switch (error.code) {
    case Code::not_ready:
    case Code::overloaded:
    case Code::unavailable:
    case Code::timed_out:
    case Code::in_doubt:
    case Code::disk_full:
    case Code::storage_failed:
    case Code::connection_lost: return true;
    default: return false;
  }
}

}  // namespace starling::cli
