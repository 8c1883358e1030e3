#include <doctest/doctest.h>

#include "storage/log/entry.hpp"
#include "storage/outline.hpp"
#include "storage/row.hpp"

namespace starling::storage::log {
namespace {

TEST_CASE("a row that is encoded into its entry has the bytes of one that is copied there") {
  const ring::Key key = *ring::Key::make("bucket", "key");
  // Around this size the ordinal grows by the checksum of the outline.
  for (std::size_t size = small_row_bytes - 50; size < small_row_bytes + 5; ++size) {
    const causal::Object object = causal::put({}, {}, {.dot = {ActorId{1}, 1}, .value = Bytes(size, 'v')});
    const Bytes row = encode_row(key.token, object);
    Entry entry{.table = rows_table, .id = {key.token, 1}, .key = key.bytes, .row = {}};
    Bytes encoded = "before", copied = "before";
    CHECK(encoded.substr(append_entry(encoded, entry, &object), key.bytes.size()) == key.bytes);
    entry.row = row;
    append_entry(copied, entry);
    CHECK(encoded == copied);

    BytesView rest = BytesView(encoded).substr(6);
    const Entry read = take_entry(rest).value();
    CHECK(rest.empty());
    CHECK(read.row == row);
    CHECK(read.id.ordinal == 1);
    CHECK((read.outline_checksum != 0) == (row.size() > small_row_bytes));
  }
}

}  // namespace
}  // namespace starling::storage::log
