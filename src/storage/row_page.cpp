#include "storage/row_page.hpp"

#include <optional>
#include <utility>

#include "storage/outline.hpp"
#include "storage/row.hpp"

namespace starling::storage {

namespace {

/// After so many rows that `needs` has declined, one is read, and the page ends with its key.
constexpr std::size_t declined_max = 100'000;
/// With so much, a page ends at a row that is still being read. With less, it is deferred.
constexpr std::size_t short_page_rows_min = 64;
constexpr std::size_t short_page_bytes_min = 512 * 1024;

}  // namespace

Result<Result<ring::Key>> RowPage::read(Engine& engine, const causal::Baselines* baselines,
                                        const Visitor& visit) const {
  return read_rows(engine, [&](const ring::Key& key, BytesView row) -> Result<Verdict> {
    std::optional<Bytes> outline;
    if (names_only && open_row(key.token, row)) outline = outline_of(key.token, key.bytes, row);
    if (outline) row = *outline;
    auto object = decode_row(key.token, row, baselines);
    if (!object) return std::unexpected(std::move(object.error()));
    return visit(key, *object, row.size());
  });
}

Result<Result<ring::Key>> RowPage::read_rows(Engine& engine, const RowVisitor& visit) const {
  const ring::Key start = after.bytes.empty() ? ring::Key{.bytes = {}, .token = first} : after;
  const ring::KeyKind item_kind = ring::classify(items != nullptr ? BytesView(items->collection) : BytesView());
  ring::Key keys[2] = {start, {}};  // used in turns, so that no row allocates
  ring::Key* looked_at = &keys[0];
  ring::Key* key = &keys[1];
  std::size_t visited = 0;
  std::size_t visited_bytes = 0;
  std::size_t taken = 0;
  std::size_t taken_bytes = 0;
  bool too_large = false;
  bool ended_early = false;
  std::optional<Error> broken;
  std::size_t declined = 0;
  Token last_declined = items != nullptr ? Token{UINT64_MAX} : last;
  const auto ends = [&] {
    ended_early = true;
    return Engine::Visit::stop;
  };
  const auto is_full = [&] {
    return too_large || taken == rows_max || visited == visits_max || visited_bytes >= visited_bytes_max ||
           (visited > 0 && looked_at->token > last_declined);
  };
  const auto fits = [&](std::size_t row_bytes) {
    too_large = !names_only && taken > 0 && taken_bytes + row_bytes > bytes_max;
    return !is_full();
  };
  RowFilter filter{.prefix = prefix, .names_only = names_only, .rows_expected = rows_max, .skips = skips};
  filter.fits = std::cref(fits);
  const auto declines = [&](Token token) {
    if (token > last_declined) return false;
    if (++declined == declined_max) last_declined = token;
    return true;
  };
  filter.may_skip_item = std::cref(declines);
  if (items != nullptr)
    filter.needs = needs;
  else if (needs)
    filter.needs = [&](Token token, const RowSummary& summary) {
      return token > last_declined || needs(token, summary) || !declines(token);
    };
  const auto each = [&](Token token, BytesView bytes, BytesView row) {
    if (is_full()) return ends();
    visited_bytes += row.size();
    if (key->bytes.size() != bytes.size()) key->bytes.resize(bytes.size());
    bytes.copy(key->bytes.data(), bytes.size());
    key->token = token;
    key->kind = items != nullptr ? item_kind : ring::classify(bytes);
    if (items != nullptr ? !row.empty() : filter.matches(bytes)) {
      auto verdict = visit(*key, row);
      if (!verdict && damage == Damage::fails) {
        // To pass over it would be to say that there is no such key.
        broken = std::move(verdict.error());
        return ends();
      }
      if (!verdict && damage_met) *damage_met = true;
      if (verdict == Verdict::no_room) return ends();
      if (verdict == Verdict::taken) {
        ++taken;
        taken_bytes += row.size();
      }
    }
    ++visited;
    std::swap(looked_at, key);
    return Engine::Visit::go_on;
  };
  const bool filters = engine.has_summaries() || !prefix.empty() || names_only || skips != nullptr;
  auto scanned = items != nullptr ? engine.scan_items(*items, filter, std::cref(each))
                 : filters        ? engine.scan_beginning(filter, start, last, std::cref(each))
                                  : engine.scan(start, last, std::cref(each));
  if (is_deferred(scanned) && (is_full() || visited >= short_page_rows_min || visited_bytes >= short_page_bytes_min))
    return *looked_at;
  if (!scanned) return std::unexpected(std::move(scanned.error()));
  if (broken) return Result<ring::Key>(std::unexpected(*std::move(broken)));
  return ended_early ? std::move(*looked_at) : ring::Key{};
}

}  // namespace starling::storage
