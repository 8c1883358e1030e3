#include <algorithm>
#include <array>
#include <cctype>
#include <cstring>

#include "redis/lua/libraries.hpp"

namespace starling::redis::lua {

namespace {

constexpr std::size_t no_match = BytesView::npos;

/// Returns whether `%name` matches the byte.
bool in_class(unsigned char byte, unsigned char name) {
  const bool wanted = name >= 'a';
  switch (name | 0x20) {
    case 'a': return (std::isalpha(byte) != 0) == wanted;
    case 'c': return (std::iscntrl(byte) != 0) == wanted;
    case 'd': return (std::isdigit(byte) != 0) == wanted;
    case 'l': return (std::islower(byte) != 0) == wanted;
    case 'p': return (std::ispunct(byte) != 0) == wanted;
    case 's': return (std::isspace(byte) != 0) == wanted;
    case 'u': return (std::isupper(byte) != 0) == wanted;
    case 'w': return (std::isalnum(byte) != 0) == wanted;
    case 'x': return (std::isxdigit(byte) != 0) == wanted;
    case 'z': return (byte == 0) == wanted;
    default: return byte == name;
  }
}

/// Returns whether a set, given with its brackets, matches the byte.
bool in_set(unsigned char byte, BytesView set) {
  const bool negated = set[1] == '^';
  const std::size_t end = set.size() - 1;
  for (std::size_t i = negated ? 2 : 1; i < end; ++i) {
    const unsigned char low = set[i];
    if (low != '%' && i + 2 < end && set[i + 1] == '-') i += 2;
    if (low == '%' ? in_class(byte, set[++i]) : low <= byte && byte <= static_cast<unsigned char>(set[i]))
      return !negated;
  }
  return negated;
}

/// Matches Lua 5.1's patterns by backtracking, and charges for every attempt.
class PatternMatcher {
 public:
  PatternMatcher(lua_State* state, BytesView subject, BytesView pattern, bool may_anchor)
      : state_(state),
        run_(Run::of(state)),
        subject_(subject),
        pattern_(pattern.substr(0, pattern.find('\0'))),
        anchored_(may_anchor && pattern.starts_with('^')) {
    run_.charge(cost::value + pattern.size() / cost::copied_bytes_per_step);
    if (anchored_) pattern_.remove_prefix(1);
  }

  /// Returns whether there is a match at or after the offset.
  bool search(std::size_t from) {
    for (begin_ = from; begin_ <= subject_.size(); ++begin_) {
      captured_ = 0;
      end_ = match(begin_, pattern_, 0);
      if (end_ != no_match) return true;
      if (anchored_) break;
    }
    return false;
  }
  bool anchored() const { return anchored_; }
  bool has_captures() const { return captured_ > 0; }
  std::size_t begin() const { return begin_; }
  std::size_t end() const { return end_; }
  /// Returns where the next search starts.
  std::size_t next() const { return std::max(end_, begin_ + 1); }
  BytesView whole() const { return subject_.substr(begin_, end_ - begin_); }

  /// Pushes a capture. Without any, the whole match is the first.
  void push_capture(int index) const {
    if (index >= std::max(captured_, 1)) raise_error(state_, "invalid capture index");
    const auto [at, size] = captured_ ? captures_[index] : Capture{begin_, end_ - begin_};
    if (size == unfinished) raise_error(state_, "unfinished capture");
    if (size == position) return lua_pushinteger(state_, static_cast<lua_Integer>(at + 1));
    push_bytes(state_, subject_.substr(at, size));
  }
  int push_captures() const {
    const int count = std::max(captured_, 1);
    luaL_checkstack(state_, count + 2, "too many captures");
    for (int i = 0; i < count; ++i) push_capture(i);
    return count;
  }

 private:
  struct Capture {
    std::size_t at;
    std::size_t size;  ///< or one of the next two
  };
  static constexpr std::size_t unfinished = no_match;
  static constexpr std::size_t position = no_match - 1;

  /// Returns where a match of the rest of the pattern ends, or `no_match`.
  std::size_t match(std::size_t at, BytesView rest, int depth) {
    run_.check_depth(depth++);
    while (at != no_match && !rest.empty()) {
      run_.charge(1);
      if (rest[0] == '(') return open_capture(at, rest.substr(1), depth);
      if (rest[0] == ')') return close_capture(at, rest.substr(1), depth);
      if (rest == "$") return at == subject_.size() ? at : no_match;
      const BytesView item = take_item(rest);
      if (item == "%b") {
        at = match_balanced(at, rest);
      } else if (item == "%f") {
        at = match_frontier(at, rest);
      } else if (item[0] == '%' && item[1] >= '0' && item[1] <= '9') {
        at = match_capture(at, item[1] - '1');
      } else if (!rest.empty() && (rest[0] == '?' || rest[0] == '*' || rest[0] == '+' || rest[0] == '-')) {
        return match_repeated(at, item, rest[0], rest.substr(1), depth);
      } else {
        at = accepts(at, item) ? at + 1 : no_match;
      }
    }
    return at;
  }

  /// Removes a character, an escape or a set from the pattern, and returns it.
  BytesView take_item(BytesView& rest) {
    std::size_t size = rest[0] == '%' ? 2 : 1;
    if (size > rest.size()) raise_error(state_, "malformed pattern (ends with '%')");
    if (rest[0] == '[') {
      const std::size_t first = rest.starts_with("[^") ? 2 : 1;
      for (size = first; size < rest.size() && (size == first || rest[size] != ']');) size += rest[size] == '%' ? 2 : 1;
      run_.charge(size / cost::scanned_bytes_per_step);
      if (++size > rest.size()) raise_error(state_, "malformed pattern (missing ']')");
    }
    const BytesView item = rest.substr(0, size);
    rest.remove_prefix(size);
    return item;
  }

  bool accepts(std::size_t at, BytesView item) {
    run_.charge(1 + item.size() / cost::scanned_bytes_per_step);
    if (at >= subject_.size()) return false;
    if (item[0] == '%') return in_class(subject_[at], item[1]);
    if (item[0] == '[') return in_set(subject_[at], item);
    return item[0] == '.' || item[0] == subject_[at];
  }

  std::size_t match_repeated(std::size_t at, BytesView item, char quantifier, BytesView rest, int depth) {
    if (quantifier == '-') {
      for (;; ++at)
        if (const std::size_t end = match(at, rest, depth); end != no_match || !accepts(at, item)) return end;
    }
    const std::ptrdiff_t least = quantifier == '+' ? 1 : 0, most = quantifier == '?' ? 1 : PTRDIFF_MAX;
    std::ptrdiff_t count = 0;
    while (count < most && accepts(at + count, item)) ++count;
    for (; count >= least; --count)
      if (const std::size_t end = match(at + count, rest, depth); end != no_match) return end;
    return no_match;
  }

  std::size_t open_capture(std::size_t at, BytesView rest, int depth) {
    if (captured_ == LUA_MAXCAPTURES) raise_error(state_, "too many captures");
    const bool empty = rest.starts_with(')');
    captures_[captured_++] = {at, empty ? position : unfinished};
    const std::size_t end = match(at, rest.substr(empty ? 1 : 0), depth);
    if (end == no_match) --captured_;
    return end;
  }

  std::size_t close_capture(std::size_t at, BytesView rest, int depth) {
    int index = captured_ - 1;
    while (index >= 0 && captures_[index].size != unfinished) --index;
    if (index < 0) raise_error(state_, "invalid pattern capture");
    captures_[index].size = at - captures_[index].at;
    const std::size_t end = match(at, rest, depth);
    if (end == no_match) captures_[index].size = unfinished;
    return end;
  }

  std::size_t match_capture(std::size_t at, int index) {
    if (index < 0 || index >= captured_ || captures_[index].size == unfinished)
      raise_error(state_, "invalid capture index");
    const auto [from, size] = captures_[index];
    if (size > subject_.size() - at) return no_match;
    run_.charge(size / cost::copied_bytes_per_step);
    return subject_.substr(at, size) == subject_.substr(from, size) ? at + size : no_match;
  }

  std::size_t match_balanced(std::size_t at, BytesView& rest) {
    if (rest.size() < 2) raise_error(state_, "unbalanced pattern");
    const char opening = rest[0], closing = rest[1];
    rest.remove_prefix(2);
    if (!subject_.substr(at).starts_with(opening)) return no_match;
    for (int open = 1; ++at < subject_.size();) {
      run_.charge(1);
      open += subject_[at] == closing ? -1 : subject_[at] == opening ? 1 : 0;
      if (open == 0) return at + 1;
    }
    return no_match;
  }

  std::size_t match_frontier(std::size_t at, BytesView& rest) {
    if (!rest.starts_with('[')) raise_error(state_, "missing '[' after '%f' in pattern");
    const BytesView set = take_item(rest);
    const char before = at > 0 ? subject_[at - 1] : '\0', after = at < subject_.size() ? subject_[at] : '\0';
    return !in_set(before, set) && in_set(after, set) ? at : no_match;
  }

  lua_State* state_;
  Run& run_;
  BytesView subject_;
  BytesView pattern_;
  bool anchored_;
  std::size_t begin_{};
  std::size_t end_{};
  int captured_{};
  std::array<Capture, LUA_MAXCAPTURES> captures_{};
};

/// Returns the offset that the third argument of find or match names.
std::size_t search_start(lua_State* state, BytesView subject) {
  const lua_Integer start = luaL_optinteger(state, 3, 1), size = std::ssize(subject);
  return std::clamp<lua_Integer>(start < 0 ? size + start : start - 1, 0, size);
}

int push_range(lua_State* state, std::size_t begin, std::size_t end) {
  lua_pushinteger(state, static_cast<lua_Integer>(begin + 1));
  lua_pushinteger(state, static_cast<lua_Integer>(end));
  return 2;
}

int string_find(lua_State* state) {
  const BytesView subject = check_bytes(state, 1), pattern = check_bytes(state, 2);
  const std::size_t from = search_start(state, subject);
  if (lua_toboolean(state, 4) || !std::strpbrk(lua_tostring(state, 2), "^$*+?.([%-")) {
    // memmem takes linear time.
    const void* found = memmem(subject.data() + from, subject.size() - from, pattern.data(), pattern.size());
    const std::size_t at = found ? static_cast<const char*>(found) - subject.data() : subject.size();
    charge(state, cost::value + (at - from + pattern.size()) / cost::scanned_bytes_per_step);
    if (found) return push_range(state, at, at + pattern.size());
  } else if (PatternMatcher matcher(state, subject, pattern, true); matcher.search(from)) {
    push_range(state, matcher.begin(), matcher.end());
    return 2 + (matcher.has_captures() ? matcher.push_captures() : 0);
  }
  lua_pushnil(state);
  return 1;
}

int string_match(lua_State* state) {
  const BytesView subject = check_bytes(state, 1);
  PatternMatcher matcher(state, subject, check_bytes(state, 2), true);
  if (matcher.search(search_start(state, subject))) return matcher.push_captures();
  lua_pushnil(state);
  return 1;
}

/// Has the subject, the pattern and the offset as upvalues.
int next_match(lua_State* state) {
  PatternMatcher matcher(state, to_bytes(state, lua_upvalueindex(1)), to_bytes(state, lua_upvalueindex(2)), false);
  if (!matcher.search(lua_tointeger(state, lua_upvalueindex(3)))) return 0;
  lua_pushinteger(state, static_cast<lua_Integer>(matcher.next()));
  lua_replace(state, lua_upvalueindex(3));
  return matcher.push_captures();
}

int string_gmatch(lua_State* state) {
  check_bytes(state, 1);
  check_bytes(state, 2);
  lua_settop(state, 2);
  lua_pushinteger(state, 0);
  lua_pushcclosure(state, next_match, 3);
  return 1;
}

void expand_replacement(lua_State* state, const PatternMatcher& matcher, BytesView text, Buffer& out) {
  for (std::size_t at = 0; (at = text.find('%')) != BytesView::npos;
       text.remove_prefix(std::min(at + 2, text.size()))) {
    out.append(text.substr(0, at));
    const char escaped = at + 1 < text.size() ? text[at + 1] : '\0';
    if (escaped >= '1' && escaped <= '9') {
      matcher.push_capture(escaped - '1');
      out.append(to_bytes(state, -1));
      lua_pop(state, 1);
    } else {
      out.append(escaped == '0' ? matcher.whole() : BytesView(&escaped, 1));
    }
  }
  out.append(text);
}

/// Appends the replacement that the third argument of gsub gives for a match.
void append_replacement(lua_State* state, const PatternMatcher& matcher, Buffer& out) {
  charge(state, cost::value);
  if (lua_isstring(state, 3)) return expand_replacement(state, matcher, to_bytes(state, 3), out);
  if (lua_istable(state, 3)) {
    matcher.push_capture(0);
    lua_gettable(state, 3);
  } else {
    lua_pushvalue(state, 3);
    lua_call(state, matcher.push_captures(), 1);
  }
  const bool replaced = lua_toboolean(state, -1);
  if (replaced && !lua_isstring(state, -1))
    luaL_error(state, "invalid replacement value (a %s)", luaL_typename(state, -1));
  out.append(replaced ? to_bytes(state, -1) : matcher.whole());
  lua_pop(state, 1);
}

int string_gsub(lua_State* state) {
  const BytesView subject = check_bytes(state, 1);
  PatternMatcher matcher(state, subject, check_bytes(state, 2), true);
  const int limit = std::min(luaL_optint(state, 4, INT32_MAX), matcher.anchored() ? 1 : INT32_MAX);
  luaL_argcheck(state, lua_isstring(state, 3) || lua_istable(state, 3) || lua_isfunction(state, 3), 3,
                "string/function/table expected");
  Buffer out(state);
  int count = 0;
  std::size_t copied = 0;
  for (std::size_t from = 0; count < limit && matcher.search(from); from = matcher.next(), ++count) {
    out.append(subject.substr(copied, matcher.begin() - copied));
    append_replacement(state, matcher, out);
    copied = matcher.end();
  }
  out.append(subject.substr(copied));
  push_bytes(state, out.view());
  lua_pushinteger(state, count);
  return 2;
}

}  // namespace

void open_patterns(lua_State* state) {
  lua_getglobal(state, "string");
  set_functions(state, {{"find", string_find},
                        {"gfind", string_gmatch},
                        {"gmatch", string_gmatch},
                        {"gsub", string_gsub},
                        {"match", string_match}});
}

}  // namespace starling::redis::lua
