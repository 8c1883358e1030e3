#pragma once

#include "gateway/guard/guard.hpp"

/// Reports administrative operations to the audit log, and those that read or replace data in bulk.
namespace starling::gateway {

/// Also sets Call::subject.
void audit_request(const Guard& guard, Call& call, const Action& action);
void audit_result(const Guard& guard, const Call& call, const Outcome& outcome);

}  // namespace starling::gateway
