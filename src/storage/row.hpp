#pragma once

#include "base/bytes.hpp"
#include "base/error.hpp"
#include "causal/codec.hpp"
#include "format/key.hpp"

namespace starling::storage {

/// How an object stands on the disk: its compact encoding, sealed with its key's token.
Bytes encode_row(Token token, const causal::Object& stripped);
void append_row(Bytes& to, Token token, const causal::Object& stripped);

/// That encoding, a view into `row`. `unavailable`, naming the key, for a row that is damaged: of all rows only this
/// one is lost.
Result<BytesView> open_row(Token token, BytesView row);

/// As causal::decode_stored_object() has it; `unavailable` likewise.
Result<causal::Object> decode_row(Token token, BytesView row,
                                  const causal::Baselines* baselines = nullptr);

}  // namespace starling::storage
