#pragma once

#include "causal/object.hpp"
#include "format/key.hpp"
#include "format/register_head.hpp"

namespace starling::storage {

/// Returns whether the sibling is a proposal for an atomic key, made in a partition version before `epoch`.
inline bool is_proposal_before(Epoch epoch, const ring::Key& key, const causal::Sibling& sibling) {
  return !sibling.tombstone && ring::is_register(ring::classify(key.bytes)) &&
         format::register_epoch(sibling.value) < epoch;
}

}  // namespace starling::storage
