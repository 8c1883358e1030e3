#include "storage/row_page.hpp"

#include <optional>
#include <utility>

#include "storage/row.hpp"

namespace starling::storage {

Result<Result<ring::Key>> RowPage::read(Engine& engine, const Visitor& visit) const {
  return read_rows(engine, [&](const ring::Key& key, BytesView row) -> Result<Verdict> {
    auto object = decode_row(key.token, key.bytes, row);
    if (!object) return std::unexpected(std::move(object.error()));
    return visit(key, *object, row.size());
  });
}

Result<Result<ring::Key>> RowPage::read_rows(Engine& engine, const RowVisitor& visit) const {
  ring::Key looked_at = after.bytes.empty() ? ring::Key{.bytes = {}, .token = first} : after;
  const ring::Key start = looked_at;
  ring::Key key;  // Its memory and that of `looked_at` are used in turns.
  std::size_t visited = 0;
  std::size_t visited_bytes = 0;
  std::size_t taken = 0;
  bool ended_early = false;
  std::optional<Error> broken;
  const auto ends = [&] {
    ended_early = true;
    return Engine::Visit::stop;
  };
  auto scanned = engine.scan_beginning(prefix, start, last, [&](Token token, BytesView bytes, BytesView row) {
    if (taken == rows_max || visited == visits_max || visited_bytes >= visited_bytes_max) return ends();
    visited_bytes += row.size();
    key.bytes.assign(bytes);
    key.token = token;
    key.kind = ring::classify(bytes);
    if (bytes.starts_with(prefix)) {
      auto verdict = visit(key, row);
      if (!verdict && damage == Damage::fails) {
        // To pass over it would be to say that there is no such key.
        broken = std::move(verdict.error());
        return ends();
      }
      if (!verdict && damage_met) *damage_met = true;
      if (verdict == Verdict::no_room) return ends();
      if (verdict == Verdict::taken) ++taken;
    }
    ++visited;
    std::swap(looked_at, key);
    return Engine::Visit::go_on;
  });
  if (!scanned) return std::unexpected(std::move(scanned.error()));
  if (broken) return Result<ring::Key>(std::unexpected(*std::move(broken)));
  return ended_early ? std::move(looked_at) : ring::Key{};
}

}  // namespace starling::storage
