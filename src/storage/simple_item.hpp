#pragma once

#include <optional>

#include "causal/version_vector.hpp"
#include "format/item_page.hpp"
#include "format/key.hpp"

/// An item is *simple* if a client sees exactly its stored bytes: its small row has one sibling, which is a value
/// without a deadline, compression or an envelope. The partition's version vector must also cover the row, so that it
/// is the item's whole context.
namespace starling::storage {

/// Returns views into the key and the row, if the row is intact and simple. `base` is the partition's version vector.
std::optional<format::ItemPage::Item> as_simple_item(const ring::ItemRange& range, const ring::Key& key, BytesView row,
                                                     const causal::VersionVector& base);

}  // namespace starling::storage
