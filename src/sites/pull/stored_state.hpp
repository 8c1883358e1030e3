#pragma once

#include <utility>

#include "causal/codec.hpp"
#include "port/backup.hpp"

namespace starling::sites {

/// Decodes the state of a plain key or item that this node has read for itself.
inline Result<causal::Object> state_of(const port::BackupReply::Item& item) {
  causal::Object state;
  for (const Bytes& encoded : item.states) {
    auto part = causal::decode_filled_object(encoded);
    if (!part) return part;
    causal::join_into(state, *std::move(part));
  }
  return state;
}

}  // namespace starling::sites
