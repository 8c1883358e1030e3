#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>

#include "base/bytes.hpp"
#include "base/error.hpp"
#include "causal/codec.hpp"
#include "format/key.hpp"
#include "storage/engine.hpp"

namespace starling::storage {

/// The rows of a token range a few at a time: a caller that wants all asks again for those that follow.
struct RowPage {
  /// Other commands wait for the answer: it is given after so many rows, even when none was taken.
  static constexpr std::size_t visits_max = 10'000;
  /// Or so many bytes of rows: an engine may read those that are passed over too.
  static constexpr std::size_t visited_bytes_max = 16 * 1024 * 1024;
  enum class Damage { fails, passed_over };

  Token first, last;
  ring::Key after{};       ///< empty bytes: from `first`
  BytesView prefix{};      ///< of ring::Key::bytes; other rows are passed over unread
  std::size_t rows_max{};  ///< at least 1
  Damage damage = Damage::fails;
  bool* damage_met{};  ///< set where a damaged row was passed over
  bool names_only{};   ///< read() shows the rows' outlines
  /// Where the visitor has room for only so many bytes: a large row beyond them is not read.
  std::size_t bytes_max = SIZE_MAX;
  RowPredicate needs{};  ///< the engine may pass over other rows unread
  KindPredicate skips{};  ///< keys of these kinds are passed over unread
  const ring::ItemRange* items{};  ///< if set, these rows in their order, instead of a range of tokens

  enum class Verdict { taken, passed_over, no_room };
  /// `no_room`: the page ends before this row. Must not call the engine.
  using Visitor = std::function<Verdict(const ring::Key& key, causal::Object& object, std::size_t row_bytes)>;
  /// The same of the row as it stands there; fails where that is damaged.
  using RowVisitor = std::function<Result<Verdict>(const ring::Key& key, BytesView row)>;
  /// Up to which key all rows were looked at; empty bytes: to the end. The outer failure is the
  /// engine's, the inner one that of a damaged row.
  Result<Result<ring::Key>> read(Engine& engine, const causal::Baselines* baselines, const Visitor& visit) const;
  Result<Result<ring::Key>> read_rows(Engine& engine, const RowVisitor& visit) const;
};

}  // namespace starling::storage
