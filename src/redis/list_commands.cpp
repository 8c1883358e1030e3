#include <array>
#include <cstdlib>

#include "redis/collection_commands.hpp"

namespace starling::redis {

namespace {

/// Returns the positions of up to `count` equal items among the first `length` from one end. 0 means no limit.
std::vector<std::size_t> find_in_list(Elements& list, BytesView item, bool backwards, std::size_t count,
                                      std::size_t length = 0) {
  const Positions range = list.all().part(0, length == 0 ? SIZE_MAX : length, backwards);
  std::vector<std::size_t> found;
  for (std::size_t n = 0; n < range.size() && (count == 0 || found.size() < count); ++n)
    if (list.at(range.nth(n, backwards)).name == item) found.push_back(range.nth(n, backwards));
  return found;
}

BytesView pop_from_list(Elements& list, bool right) {
  const Positions end = list.all().part(0, 1, right);
  const BytesView item = list.at(end.first).name;
  list.erase(end);
  return item;
}

/// Returns the one position that LINDEX or LSET names, or none.
Positions parse_list_index(Call& call, const Elements& list) {
  const std::int64_t index = call.integer(2);
  return Positions::in_collection(index, index, list.size());
}

Result<Bytes> lindex(Call& call) {
  Elements* list = call.open(ValueType::list);
  if (list == nullptr) return call.error;
  const Positions found = list->empty() ? Positions() : parse_list_index(call, *list);
  if (call.failed()) return call.error;
  return found.size() == 0 ? call.null() : call.bulk(list->at(found.first).name);
}

Result<Bytes> lrange_or_trim(Call& call) {
  const std::int64_t start = call.integer(2);
  const std::int64_t end = call.integer(3);
  Elements* list = call.open(ValueType::list);
  if (list == nullptr) return call.error;
  const Positions range = Positions::in_collection(start, end, list->size());
  if (call.name() == "lrange") return range_reply(call, *list, range, false, ElementForm::names);
  list->erase({range.last, list->size()});
  list->erase({0, range.first});
  return resp::ok;
}

Result<Bytes> lpos(Call& call) {
  std::int64_t rank = 1;
  std::optional<std::size_t> count;
  std::size_t length = 0;
  for (std::size_t at = 3; at < call.size() && call.require(at + 1 < call.size()); at += 2) {
    if (call.is(at, "rank")) {
      rank = call.signed_count(at + 1);
      call.require(rank != 0,
                   "RANK can't be zero: use 1 to start from the first match, 2 from the second ... or use negative to "
                   "start from the end of the list");
    } else if (call.is(at, "count")) {
      count = call.count(at + 1, 0, "COUNT can't be negative");
    } else if (call.require(call.is(at, "maxlen"))) {
      length = call.count(at + 1, 0, "MAXLEN can't be negative");
    }
  }
  Elements* list = call.open(ValueType::list);
  if (list == nullptr) return call.error;
  const std::size_t skipped = std::abs(rank) - 1;
  const auto found =
      find_in_list(*list, call.words[2], rank < 0, count == 0U ? 0 : skipped + count.value_or(1), length);
  const auto wanted = std::span(found).subspan(std::min(skipped, found.size()));
  if (!count) return wanted.empty() ? call.null() : resp::integer(wanted.front());
  call.work.charge(8 * wanted.size());
  Bytes reply = resp::array(wanted.size());
  for (const std::size_t position : wanted) reply += resp::integer(position);
  return reply;
}

Result<Bytes> lpush(Call& call) {
  Elements* list = call.open(ValueType::list);
  if (list == nullptr) return call.error;
  if (list->empty() && call.name().ends_with('x')) return resp::integer(0);
  for (const BytesView item : call.words.subspan(2))
    list->insert(call.name().starts_with('r') ? list->size() : 0, item);
  return resp::integer(list->size());
}

Result<Bytes> lpop(Call& call) {
  if (call.size() > 3) return resp::wrong_arity(call.name());
  const bool right = call.name().starts_with('r');
  const bool counted = call.size() == 3;
  const std::size_t count = counted ? call.count(2) : 1;
  Elements* list = call.open(ValueType::list);
  if (list == nullptr) return call.error;
  if (list->empty()) return counted ? resp::null_array(call.version) : call.null();
  return counted ? pop_range(call, *list, count, right, ElementForm::names) : call.bulk(pop_from_list(*list, right));
}

Result<Bytes> lmove(Call& call) {
  for (std::size_t at = 3; at < call.size(); ++at) call.require(call.is(at, "left") || call.is(at, "right"));
  Elements* list = call.open(ValueType::list);
  if (list == nullptr) return call.error;
  if (list->empty()) return call.null();
  const BytesView item = pop_from_list(*list, !call.is(3, "left"));
  list->insert(call.is(4, "right") ? list->size() : 0, item);
  return call.bulk(item);
}

Result<Bytes> lset(Call& call) {
  call.require(call.entry.exists(), "no such key");
  Elements* list = call.open(ValueType::list);
  if (list == nullptr) return call.error;
  const Positions found = parse_list_index(call, *list);
  if (!call.require(found.size() == 1, "index out of range")) return call.error;
  list->erase(found);
  list->insert(found.first, call.words[3]);
  return resp::ok;
}

Result<Bytes> linsert(Call& call) {
  const bool after = call.is(2, "after");
  call.require(after || call.is(2, "before"));
  Elements* list = call.open(ValueType::list);
  if (list == nullptr) return call.error;
  const auto pivot = find_in_list(*list, call.words[3], false, 1);
  if (pivot.empty()) return resp::integer(list->empty() ? 0 : -1);
  list->insert(pivot.front() + after, call.words[4]);
  return resp::integer(list->size());
}

Result<Bytes> lrem(Call& call) {
  const std::int64_t count = std::max(call.integer(2), -INT64_MAX);
  Elements* list = call.open(ValueType::list);
  if (list == nullptr) return call.error;
  const auto found = find_in_list(*list, call.words[3], count < 0, std::abs(count));
  list->erase_each(found);
  return resp::integer(found.size());
}

}  // namespace

std::span<const KeyCommand> list_commands() {
  static constexpr auto rows = std::to_array<KeyCommand>({
      {"llen", 2, false, count_elements},
      {"lindex", 3, false, lindex},
      {"lrange", 4, false, lrange_or_trim},
      {"lpos", -3, false, lpos},
      {"lpush", -3, true, lpush},
      {"rpush", -3, true, lpush},
      {"lpushx", -3, true, lpush},
      {"rpushx", -3, true, lpush},
      {"lpop", -2, true, lpop},
      {"rpop", -2, true, lpop},
      {"lmpop", -4, true, multi_pop, 0, 0, 0},
      {"lmove", 5, true, lmove, 1, 2},
      {"rpoplpush", 3, true, lmove, 1, 2},
      {"lset", 4, true, lset},
      {"linsert", 5, true, linsert},
      {"lrem", 4, true, lrem},
      {"ltrim", 4, true, lrange_or_trim},
  });
  return rows;
}

}  // namespace starling::redis
