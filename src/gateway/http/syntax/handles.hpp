#pragma once

#include <string>

#include "gateway/operation/signature.hpp"

namespace starling::gateway::http {

/// Returns the path at which a large value is read, or an upload is continued.
std::string path_of(const format::large::Manifest& value, const large::Signer& signer = {},
                    std::string_view root = "/v1");
std::string path_of(const large::UploadToken& upload, std::string_view root = "/v1");
/// Decodes the last segment of such a path. Returns no bytes if it is invalid.
Bytes handle_in_path(std::string text);

}  // namespace starling::gateway::http
