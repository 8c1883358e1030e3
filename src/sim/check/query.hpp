#pragma once

#include <deque>
#include <map>
#include <optional>
#include <vector>

#include "sim/check/history.hpp"

namespace starling::sim {

/// A client's way through a range of a collection: a query, count, range delete or watch, with all its pages.
struct Query {
  struct Item {
    Bytes name;
    std::vector<Bytes> values{};
    Bytes context{};
    bool deleted{};

    friend bool operator==(const Item&, const Item&) = default;
  };
  struct Page {
    OpId request{};
    std::vector<Item> items{};  ///< of a range delete: those that the gateway listed
    std::uint64_t count{};
    Bytes cursor{};                          ///< or a watch's position
    bool more{};                             ///< a watch has not looked at its whole range
    std::optional<Exemption> disturbance{};  ///< why a watch may have woken late
    bool restarts{};                         ///< the position of a watch has expired
  };

  Op::Ranged kind = Op::Ranged::query;
  std::size_t client{};
  Op::Strength strength = Op::Strength::majority;
  Bytes start{}, end{}, prefix{};
  bool reverse{};
  std::uint32_t limit{};
  bool names_only{};
  bool from_now{};

  std::map<Bytes, std::size_t> keys{};             ///< every item that the collection may have, by sort key
  std::vector<Page> pages{};                       ///< failed requests have none
  Instant caught_up = unbounded;                   ///< of a watch: no node had more for it, after the last write
  std::optional<std::vector<Item>> final_items{};  ///< and a query found these then

  /// Shares no code with ring::ItemRange, which it tests.
  bool covers(BytesView name) const { return name.starts_with(prefix) && start <= name && (end.empty() || name < end); }
  bool precedes(BytesView a, BytesView b) const { return reverse ? b < a : a < b; }
  bool finished() const { return !pages.empty() && pages.back().cursor.empty(); }

  /// An item in which the copy of a watch's consumer differs from `final_items`.
  struct Difference {
    Bytes name;
    std::vector<Bytes> missing{};  ///< values
    bool has_extra{};
    std::vector<Bytes> extra{};  ///< values, unless the watch shows only names
  };
  std::vector<Difference> wrong_in_copy() const;
};

using Queries = std::deque<Query>;

}  // namespace starling::sim
