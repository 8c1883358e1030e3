#pragma once

#include "format/msgpack_packer.hpp"
#include "gateway/operation/operation.hpp"

/// The results about uploads.
namespace starling::gateway {

/// Signs the tokens with the call's secret.
void pack_progress(wire::Packer& packer, const Call& call, const Progress& progress);
void pack_uploads(wire::Packer& packer, const UploadList& list);

}  // namespace starling::gateway
