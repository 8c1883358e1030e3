#pragma once

#include <algorithm>
#include <charconv>
#include <cstddef>
#include <functional>
#include <optional>
#include <set>
#include <span>
#include <string>
#include <string_view>
#include <system_error>
#include <utility>

namespace starling::api::of_client {

/// Merges siblings into one value, for Client::update(). The function must be commutative, associative and idempotent.
/// The static members cover the common cases.
struct Merge : std::function<std::string(std::span<const std::string> siblings)> {
  using function::function;

  /// Picks the sibling with the highest `rank_of`, such as a timestamp inside the value:
  ///
  ///     Client::Merge::most([](std::string_view user) { return json::parse(user)["changed_at"].get<long>(); })
  template <class RankOf>
  static Merge most(RankOf rank_of) {
    return [rank_of = std::move(rank_of)](std::span<const std::string> siblings) {
      const std::string* best = &siblings.front();
      for (const std::string& sibling : siblings) {
        const auto rank = rank_of(std::string_view(sibling)), best_rank = rank_of(std::string_view(*best));
        if (best_rank < rank || (!(rank < best_rank) && *best < sibling)) best = &sibling;
      }
      return *best;
    };
  }

  /// Picks the largest integer. Other values rank below all integers.
  static Merge largest() {
    return most([](std::string_view text) {
      long long number = 0;
      const auto [end, error] = std::from_chars(text.data(), text.data() + text.size(), number);
      return error == std::errc() && end == text.data() + text.size() ? std::optional(number) : std::nullopt;
    });
  }

  /// Returns the sorted union of the items: "milk,rice" and "eggs,milk" become "eggs,milk,rice". A removed item comes
  /// back if another client wrote concurrently.
  static Merge all_items(char separator = ',') {
    return [separator](std::span<const std::string> siblings) {
      std::set<std::string_view> items;
      for (std::string_view rest : siblings) {
        while (!rest.empty()) {
          const std::string_view item = rest.substr(0, rest.find(separator));
          if (!item.empty()) items.insert(item);
          rest.remove_prefix(std::min(item.size() + 1, rest.size()));
        }
      }
      std::string joined;
      for (const std::string_view item : items) joined.append(joined.empty() ? 0 : 1, separator).append(item);
      return joined;
    };
  }
};

}  // namespace starling::api::of_client
