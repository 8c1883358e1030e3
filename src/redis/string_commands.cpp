#include "gateway/redis/key_commands.hpp"

#include <array>
#include <cctype>
#include <cerrno>
#include <charconv>
#include <cmath>
#include <cstdlib>
#include <limits>
#include <string>

#include <fmt/format.h>

#include "gateway/operation.hpp"
#include "gateway/redis/parser.hpp"
#include "redis/resp.hpp"
#include "ring/bucket_defaults.hpp"

namespace starling::redis::key_commands {

namespace {

using Atomic = wire::AtomicOperation::Kind;

/// Enough for any long double in fixed notation.
constexpr std::size_t float_bytes_max = std::size_t{5} * 1024;

Reply value_of(const Entry& entry) { return entry.value() ? Reply(resp::bulk(*entry.value())) : std::nullopt; }

Result<> check_value_size(std::size_t bytes) {
  if (bytes <= wire::atomic_value_bytes_max) return {};
  return fail(ErrorCode::invalid,
              fmt::format("string exceeds maximum allowed size: a value has at most {} bytes, not {}",
                          wire::atomic_value_bytes_max, bytes));
}

// --- Times ---

std::unexpected<Error> invalid_time(std::string_view command) {
  return fail(ErrorCode::invalid, fmt::format("invalid expire time in '{}' command", command));
}

/// `unit` is a command or option. Those that begin with "p" count milliseconds, and those that end in "at" from 1970.
Result<Expiry> parse_time(std::string_view command, std::string_view unit, BytesView text) {
  const auto number = to_integer(text);
  if (!number) return resp::not_an_integer();
  Expiry expiry{unit.ends_with("at") ? Expiry::Kind::at : Expiry::Kind::after};
  if (__builtin_mul_overflow(*number, unit.starts_with('p') ? 1 : 1000, &expiry.ms) ||
      std::cmp_greater(expiry.ms, expiry.kind == Expiry::Kind::at ? integer_max : ring::ttl_ms_max))
    return invalid_time(command);
  return expiry;
}

/// The options of EXPIRE.
struct ExpireCondition {
  bool nx{}, xx{}, gt{}, lt{};

  bool holds(std::optional<std::int64_t> present, std::int64_t wanted) const {
    if (!present) return !xx && !gt;
    return !nx && (!gt || wanted > *present) && (!lt || wanted < *present);
  }
};

Result<ExpireCondition> parse_expire_condition(Operands options) {
  ExpireCondition is;
  for (const Bytes& word : options) {
    const Bytes name = lowercase(word);
    bool* flag = name == "nx"   ? &is.nx
                 : name == "xx" ? &is.xx
                 : name == "gt" ? &is.gt
                 : name == "lt" ? &is.lt
                                : nullptr;
    if (flag == nullptr) return fail(ErrorCode::invalid, "Unsupported option " + word);
    *flag = true;
  }
  if (is.nx && (is.xx || is.gt || is.lt))
    return fail(ErrorCode::invalid, "NX and XX, GT or LT options at the same time are not compatible");
  if (is.gt && is.lt) return fail(ErrorCode::invalid, "GT and LT options at the same time are not compatible");
  return is;
}

// --- The options of SET and GETEX ---

/// One of several options that exclude each other. The name is empty if none was given.
struct Choice {
  Bytes name{};
  BytesView operand{};
};

struct SetOptions {
  Choice condition{};
  Choice lifetime{};
  bool get{};
};

Result<SetOptions> parse_set_options(std::string_view command, Operands words) {
  const bool sets = command == "set";
  SetOptions options;
  for (auto word = words.begin(); word != words.end(); ++word) {
    const Bytes name = lowercase(*word);
    if (sets && name == "get") {
      options.get = true;
      continue;
    }
    const bool timed = name == "ex" || name == "px" || name == "exat" || name == "pxat";
    const bool conditional = sets && (name == "nx" || name == "xx" || name == "ifeq");
    if (!timed && !conditional && name != (sets ? "keepttl" : "persist")) return resp::syntax_error();
    Choice& choice = conditional ? options.condition : options.lifetime;
    if (!choice.name.empty() && choice.name != name) return resp::syntax_error();
    if ((timed || name == "ifeq") && ++word == words.end()) return resp::syntax_error();
    choice = {name, *word};
  }
  return options;
}

Result<Expiry> expiry_of(std::string_view command, const Choice& lifetime) {
  if (lifetime.name.empty()) return Expiry{};
  if (lifetime.name == "keepttl") return Expiry{Expiry::Kind::keep};
  if (lifetime.name == "persist") return Expiry{Expiry::Kind::never};
  auto expiry = parse_time(command, lifetime.name, lifetime.operand);
  if (expiry && expiry->ms <= 0) return invalid_time(command);
  return expiry;
}

bool holds(const Choice& condition, const Entry& entry) {
  if (condition.name == "ifeq") return entry.value() == condition.operand;
  return condition.name.empty() || entry.value().has_value() == (condition.name == "xx");
}

Result<Edit> assign(std::string_view command, BytesView value, const SetOptions& options, const Reply& done = resp::ok,
                    const Reply& skipped = {}) {
  const auto expiry = expiry_of(command, options.lifetime);
  if (!expiry) return std::unexpected(expiry.error());
  if (auto fits = check_value_size(value.size()); !fits) return std::unexpected(fits.error());
  Edit edit{[=, lifetime = *expiry](Entry& entry) {
    const bool applies = holds(options.condition, entry);
    Reply reply = options.get ? value_of(entry) : applies ? done : skipped;
    if (applies) {
      entry.modify() = value;
      entry.set_expiry(lifetime);
    }
    return reply;
  }};
  const bool if_absent = options.condition.name == "nx";
  if (options.get || !(if_absent || options.condition.name.empty())) return edit;
  edit.shortcut = put_operation(Bytes(value), *expiry);
  if (if_absent) edit.shortcut.if_version = 0;
  edit.shortcut_reply = done;
  return edit;
}

// --- Floats, read and written as by Redis ---

std::optional<long double> to_float(const Bytes& text) {
  if (text.empty() || text.size() >= float_bytes_max || std::isspace(static_cast<unsigned char>(text[0])) != 0)
    return std::nullopt;
  char* end = nullptr;
  errno = 0;
  const long double number = std::strtold(text.c_str(), &end);
  const bool out_of_range = errno == ERANGE && (std::isinf(number) || number == 0);
  if (end != text.data() + text.size() || out_of_range || std::isnan(number)) return std::nullopt;
  return number;
}

Bytes float_text(long double number) {
  constexpr int decimals = 17;
  std::array<char, float_bytes_max> buffer{};
  Bytes text(buffer.data(),
             std::to_chars(buffer.begin(), buffer.end(), number, std::chars_format::fixed, decimals).ptr);
  text.erase(text.find_last_not_of('0') + 1);
  if (text.ends_with('.')) text.pop_back();
  return text == "-0" ? "0" : text;
}

Reply remove_if(bool condition, Entry& entry) {
  if (condition) entry.remove();
  return resp::integer(condition);
}

}  // namespace

// --- Reads ---

Result<Edit> get(std::string_view, Operands) { return Edit{value_of}; }

Result<Edit> exists(std::string_view, Operands) {
  return Edit{[](Entry& entry) { return resp::integer(entry.value().has_value()); }};
}

Result<Edit> length(std::string_view, Operands) {
  return Edit{[](Entry& entry) { return resp::integer(entry.value() ? entry.value()->size() : 0); }};
}

Result<Edit> type(std::string_view, Operands) {
  return Edit{[](Entry& entry) { return entry.value() ? "+string\r\n" : "+none\r\n"; }};
}

Result<Edit> ttl(std::string_view name, Operands) {
  return Edit{[name](Entry& entry) {
    if (!entry.value()) return resp::integer(-2);
    const auto ms = entry.expires(name.ends_with("ttl") ? Expiry::Kind::after : Expiry::Kind::at);
    if (!ms) return resp::integer(-1);
    return resp::integer(name.starts_with('p') ? *ms : (*ms + 500) / 1000);
  }};
}

// --- Values ---

Result<Edit> set(std::string_view name, Operands operands) {
  const auto options = parse_set_options(name, operands.subspan(1));
  return options ? assign(name, operands[0], *options) : std::unexpected(options.error());
}

Result<Edit> setnx(std::string_view name, Operands operands) {
  return assign(name, operands[0], {.condition = {"nx"}}, resp::integer(1), resp::integer(0));
}

Result<Edit> setex(std::string_view name, Operands operands) {
  return assign(name, operands[1], {.lifetime = {Bytes(name), operands[0]}});
}

Result<Edit> getset(std::string_view name, Operands operands) { return assign(name, operands[0], {.get = true}); }

Result<Edit> append(std::string_view, Operands operands) {
  return Edit{[suffix = BytesView(operands[0])](Entry& entry) {
    const auto fits = check_value_size(suffix.size() + (entry.value() ? entry.value()->size() : 0));
    return fits ? resp::integer(entry.modify().append(suffix).size()) : resp::error(fits.error());
  }};
}

Result<Edit> increment(std::string_view name, Operands operands) {
  const auto amount = operands.empty() ? 1 : to_integer(operands[0]);
  if (!amount) return resp::not_an_integer();
  const bool subtracts = name.starts_with("decr");
  if (subtracts && amount == std::numeric_limits<std::int64_t>::min())
    return fail(ErrorCode::invalid, "decrement would overflow");
  const std::int64_t addend = subtracts ? -*amount : *amount;
  const auto apply = [addend](Entry& entry) {
    const auto before = entry.value() ? to_integer(*entry.value()) : 0;
    if (!before) return resp::error(resp::not_an_integer().error());
    std::int64_t sum = 0;
    if (__builtin_add_overflow(*before, addend, &sum))
      return resp::error("ERR", "increment or decrement would overflow");
    entry.modify() = std::to_string(sum);
    return resp::integer(sum);
  };
  return Edit{apply, {.kind = Atomic::add, .addend = addend}};
}

Result<Edit> increment_float(std::string_view, Operands operands) {
  return Edit{[addend = to_float(operands[0])](Entry& entry) {
    const auto before = entry.value() ? to_float(*entry.value()) : 0;
    if (!before || !addend) return resp::error("ERR", "value is not a valid float");
    if (!std::isfinite(*before + *addend)) return resp::error("ERR", "increment would produce NaN or Infinity");
    return resp::bulk(entry.modify() = float_text(*before + *addend));
  }};
}

// --- Deletion and expiry ---

Result<Edit> del(std::string_view, Operands) {
  const auto apply = [](Entry& entry) { return remove_if(entry.value().has_value(), entry); };
  return Edit{apply, {.kind = Atomic::remove}, resp::integer(1)};
}

Result<Edit> delifeq(std::string_view, Operands operands) {
  return Edit{[operands](Entry& entry) { return remove_if(entry.value() == operands[0], entry); }};
}

Result<Edit> getdel(std::string_view, Operands) {
  return Edit{[](Entry& entry) {
    Reply reply = value_of(entry);
    entry.remove();
    return reply;
  }};
}

Result<Edit> getex(std::string_view name, Operands operands) {
  if (operands.empty()) return get(name, operands);
  const auto options = parse_set_options(name, operands);
  if (!options) return std::unexpected(options.error());
  return Edit{[expiry = expiry_of(name, options->lifetime)](Entry& entry) -> Reply {
    Reply reply = value_of(entry);
    if (!reply) return reply;
    if (!expiry) return resp::error(expiry.error());
    if (expiry->kind != Expiry::Kind::never || entry.expires(Expiry::Kind::at)) entry.set_expiry(*expiry);
    return reply;
  }};
}

Result<Edit> expire(std::string_view name, Operands operands) {
  const auto condition = parse_expire_condition(operands.subspan(1));
  if (!condition) return std::unexpected(condition.error());
  const auto expiry = parse_time(name, name, operands[0]);
  if (!expiry) return std::unexpected(expiry.error());
  const auto apply = [when = *condition, wanted = *expiry](Entry& entry) {
    const bool applies = entry.value() && when.holds(entry.expires(wanted.kind), wanted.ms);
    if (applies) entry.set_expiry(wanted);
    return resp::integer(applies);
  };
  if (operands.size() > 1 || expiry->kind != Expiry::Kind::after || expiry->ms <= 0) return Edit{apply};
  return Edit{apply, {.kind = Atomic::touch, .ttl_ms = expiry->ms}, resp::integer(1)};
}

Result<Edit> persist(std::string_view, Operands) {
  return Edit{[](Entry& entry) {
    const bool expires = entry.expires(Expiry::Kind::at).has_value();
    if (expires) entry.set_expiry({Expiry::Kind::never});
    return resp::integer(expires);
  }};
}

}  // namespace starling::redis::key_commands
