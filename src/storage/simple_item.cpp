#include "storage/simple_item.hpp"

#include "causal/codec.hpp"
#include "causal/compressed.hpp"
#include "causal/visibility.hpp"
#include "format/envelope.hpp"
#include "storage/known_rows.hpp"
#include "storage/outline.hpp"
#include "storage/seal.hpp"

namespace starling::storage {

namespace {

bool covers_encoded(const causal::VersionVector& base, BytesView encoded) {
  constexpr std::size_t empty_vector_bytes = 2;
  if (encoded.size() == empty_vector_bytes) return true;
  const auto vector = causal::decode_version_vector(encoded);
  return vector && base.covers(*vector);
}

}  // namespace

std::optional<format::ItemPage::Item> as_simple_item(const ring::ItemRange& range, const ring::Key& key, BytesView row,
                                                     const causal::VersionVector& base) {
  if (key.kind != ring::KeyKind::item || row.size() > small_row_bytes) return std::nullopt;
  const auto object = unseal(row, key.token.value);
  if (!object) return std::nullopt;
  ByteReader in(*object);
  if (causal::skip_to_siblings(in) != 1) return std::nullopt;
  // An object begins with the encoding of its context, and the count that follows took one byte.
  const BytesView context = object->substr(0, object->size() - in.rest().size() - 1);
  BytesView value;
  const causal::Sibling only = causal::read_sibling(in, value);
  const bool is_shown_as_stored = causal::is_value(only) && only.expires == 0 && !causal::is_compressed(only) &&
                                  !value.starts_with(format::envelope_magic);
  if (!in.finished() || !is_shown_as_stored || !base.covers(only.dot) || !covers_encoded(base, context))
    return std::nullopt;
  return format::ItemPage::Item{key.token,
                                scan_digest(share_of(key.token, only.dot, false)),
                                BytesView(key.bytes).substr(range.collection.size()),
                                *object,
                                value,
                                only.request};
}

}  // namespace starling::storage
