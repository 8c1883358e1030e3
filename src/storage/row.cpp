#include "storage/row.hpp"

#include <fmt/format.h>

#include <string>

#include "causal/codec.hpp"
#include "storage/seal.hpp"

namespace starling::storage {

namespace {

/// Bucket and key as a person would write them; what is not plain text as hex.
std::string readable(BytesView bytes) {
  std::string text;
  for (const char c : bytes) {
    if (c == '\0')
      text += '/';
    else if (c > ' ' && c <= '~')
      text += c;
    else
      text += fmt::format("\\x{:02x}", static_cast<unsigned char>(c));
  }
  return text;
}

Error damaged(BytesView key) {
  return {ErrorCode::unavailable,
          fmt::format("the row of key {} is damaged on this replica, until it is fetched again", readable(key))};
}

}  // namespace

Bytes encode_row(Token token, const causal::Object& stripped) {
  Bytes row;
  encode_row_into(row, token, stripped);
  return row;
}

void encode_row_into(Bytes& row, Token token, const causal::Object& stripped) {
  causal::encode_compact_into(row, stripped);
  seal(row, token.value);
}

Result<BytesView> open_row(Token token, BytesView key, BytesView row) {
  if (const auto object = unseal(row, token.value)) return *object;
  return std::unexpected(damaged(key));
}

Result<causal::Object> decode_row(Token token, BytesView key, BytesView row, const causal::Baselines* baselines) {
  auto object = causal::decode_stored_object(unseal(row, token.value).value_or(BytesView()), baselines);
  if (!object) object.error() = damaged(key);
  return object;
}

}  // namespace starling::storage
