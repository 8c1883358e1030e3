#include <array>
#include <cmath>

#include "redis/collection_commands.hpp"
#include "redis/floats.hpp"

namespace starling::redis {

namespace {

// --- Ranges ---

enum class RangeBy : std::uint8_t { rank, score, lex };

/// One end of a range.
struct RangeBound {
  BytesView text;
  std::int64_t rank{};
  double score{};
};

RangeBy range_kind(std::string_view command) {
  if (command.contains("lex")) return RangeBy::lex;
  return command.ends_with("score") || command == "zcount" ? RangeBy::score : RangeBy::rank;
}

RangeBound parse_bound(Call& call, RangeBy by, std::size_t at) {
  const BytesView text = call.words[at];
  if (by == RangeBy::rank) return {text, call.integer(at)};
  if (by == RangeBy::lex) {
    call.require(text == "-" || text == "+" || text.starts_with('(') || text.starts_with('['),
                 "min or max not valid string range item");
    return {text};
  }
  const auto score = to_score_bound(text.substr(text.starts_with('(') ? 1 : 0));
  call.require(score.has_value(), "min or max is not a float");
  return {text, 0, score.value_or(0)};
}

/// Returns the number of elements before a bound. By `lex`, that is defined only if all scores are equal.
std::size_t elements_before(Elements& zset, RangeBy by, const RangeBound& bound, bool is_max) {
  if (bound.text == "-" || bound.text == "+") return bound.text == "-" ? 0 : zset.size();
  const bool counts_equal = bound.text.starts_with('(') != is_max;
  Positions open = zset.all();
  while (open.size() > 0) {
    const std::size_t middle = open.first + open.size() / 2;
    const Element element = zset.at(middle);
    const std::partial_ordering order =
        by == RangeBy::lex ? element.name <=> bound.text.substr(1) : decode_score(element.value) <=> bound.score;
    const bool before = counts_equal ? order <= 0 : order < 0;
    open = before ? Positions{middle + 1, open.last} : Positions{open.first, middle};
  }
  return open.first;
}

/// Returns the sorted set, or null after an error, and the range that the two words after the key give.
std::pair<Elements*, Positions> open_range(Call& call, RangeBy by, bool backwards) {
  const RangeBound from = parse_bound(call, by, 2);
  const RangeBound to = parse_bound(call, by, 3);
  Elements* zset = call.open(ValueType::zset);
  if (zset == nullptr) return {};
  if (by == RangeBy::rank) {
    const Positions ranks = Positions::in_collection(from.rank, to.rank, zset->size());
    return {zset, zset->all().part(ranks.first, ranks.size(), backwards)};
  }
  const std::size_t first = elements_before(*zset, by, backwards ? to : from, false);
  return {zset, {first, std::max(first, elements_before(*zset, by, backwards ? from : to, true))}};
}

Result<Bytes> zrange(Call& call) {
  const bool general = call.name() == "zrange";
  RangeBy by = range_kind(call.name());
  bool backwards = call.name().starts_with("zrev");
  bool scores = false;
  // Negative numbers become huge: such an offset skips everything, and such a count takes everything.
  std::size_t offset = 0;
  std::size_t count = SIZE_MAX;
  for (std::size_t at = 4; at < call.size(); ++at) {
    if (call.is(at, "withscores")) {
      scores = true;
    } else if (call.is(at, "limit") && at + 2 < call.size()) {
      offset = call.integer(++at);
      count = call.integer(++at);
    } else if (general && !backwards && call.is(at, "rev")) {
      backwards = true;
    } else {
      call.require(general && by == RangeBy::rank && (call.is(at, "bylex") || call.is(at, "byscore")));
      by = call.is(at, "bylex") ? RangeBy::lex : RangeBy::score;
    }
  }
  call.require(count == SIZE_MAX || by != RangeBy::rank,
               "syntax error, LIMIT is only supported in combination with either BYSCORE or BYLEX");
  call.require(!scores || by != RangeBy::lex, "syntax error, WITHSCORES not supported in combination with BYLEX");
  const auto [zset, range] = open_range(call, by, backwards);
  if (zset == nullptr) return call.error;
  return range_reply(call, *zset, by == RangeBy::rank ? range : range.part(offset, count, backwards), backwards,
                     scores ? paired_form(call) : ElementForm::names);
}

Result<Bytes> zcount_or_remove(Call& call) {
  const auto [zset, range] = open_range(call, range_kind(call.name()), false);
  if (zset == nullptr) return call.error;
  if (call.name().starts_with("zrem") && range.size() > 0) zset->erase(range);
  return resp::integer(range.size());
}

Result<Bytes> zpop(Call& call) {
  call.require(call.size() <= 3);
  const bool counted = call.size() == 3;
  const std::size_t count = counted ? call.count(2) : 1;
  Elements* zset = call.open(ValueType::zset);
  if (zset == nullptr) return call.error;
  return pop_range(call, *zset, count, call.name() == "zpopmax", counted ? paired_form(call) : ElementForm::flat);
}

// --- Members ---

Result<Bytes> zscore(Call& call) {
  Elements* zset = call.open(ValueType::zset);
  if (zset == nullptr) return call.error;
  Bytes reply = call.name() == "zmscore" ? resp::array(call.size() - 2) : Bytes();
  for (const BytesView member : call.words.subspan(2)) call.append_score(reply, zset->find(member));
  return reply;
}

Result<Bytes> zrank(Call& call) {
  if (call.size() > 4) return resp::wrong_arity(call.name());
  const bool with_score = call.size() == 4 && call.require(call.is(3, "withscore"));
  Elements* zset = call.open(ValueType::zset);
  if (zset == nullptr) return call.error;
  const auto position = zset->position_of(call.words[2]);
  if (!position) return with_score ? resp::null_array(call.version) : call.null();
  Bytes reply = with_score ? resp::array(2) : Bytes();
  reply += resp::integer(zset->all().nth(*position, call.name() == "zrevrank"));
  if (with_score) call.append_score(reply, zset->at(*position).value);
  return reply;
}

struct ZaddArguments {
  bool nx{}, xx{}, gt{}, lt{}, ch{}, incr{};
  std::vector<std::pair<double, BytesView>> members{};
};

ZaddArguments parse_zadd(Call& call) {
  ZaddArguments add{.incr = call.name() == "zincrby"};
  const auto flags = std::to_array<std::pair<std::string_view, bool*>>(
      {{"nx", &add.nx}, {"xx", &add.xx}, {"gt", &add.gt}, {"lt", &add.lt}, {"ch", &add.ch}, {"incr", &add.incr}});
  std::size_t at = 2;
  for (;; ++at) {
    const auto* flag = std::ranges::find_if(flags, [&](const auto& one) { return call.is(at, one.first); });
    if (flag == flags.end()) break;
    *flag->second = true;
  }
  const std::size_t left = call.size() - at;
  call.require(left > 0 && left % 2 == 0);
  call.require(!(add.nx && add.xx), "XX and NX options at the same time are not compatible");
  call.require(add.nx + add.gt + add.lt <= 1, "GT, LT, and/or NX options at the same time are not compatible");
  call.require(!add.incr || left == 2, "INCR option supports a single increment-element pair");
  call.work.charge(10 * left);
  for (; at < call.size() && !call.failed(); at += 2) {
    const auto score = to_score(call.words[at]);
    if (call.require(score.has_value(), "value is not a valid float"))
      add.members.emplace_back(*score, call.words[at + 1]);
  }
  return add;
}

Result<Bytes> zadd(Call& call) {
  const ZaddArguments add = parse_zadd(call);
  Elements* zset = call.open(ValueType::zset);
  if (zset == nullptr) return call.error;
  std::int64_t counted = 0;
  Bytes incremented;
  for (auto [score, member] : add.members) {
    const auto old = zset->find(member);
    if (old ? add.nx : add.xx) continue;
    const double before = old ? decode_score(*old) : 0;
    if (old && add.incr) score += before;
    if (std::isnan(score)) return fail(ErrorCode::invalid, "resulting score is not a number (NaN)");
    if (old && ((add.gt && score <= before) || (add.lt && score >= before))) continue;
    if (add.incr) call.append_score(incremented, encode_score(score));
    if (old && score == before) continue;
    zset->put(member, encode_score(score == 0 ? 0 : score));  // Redis stores -0 as 0
    counted += !old || add.ch;
  }
  if (!add.incr) return resp::integer(counted);
  return incremented.empty() ? call.null() : incremented;
}

}  // namespace

std::span<const KeyCommand> zset_commands() {
  static constexpr auto rows = std::to_array<KeyCommand>({
      {"zrange", -4, false, zrange},
      {"zrevrange", -4, false, zrange},
      {"zrangebyscore", -4, false, zrange},
      {"zrevrangebyscore", -4, false, zrange},
      {"zrangebylex", -4, false, zrange},
      {"zrevrangebylex", -4, false, zrange},
      {"zcount", 4, false, zcount_or_remove},
      {"zlexcount", 4, false, zcount_or_remove},
      {"zcard", 2, false, count_elements},
      {"zscore", 3, false, zscore},
      {"zmscore", -3, false, zscore},
      {"zrank", -3, false, zrank},
      {"zrevrank", -3, false, zrank},
      {"zrandmember", -2, false, random_elements},
      {"zscan", -3, false, scan_elements},
      {"zadd", -4, true, zadd},
      {"zincrby", 4, true, zadd},
      {"zrem", -3, true, remove_elements},
      {"zremrangebyrank", 4, true, zcount_or_remove},
      {"zremrangebyscore", 4, true, zcount_or_remove},
      {"zremrangebylex", 4, true, zcount_or_remove},
      {"zpopmin", -2, true, zpop},
      {"zpopmax", -2, true, zpop},
      {"zmpop", -4, true, multi_pop, 0, 0, 0},
  });
  return rows;
}

}  // namespace starling::redis
