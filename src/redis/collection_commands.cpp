#include "redis/collection_commands.hpp"

#include <charconv>
#include <cstdlib>
#include <numeric>

#include "redis/glob.hpp"

namespace starling::redis {

namespace {

ValueType type_by_initial(const Call& call) {
  switch (call.name().front()) {
    case 'h': return ValueType::hash;
    case 's': return ValueType::set;
    case 'z': return ValueType::zset;
    default: return ValueType::list;
  }
}

Bytes elements_reply(Call& call, Elements& elements, std::size_t count, ElementForm form, auto position_of) {
  Bytes reply = resp::array(form == ElementForm::flat ? 2 * count : count);
  for (std::size_t n = 0; n < count && !call.work.exhausted() && reply.size() <= unit_reply_bytes_max; ++n) {
    const Element element = elements.at(position_of(n));
    if (form == ElementForm::nested) reply += "*2\r\n";
    call.append(reply, element.name);
    if (form == ElementForm::names) continue;
    if (elements.type() == ValueType::zset)
      call.append_score(reply, element.value);
    else
      call.append(reply, element.value);
  }
  return reply;
}

bool is_scan_cursor(BytesView text) {
  if (text.empty()) return true;
  if (text.starts_with('-') || text.starts_with('+')) text.remove_prefix(1);
  std::uint64_t cursor = 0;
  const auto [end, fault] = std::from_chars(text.data(), text.data() + text.size(), cursor);
  return fault == std::errc() && end == text.data() + text.size();
}

}  // namespace

ElementForm paired_form(const Call& call) {
  return call.version == resp::Version::resp3 ? ElementForm::nested : ElementForm::flat;
}

Bytes range_reply(Call& call, Elements& elements, Positions range, bool backwards, ElementForm form) {
  return elements_reply(call, elements, range.size(), form, [&](std::size_t n) { return range.nth(n, backwards); });
}

Bytes pop_range(Call& call, Elements& elements, std::size_t count, bool backwards, ElementForm form) {
  const Positions range = elements.all().part(0, count, backwards);
  Bytes reply = range_reply(call, elements, range, backwards, form);
  if (range.size() > 0) elements.erase(range);
  return reply;
}

std::vector<std::size_t> sample_positions(Call& call, std::size_t size, std::size_t count) {
  call.work.charge(size / 4);
  std::vector<std::size_t> positions(size);
  std::iota(positions.begin(), positions.end(), 0);
  if (count >= size) return positions;
  for (std::size_t n = 0; n < count; ++n) std::swap(positions[n], positions[n + call.execution.random.below(size - n)]);
  positions.resize(count);
  return positions;
}

Result<Bytes> count_elements(Call& call) {
  const Elements* elements = call.open(type_by_initial(call));
  return elements != nullptr ? resp::integer(elements->size()) : call.error;
}

Result<Bytes> has_element(Call& call) {
  Elements* elements = call.open(type_by_initial(call));
  return elements != nullptr ? resp::integer(elements->find(call.words.back()).has_value()) : call.error;
}

Result<Bytes> remove_elements(Call& call) {
  Elements* elements = call.open(type_by_initial(call));
  if (elements == nullptr) return call.error;
  std::int64_t removed = 0;
  for (const BytesView name : call.words.subspan(2)) removed += elements->remove(name);
  return resp::integer(removed);
}

Result<Bytes> random_elements(Call& call) {
  const ValueType type = type_by_initial(call);
  const bool paired = call.size() > 3;
  call.require(!paired || has_pairs(type));
  const std::int64_t count = call.size() > 2 ? call.signed_count(2) : 1;
  if (paired) {
    call.require(call.size() == 4 && call.is(3, type == ValueType::hash ? "withvalues" : "withscores"));
    call.require(std::abs(count) <= INT64_MAX / 2, "value is out of range");
  }
  Elements* elements = call.open(type);
  if (elements == nullptr) return call.error;
  const auto any = [&](std::size_t) { return call.execution.random.below(elements->size()); };
  if (call.size() == 2) return elements->empty() ? call.null() : call.bulk(elements->at(any(0)).name);
  const ElementForm form = paired ? paired_form(call) : ElementForm::names;
  if (count < 0 && !elements->empty()) {
    call.work.charge(4 * std::min<std::int64_t>(-count, INT32_MAX));  // ahead, so that a huge count fails at once
    return elements_reply(call, *elements, -count, form, any);
  }
  const auto positions = sample_positions(call, elements->size(), count);
  return elements_reply(call, *elements, positions.size(), form, [&](std::size_t n) { return positions[n]; });
}

/// Returns all matches in one page, as Redis does for small collections: every page would read the whole value.
Result<Bytes> scan_elements(Call& call) {
  call.require(is_scan_cursor(call.words[2]), "invalid cursor");
  Elements* elements = call.open(type_by_initial(call));
  BytesView pattern = "*";
  for (std::size_t at = 3; call.entry.exists() && at < call.size() && call.require(at + 1 < call.size()); at += 2) {
    if (call.is(at, "match"))
      pattern = call.words[at + 1];
    else
      call.require(call.is(at, "count") && call.integer(at + 1) >= 1);
  }
  if (call.failed()) return call.error;
  Bytes items;
  std::size_t count = 0;
  for (std::size_t position = 0; position < elements->size() && !call.work.exhausted(); ++position) {
    const Element element = elements->at(position);
    if (pattern != "*" && !glob_matches(pattern, element.name, call.work.steps_left)) continue;
    count += has_pairs(elements->type()) ? 2 : 1;
    call.append(items, element.name);
    if (elements->type() == ValueType::hash) call.append(items, element.value);
    if (elements->type() == ValueType::zset) call.append(items, call.format_score(element.value));
  }
  return resp::array(2) + resp::bulk("0") + resp::array(count) + items;
}

Result<Bytes> multi_pop(Call& call) {
  const auto keys = counted_keys(call.words);
  if (!keys) return std::unexpected(keys.error());
  const bool list = type_by_initial(call) == ValueType::list;
  const std::size_t side = 2 + *keys;
  const bool backwards = call.is(side, list ? "right" : "max");
  call.require(backwards || call.is(side, list ? "left" : "min"));
  const bool counted = call.is(side + 1, "count") && side + 2 < call.size();
  const std::size_t count = counted ? call.count(side + 2, 1, "count should be greater than 0") : 1;
  call.require(call.size() == side + (counted ? 3 : 1));
  Elements* elements = call.open(type_by_initial(call));
  if (elements == nullptr) return call.error;
  if (elements->empty()) return resp::null_array(call.version);
  return resp::array(2) + resp::bulk(call.words[2]) +
         pop_range(call, *elements, count, backwards, list ? ElementForm::names : ElementForm::nested);
}

}  // namespace starling::redis
