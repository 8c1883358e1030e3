#include "gateway/handlers/arguments.hpp"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>

#include "base/request_name.hpp"
#include "format/msgpack_reader.hpp"
#include "ring/ring.hpp"

namespace starling::gateway {

namespace {

using protocol::Type;

constexpr std::size_t options_max = 64;

std::string_view noun_of(const Option& option) { return option.noun.empty() ? option.name : option.noun; }

QuorumLevel::Kind level_named(BytesView word) {
  using enum QuorumLevel::Kind;
  return word == "one" ? one : word == "quorum" ? quorum : word == "all" ? all : standard;
}

bool is_never_ignored(BytesView name) {
  const auto matches = [&](const Option* one) { return one->never_ignored && one->name == name; };
  return std::ranges::any_of(protocol::methods, [&](const Method& method) {
    return std::ranges::any_of(method.options, matches) || std::ranges::any_of(method.parameters, matches);
  });
}

/// Returns whether one of the first `count` entries of a map has this name.
bool has_entry(wire::Reader entries, std::size_t count, BytesView name) {
  for (; count > 0; --count, entries.skip())
    if (entries.bytes() == name) return true;
  return false;
}

}  // namespace

Arguments::Arguments(BytesView params, const Method& method) : method_(method) {
  const std::size_t positional_count = method.parameters.size();
  wire::Reader reader(params);
  const std::size_t count = reader.array();
  if (!reader.ok()) {
    fail(ErrorCode::malformed, "the parameters must be an array");
  } else if (count < positional_count || count > positional_count + 1) {
    fail(ErrorCode::malformed, fmt::format("this method takes {} parameters and then an options map, not {} in all",
                                           positional_count, count));
  } else {
    for (const Option* parameter : method.parameters) {
      const bool is_option =
          count == positional_count && reader.peek() == wire::Kind::map && method.options.contains(parameter);
      is_option ? read_options(reader) : add(*parameter, reader);
      if (is_option && !has(*parameter)) fail(ErrorCode::malformed, fmt::format("{} is missing", parameter->name));
    }
    if (count > positional_count) read_options(reader);
    check_exclusions();
    if (reader.ok()) size_ = params.size() - reader.rest().size();
  }
}

void Arguments::read_options(wire::Reader& reader) {
  if (reader.nil()) return;
  if (reader.peek() == wire::Kind::array) {
    if (reader.array() == 0) return;
    has_nested_ = true;  // only its first item is read
  }
  const std::size_t count = reader.map();
  if (count > options_max) return fail(ErrorCode::invalid, fmt::format("at most {} options", options_max));
  const wire::Reader entries = reader;
  for (std::size_t i = 0; i < count && reader.ok() && !error_; ++i) {
    const BytesView name = reader.bytes();
    if (!reader.ok()) return fail(ErrorCode::malformed, "the name of an option must be a str");
    const Option* option = method_.find_option(name);
    if ((option == nullptr || has(*option)) && has_entry(entries, i, name))
      return fail(ErrorCode::malformed, fmt::format("the option {} is there twice", quoted(name)));
    if (!reader.nil()) option != nullptr ? add(*option, reader) : check_unknown(name, skip(reader));
  }
  if (!reader.ok()) fail(ErrorCode::malformed, "the options must be a map");
}

void Arguments::check_unknown(BytesView name, BytesView encoded) {
  constexpr BytesView packed_false = "\xc2";
  if (encoded == packed_false || name == protocol::timeout_ms.name) return;  // libraries send a timeout with every call
  if (!method_.strict && !is_never_ignored(name)) return;
  const std::string lacking = name == protocol::dry_run.name ? "dry run" : "option " + quoted(name);
  fail(ErrorCode::invalid, fmt::format("{} has no {}: nothing was done", method_.name, lacking));
}

void Arguments::check_exclusions() {
  for (const Argument& given : std::span(given_).first(count_)) {
    const Option* other = given.option->excludes;
    if (other != nullptr && given.number != 0 && (other->type == Type::opaque ? has(*other) : flag(*other)))
      fail(ErrorCode::invalid,
           fmt::format("{} and {} exclude each other: send one of them", given.option->name, other->name));
  }
}

void Arguments::add(const Option& option, wire::Reader& reader) {
  const Argument given = read(option, reader);
  if (!has(option) && given.option != nullptr) {
    given_.at(count_++) = given;
    given_bits_ |= bit_of(option);
  } else if (find(option).number != given.number) {
    fail(ErrorCode::invalid, fmt::format("{} is both a parameter and an option: send one of them", option.name));
  }
}

Arguments::Argument Arguments::read(const Option& option, wire::Reader& reader) {
  switch (option.type) {
    case Type::flag:
      if (reader.peek() != wire::Kind::boolean)
        fail(ErrorCode::malformed, fmt::format("{} must be true or false", option.name));
      return {&option, reader.boolean()};
    case Type::number:
    case Type::duration:
    case Type::ttl:
    case Type::checksum: return {&option, read_number(option, reader, option.min, option.max)};
    case Type::integer:
      if (reader.peek() == wire::Kind::negative) return {&option, wire::read_head(reader.skip()).number};
      return {&option, read_number(option, reader, 0, INT64_MAX)};
    case Type::bytes:
    case Type::opaque: return {&option, 0, read_bytes(reader, option)};
    case Type::choice: {
      const BytesView word = read_bytes(reader, option);
      if (std::ranges::count(option.choices, word) == 0)
        fail(ErrorCode::invalid,
             fmt::format("{} must be '{}', not {}", option.name, fmt::join(option.choices, "' or '"), quoted(word)));
      return {&option, 0, word};
    }
    case Type::request_id: {
      if (reader.peek() == wire::Kind::bytes) {
        const BytesView text = reader.bytes();
        return {&option, request_of_words(text), text};
      }
      const std::uint64_t id = reader.natural();
      if (!reader.ok()) fail(ErrorCode::malformed, "request_id must be an integer, str or bin");
      if (id == 0) fail(ErrorCode::invalid, "request_id must not be 0");
      return {&option, id};
    }
    case Type::level:
    case Type::level_or_flag:
    case Type::level_or_default: return read_level(option, reader);
    case Type::list:
    case Type::one_or_list: return {&option, 0, skip(reader)};
    case Type::any: break;
  }
  return {&option, 0, wire::Reader(skip(reader)).bytes()};
}

BytesView Arguments::skip(wire::Reader& reader) {
  has_nested_ |= reader.peek() == wire::Kind::array || reader.peek() == wire::Kind::map;
  return reader.skip();
}

Arguments::Argument Arguments::read_level(const Option& option, wire::Reader& reader) {
  if (option.type == Type::level_or_flag && reader.peek() == wire::Kind::boolean)
    return {reader.boolean() ? &option : nullptr};
  // How many replicas there are, only the coordinator knows; it refuses what is above.
  if (reader.peek() != wire::Kind::bytes) return {&option, read_number(option, reader, 1, ring::replicas_max)};
  const BytesView word = reader.bytes();
  if (level_named(word) == QuorumLevel::Kind::standard && (option.type != Type::level_or_default || word != "default"))
    fail(ErrorCode::invalid,
         fmt::format("{} must be a number, 'one', 'quorum' or 'all', not {}", option.name, quoted(word)));
  return {&option, 0, word};
}

std::uint64_t Arguments::read_number(const Option& option, wire::Reader& reader, std::uint64_t min, std::uint64_t max) {
  const wire::Reader before = reader;
  const std::uint64_t value = reader.natural(max);
  if (reader.ok() && value >= min) return value;
  const wire::Kind kind = before.peek();
  const bool is_parameter = method_.parameters.contains(&option);
  if (kind != wire::Kind::natural && (is_parameter || kind != wire::Kind::negative)) {
    const bool natural = is_parameter && option.type != Type::integer;
    fail(ErrorCode::malformed,
         fmt::format("{} must be {}", noun_of(option), natural ? "a natural number" : "an integer"));
  }
  const std::string from = is_parameter ? "at most" : fmt::format("from {} to", min);
  fail(ErrorCode::invalid, fmt::format("{} must be {} {}", noun_of(option), from, max));
  return min;
}

BytesView Arguments::read_bytes(BytesView encoded, const Option& option) {
  wire::Reader reader(encoded);
  return read_bytes(reader, option);
}

BytesView Arguments::read_bytes(wire::Reader& reader, const Option& option) {
  const BytesView found = reader.bytes();
  if (!reader.ok()) fail(ErrorCode::malformed, fmt::format("{} must be str or bin", noun_of(option)));
  if (found.size() <= option.max) return found;
  fail(ErrorCode::invalid,
       fmt::format("the {} has {} bytes; at most {} are allowed", option.name, found.size(), option.max));
  return {};
}

std::vector<BytesView> Arguments::read_items(BytesView encoded, const Option& option) {
  wire::Reader reader(encoded);
  if (option.type == Type::one_or_list && reader.peek() == wire::Kind::bytes) return {encoded};
  const std::size_t count = reader.array();
  if (!reader.ok()) fail(ErrorCode::malformed, fmt::format("{} must be an array", noun_of(option)));
  if (count > option.max)
    fail(ErrorCode::invalid, fmt::format("{} are {}; at most {} are allowed", noun_of(option), count, option.max));
  std::vector<BytesView> found(error_ ? 0 : count);
  for (BytesView& item : found) item = reader.skip();
  return found;
}

void Arguments::fail(ErrorCode code, std::string message) {
  if (!error_) error_ = Error{code, std::move(message)};
}

const Arguments::Argument& Arguments::search(const Option& option) const {
  return *std::ranges::find(given_.begin(), given_.begin() + count_, &option, &Argument::option);
}

QuorumLevel Arguments::level(const Option& option) const {
  const Argument& given = find(option);
  return {given.number != 0 ? QuorumLevel::Kind::number : level_named(given.bytes),
          static_cast<std::uint32_t>(given.number)};
}

std::vector<BytesView> Arguments::items(const Option& option) {
  return has(option) ? read_items(bytes(option), option) : std::vector<BytesView>();
}

ring::Key Arguments::key(BytesView name, Result<ring::Key> (*make)(BytesView, BytesView)) {
  if (has(protocol::in_collection)) {
    const auto item = ring::Key::make_item(bytes(protocol::bucket), bytes(protocol::in_collection), name);
    return item ? item->atomic_item() : value_or_fail(item);
  }
  if (has(protocol::collection))
    return value_or_fail(ring::Key::make_item(bytes(protocol::bucket), bytes(protocol::collection), name));
  return value_or_fail(make(bytes(protocol::bucket), name));
}

}  // namespace starling::gateway
