#pragma once

#include <utility>

#include "causal/codec.hpp"
#include "port/backup.hpp"

namespace starling::port {

/// Decodes the arguments of `backup.close`.
inline Result<CloseHistoryRequest> close_request(PartitionId partition, BytesView clock, BytesView required,
                                                 bool is_final) {
  auto vector = causal::decode_version_vector(clock);
  auto dots = causal::decode_seen(required);
  if (!vector || !dots) return fail(ErrorCode::invalid, "the clock or the required writes are malformed");
  return CloseHistoryRequest{partition, *std::move(vector), *std::move(dots), is_final};
}

}  // namespace starling::port
