// Checks the laws of causal::join, and what replicas make of retried writes, on every small history: two writes of any
// kinds with two attempts each, where an attempt runs on the join of any of the rows so far.
#include <doctest/doctest.h>

#include <algorithm>
#include <array>
#include <functional>
#include <numeric>

#include "base/request_name.hpp"
#include "causal/retry_record.hpp"
#include "causal/visibility.hpp"
#include "storage/replaced_writes.hpp"

namespace starling::storage {
namespace {

using causal::Object;

enum class Kind : std::uint8_t { blind_put, put, expiring_put, overwrite, remove, touch };
constexpr std::array kinds{Kind::blind_put, Kind::put, Kind::expiring_put, Kind::overwrite, Kind::remove, Kind::touch};
constexpr std::size_t attempts = 4;

std::uint64_t request_of(std::size_t write) { return single_write | (write + 1); }

/// A replica that restarts before each step, so that it knows nothing but its row.
struct ForgetfulReplica {
  static Object merge(const Object& stored, const Object& incoming) {
    ForgetfulReplica replica(stored, incoming);
    Object joined = join(stored, incoming);
    replica.replaced.settle(joined);
    return joined;
  }

  ForgetfulReplica(const Object& stored, const Object& incoming) { replaced.look_at(0, {}, stored, incoming); }

  ReplacedWrites replaced{16, [] { return Instant{1s}; }};
};

struct History {
  /// Runs an attempt on the row, unless that knows of the write.
  bool add(std::size_t attempt, const Object& row) {
    const std::size_t write = attempt / 2;
    const std::uint64_t request = request_of(write);
    if (std::ranges::count(row.siblings, request, &causal::Sibling::request) > 0 || has_retry_record(row, request) ||
        is_named_as_replaced(row, request))
      return false;
    const Kind kind = kind_of.at(write);
    if (!reads.at(write) || kind == Kind::overwrite) reads.at(write) = row;
    const Object read = kind == Kind::blind_put || kind == Kind::touch ? Object() : *reads.at(write);
    causal::Sibling sibling{.dot = {ActorId{attempt + 1}, 1},
                            .tombstone = kind == Kind::remove,
                            .hlc = rows.size(),
                            .request = request,
                            .value = kind == Kind::remove ? "" : std::to_string(write),
                            .expires = kind == Kind::expiring_put || kind == Kind::touch ? 1000 + attempt : 0,
                            .replaces = value_ids(read)};
    if (kind == Kind::overwrite) sibling.flags = causal::overwrite_flag;
    if (kind == Kind::touch) {
      sibling.flags = causal::touch_flag;
      sibling.value = touch_targets(row, 0);
    }
    ForgetfulReplica replica(row, {});
    Object written = put(row, read.context, sibling);
    if (attempt % 2 == 1) add_retry_record(written, {sibling.dot.actor, 2}, request, 0);
    replica.replaced.name_replaced(written, sibling.dot);
    replica.replaced.settle(written);
    rows.push_back(std::move(written));
    done |= 1U << attempt;
    return true;
  }

  bool has_delete() const { return std::ranges::count(kind_of, Kind::remove) > 0; }
  /// Returns whether an attempt of the first write has replaced an attempt of the second.
  bool has_replaced(std::size_t write, std::size_t other) const {
    return std::ranges::any_of(rows, [&](const Object& row) {
      return std::ranges::any_of(row.siblings, [&](const causal::Sibling& sibling) {
        return sibling.request == request_of(write) && sibling.replaces.contains(request_of(other));
      });
    });
  }

  std::array<Kind, 2> kind_of{};
  std::array<std::optional<Object>, 2> reads{};
  std::vector<Object> rows{};
  unsigned done{};
};

void extend(const History& history, const Object& first, const std::function<void(const History&)>& check) {
  if (history.rows.size() == attempts) return check(history);
  for (unsigned subset = 0; subset < 1U << history.rows.size(); ++subset) {
    Object row = first;
    for (std::size_t i = 0; i < history.rows.size(); ++i)
      if ((subset >> i & 1) != 0) row = ForgetfulReplica::merge(row, history.rows[i]);
    for (std::size_t attempt = 0; attempt < attempts; ++attempt)
      if (History longer = history; (history.done >> attempt & 1) == 0 && longer.add(attempt, row))
        extend(longer, first, check);
  }
}

/// Returns the number of histories. The key has a value before them.
std::size_t for_each_history(const std::function<void(const History&)>& check) {
  const Object first = causal::put({}, {}, {.dot = {ActorId{9}, 1}, .value = "first"});
  std::size_t count = 0;
  for (const auto* a = kinds.begin(); a != kinds.end(); ++a)
    for (const auto* b = a; b != kinds.end(); ++b) {
      INFO("kinds " << static_cast<int>(*a) << " and " << static_cast<int>(*b));
      extend({.kind_of = {*a, *b}}, first, [&](const History& history) {
        ++count;
        check(history);
      });
    }
  return count;
}

std::vector<Bytes> values_of(const Object& row) {
  std::vector<Bytes> values;
  for (const causal::Visible& one : visible(row, 0, false)) values.emplace_back(row.siblings[one.index].value);
  return values;
}

TEST_CASE("join is idempotent, commutative and associative on every small history") {
  const std::size_t histories = for_each_history([](const History& history) {
    std::vector<Object> rows = history.rows;
    std::vector<std::vector<std::size_t>> table;  // of the rows and all their joins, below the diagonal
    bool commutes = true;
    for (std::size_t i = 0; i < rows.size(); ++i) {
      table.emplace_back();
      for (std::size_t j = 0; j <= i; ++j) {
        Object joined = join(rows[i], rows[j]);
        commutes &= joined == join(rows[j], rows[i]);
        table[i].push_back(static_cast<std::size_t>(std::ranges::find(rows, joined) - rows.begin()));
        if (table[i][j] == rows.size()) rows.push_back(std::move(joined));
      }
      REQUIRE(table[i][i] == i);
    }
    REQUIRE(commutes);
    const auto joined = [&](std::size_t i, std::size_t j) { return table[std::max(i, j)][std::min(i, j)]; };
    bool associates = true;
    for (std::size_t x = 0; x < rows.size(); ++x)
      for (std::size_t y = 0; y < rows.size(); ++y)
        for (std::size_t z = 0; z < rows.size(); ++z) associates &= joined(joined(x, y), z) == joined(x, joined(y, z));
    REQUIRE(associates);
  });
  CHECK(histories > 5000);
}

TEST_CASE("replicas that meet the attempts in any orders converge, keep a value, and show none that was replaced") {
  for_each_history([](const History& history) {
    std::vector<Object> replicas;
    std::array<std::size_t, attempts> order{};
    std::iota(order.begin(), order.end(), 0);
    do {
      Object row = history.rows[order[0]];
      for (std::size_t i = 1; i < attempts; ++i) row = ForgetfulReplica::merge(row, history.rows[order.at(i)]);
      if (std::ranges::count(replicas, row) == 0) replicas.push_back(std::move(row));
    } while (std::ranges::next_permutation(order).found);

    for (const Object& x : replicas)
      for (const Object& y : replicas) {
        const Object met = ForgetfulReplica::merge(x, y);
        REQUIRE(ForgetfulReplica::merge(y, met) == met);
        REQUIRE(ForgetfulReplica::merge(met, x) == met);
        const std::vector<Bytes> values = values_of(met);
        REQUIRE((history.has_delete() || !values.empty()));
        for (const std::size_t write : {0U, 1U})
          if (history.has_replaced(1 - write, write) && !history.has_replaced(write, 1 - write))
            REQUIRE(std::ranges::count(values, std::to_string(write)) == 0);
      }
  });
}

}  // namespace
}  // namespace starling::storage
