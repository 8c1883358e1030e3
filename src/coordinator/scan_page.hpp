#pragma once

#include <set>
#include <span>
#include <vector>

#include "base/error.hpp"
#include "coordinator/scan_cursor.hpp"
#include "storage/commands.hpp"
#include "wire/messages.hpp"

namespace starling::coordinator {

/// The order of a scan's rows: by token, or as in a range of items.
struct RowOrder {
  const ring::ItemRange* items{};

  bool operator()(const ring::Key& a, const ring::Key& b) const {
    if (items == nullptr) return a < b;
    return items->reverse ? b.bytes < a.bytes : a.bytes < b.bytes;
  }
};

/// A page that a peer has sent, decoded.
Result<storage::ScanAnswer> decode_page(const wire::ScanReply& reply, const causal::Baselines* baselines = nullptr);

/// Whether a page can be the answer to a scan from `from` on: rows of that partition in strictly
/// ascending order behind the cursor, none beyond what it speaks for, and some way forward.
Result<void> check_page(const storage::ScanAnswer& page, const ScanCursor& from, const ring::Ring& ring,
                        RowOrder before = {});

/// Returns the digests with which other replicas confirm the page (storage::Scan::known).
std::vector<std::uint64_t> digests_of(const storage::ScanAnswer& page);

/// Completes a replica's page with the rows of `first` that it has confirmed, as if it had sent them. Fails with
/// `malformed` for positions that are out of order or not in `first`.
Result<void> add_confirmed(storage::ScanAnswer& page, std::span<const storage::ScannedRow> first, RowOrder before = {});
/// Joins a page into `first` without copying rows, if it confirms all of them and has no others. Returns whether it
/// did.
bool absorb_confirmation(storage::ScanAnswer& first, const storage::ScanAnswer& page);

/// One page from those of several replicas: as far as all of them speak, the states of each key
/// joined. Rows beyond the least `complete_to` are left for the next page, since a replica that
/// has not looked there may know more of them. A replica without a row for a key adds what it has seen.
storage::ScanAnswer join_pages(std::vector<storage::ScanAnswer> pages, RowOrder before = {});

/// Returns the page's state of a key, which is its `absent` if it has no such row.
const causal::Object& state_in(const storage::ScanAnswer& page, const ring::Key& key, RowOrder before);

/// Returns the plain keys and items whose values are not the same in all pages, as far as all of them speak.
std::set<ring::Key> differing_keys(const std::vector<storage::ScanAnswer>& pages, RowOrder before);
/// Returns the ascending dots of these keys' values that only some of the pages have.
std::vector<causal::Dot> unshared_values(const std::vector<storage::ScanAnswer>& pages, const std::set<ring::Key>& keys,
                                         RowOrder before);

}  // namespace starling::coordinator
