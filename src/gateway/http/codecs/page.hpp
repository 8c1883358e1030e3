#pragma once

#include "gateway/http/syntax/message.hpp"

namespace starling::gateway::http {

/// Returns the status page, whose sources are in http/page/.
Response page_response();

}  // namespace starling::gateway::http
