#include "kvbench/values.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <array>

#include "base/random.hpp"

namespace starling::bench {
namespace {

constexpr std::array first_names{"Anna", "Bruno", "Chen", "Divya", "Emeka", "Fatima", "Grace", "Hiro", "Ines", "Jonas"};
constexpr std::array last_names{"Miller", "Garcia", "Okafor", "Nguyen", "Kowalski", "Haddad", "Silva", "Tanaka"};
constexpr std::array cities{"Lisbon", "Toronto", "Nairobi", "Osaka", "Hamburg", "Melbourne", "Santiago", "Mumbai"};
constexpr std::array order_states{"pending", "paid", "shipped", "delivered", "returned"};
constexpr std::array adjectives{"Wireless", "Folding", "Organic", "Compact", "Waterproof", "Classic", "Heavy", "Slim"};
constexpr std::array materials{"steel", "cotton", "bamboo", "leather", "ceramic", "glass", "wool", "aluminium", "oak"};
constexpr std::array products{"kettle", "backpack", "desk lamp", "keyboard", "blanket", "bottle", "chair", "speaker"};

std::string order_document(std::size_t bytes, Random& random) {
  const auto any = [&](const auto& words) { return words[random.below(words.size())]; };
  std::string text = fmt::format(
      R"(        {{"id":"{0:016x}","created_at":"2025-{1:02}-{2:02}T{3:02}:{4:02}:{5:02}Z","status":"{6}",)"
      R"("customer":{{"name":"{7} {8}","email":"{7}.{8}{9}@example.com","city":"{10}"}},"items":[)",
      random.next(), 1 + random.below(12), 1 + random.below(28), random.below(24), random.below(60), random.below(60),
      any(order_states), any(first_names), any(last_names), random.below(1000), any(cities));
  constexpr std::string_view note = R"(],"note":")";
  constexpr std::string_view end = R"("})";
  for (;;) {
    const std::string item =
        fmt::format(R"({}{{"sku":"{:08}","title":"{} {} {}","quantity":{},"price":{}.{:02},"in_stock":{}}})",
                    text.ends_with('[') ? "" : ",", random.below(100'000'000), any(adjectives), any(materials),
                    any(products), 1 + random.below(5), random.below(300), random.below(100), random.chance(4, 5));
    if (text.size() + item.size() + note.size() + end.size() > bytes) break;
    text += item;
  }
  for (text += note; text.size() < bytes;) text += fmt::format("{} {} ", any(materials), any(products));
  text.resize(bytes - std::min(bytes, end.size()));
  return text.append(end).substr(0, bytes);
}

}  // namespace

std::vector<std::string> make_values(bool json, std::size_t bytes, std::uint64_t seed) {
  constexpr std::size_t pool_bytes = 256 * 1024;
  Random random(seed);
  // Each value is compressed alone, so a single random one will do.
  std::vector<std::string> values(json ? 1 + pool_bytes / (bytes + 64) : 1, std::string(bytes, '\0'));
  for (std::string& value : values) {
    if (json)
      value = order_document(bytes, random);
    else
      std::ranges::generate(value, [&] { return static_cast<char>(random.next()); });
  }
  return values;
}

}  // namespace starling::bench
