#include "client/request.hpp"

#include "format/msgpack_packer.hpp"

namespace starling::client {
namespace {

static_assert(protocol::options_max <= wire::MapHeader::entries_max);

void pack_item(wire::Packer& packer, std::string_view bytes) { wire::pack_bin(packer, bytes); }
void pack_item(wire::Packer& packer, Text name) { wire::pack_str(packer, name.text); }
void pack_item(wire::Packer& packer, std::integral auto number) { packer.pack(number); }
void pack_item(wire::Packer& packer, std::span<const std::string> names) {
  packer.pack_array(static_cast<std::uint32_t>(names.size()));
  for (const std::string& name : names) wire::pack_str(packer, name);
}

/// Returns enough for the usual options too, and more after a large value, which is expensive to move.
std::size_t capacity_for(std::span<const Parameter> parameters) {
  std::size_t size = 0;
  for (const Parameter& parameter : parameters)
    if (const auto* bytes = std::get_if<std::string_view>(&parameter)) size += bytes->size();
  return size + std::clamp<std::size_t>(size / 8, 128, 4096);
}

}  // namespace

/// Counts and names an option. Its value goes to `packer`.
struct Request::Entry {
  Entry(Request& request, const protocol::Option& option) : sink(request.params_) {
    request.options_.count_entry(request.params_);
    wire::pack_str(packer, option.name);
  }

  wire::BytesSink sink;
  wire::Packer packer{sink};
};

void Request::begin(const protocol::Method& method, std::span<const Parameter> parameters) {
  method_ = &method;
  params_.clear();
  params_.reserve(capacity_for(parameters));
  wire::BytesSink sink(params_);
  wire::Packer packer(sink);
  packer.pack_array(static_cast<std::uint32_t>(parameters.size() + 1));
  for (const Parameter& parameter : parameters) std::visit([&](auto item) { pack_item(packer, item); }, parameter);
  options_ = wire::MapHeader(params_);
}

bool Request::check(const protocol::Option& option) {
  if (method_->options.contains(&option)) return true;
  if (method_->strict || option.never_ignored) refused_ = &option;
  return false;
}

void Request::pack(const protocol::Option& option, bool flag) {
  if (option.type == protocol::Type::choice) return pack(option, option.choices[flag ? 0 : 1]);
  Entry(*this, option).packer.pack(flag);
}

void Request::pack(const protocol::Option& option, std::uint64_t number) { Entry(*this, option).packer.pack(number); }

void Request::pack(const protocol::Option& option, std::chrono::milliseconds time) {
  Entry(*this, option).packer.pack(time.count());
}

void Request::pack(const protocol::Option& option, std::string_view bytes) {
  Entry entry(*this, option);
  wire::pack_bin(entry.packer, bytes);
}

void Request::pack(const protocol::Option& option, const api::Level& level) {
  if (level.kind == api::Level::Kind::number) return pack(option, level.count);
  Entry entry(*this, option);
  wire::pack_str(entry.packer, level_name(level));
}

void Request::pack(const protocol::Option& option, const std::set<std::string>& list) {
  Entry entry(*this, option);
  entry.packer.pack_array(static_cast<std::uint32_t>(list.size()));
  for (const std::string& item : list) wire::pack_bin(entry.packer, item);
}

Request hello_request(std::string_view client_name, std::string_view token) {
  Request hello(protocol::method("hello"), {});
  hello.add(protocol::errors, std::string_view("map"));
  hello.add(protocol::client_name, client_name);
  hello.add(protocol::token, token);
  hello.add(protocol::knows_types, true);
  return hello;
}

void append_request(Bytes& out, std::uint32_t msgid, const Request& request) {
  wire::BytesSink sink(out);
  wire::Packer packer(sink);
  packer.pack_array(4).pack(0U).pack(msgid);
  wire::pack_str(packer, request.method().name);
  out.append(request.params());
}

void append_clock(Bytes& out, std::uint64_t connected_ms) {
  wire::BytesSink sink(out);
  wire::Packer packer(sink);
  wire::pack_str(packer.pack_array(3).pack(2U), "clock");
  packer.pack_array(1).pack(connected_ms);
}

}  // namespace starling::client
