#include "storage/row.hpp"

#include <fmt/format.h>

#include "causal/codec.hpp"
#include "storage/seal.hpp"

namespace starling::storage {

namespace {

/// Names the token and not the key, because logs are not erased.
Error damaged(Token token) {
  return {ErrorCode::unavailable,
          fmt::format("the row with token {:016x} is damaged on this replica, until it is fetched again", token.value)};
}

}  // namespace

Bytes encode_row(Token token, const causal::Object& stripped) {
  Bytes row;
  append_row(row, token, stripped);
  return row;
}

void append_row(Bytes& to, Token token, const causal::Object& stripped) {
  const std::size_t from = to.size();
  causal::append_compact(to, stripped);
  seal(to, token.value, from);
}

Result<BytesView> open_row(Token token, BytesView row) {
  if (const auto object = unseal(row, token.value)) return *object;
  return std::unexpected(damaged(token));
}

Result<causal::Object> decode_row(Token token, BytesView row, const causal::Baselines* baselines) {
  auto object = causal::decode_stored_object(unseal(row, token.value).value_or(BytesView()), baselines);
  if (!object) object.error() = damaged(token);
  return object;
}

}  // namespace starling::storage
