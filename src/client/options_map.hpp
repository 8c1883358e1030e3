#pragma once

#include <utility>

#include "client/request.hpp"
#include "wire/msgpack_packer.hpp"

/// Packs the parameters of a request.
namespace starling::client {

/// A map whose size is known only when its last entry is.
class OptionsMap {
 public:
  OptionsMap() : entries_(std::exchange(spare, {})) { entries_.clear(); }
  ~OptionsMap() { spare.swap(entries_); }
  OptionsMap(const OptionsMap&) = delete;
  OptionsMap& operator=(const OptionsMap&) = delete;

  void add_number(std::string_view name, std::uint64_t value) { entry(name).pack(value); }
  void add_flag(std::string_view name, bool value = true) { entry(name).pack(value); }
  /// Sends a negative time as it is, for the node to refuse.
  void add_ttl(std::optional<std::chrono::milliseconds> ttl) {
    if (ttl) entry("ttl_ms").pack(ttl->count());
  }
  void add_bytes(std::string_view name, std::string_view value) {
    if (!value.empty()) wire::pack_bin(entry(name), value);
  }
  void add_list(std::string_view name, const std::set<std::string>& values) {
    if (values.empty()) return;
    entry(name).pack_array(static_cast<std::uint32_t>(values.size()));
    for (const std::string& value : values) wire::pack_bin(packer_, value);
  }
  void add_level(std::string_view name, const api::Level& level) {
    switch (level.kind) {
      case api::Level::Kind::standard: break;
      case api::Level::Kind::one: wire::pack_str(entry(name), "one"); break;
      case api::Level::Kind::quorum: wire::pack_str(entry(name), "quorum"); break;
      case api::Level::Kind::all: wire::pack_str(entry(name), "all"); break;
      case api::Level::Kind::number: add_number(name, level.count); break;
    }
  }
  void add_terms(const RequestTerms& terms) {
    if (terms.timeout.count() > 0) add_number("timeout_ms", static_cast<std::uint64_t>(terms.timeout.count()));
    if (terms.request_id != 0) add_number("request_id", terms.request_id);
  }

  std::size_t size() const { return entries_.size(); }
  void finish(wire::Packer& packer, Bytes& out) const {
    packer.pack_map(count_);
    out.append(entries_);
  }

 private:
  wire::Packer& entry(std::string_view name) {
    ++count_;
    wire::pack_str(packer_, name);
    return packer_;
  }

  /// There is one map for every request: its memory is taken once.
  inline static thread_local Bytes spare;

  Bytes entries_;
  wire::BytesSink sink_{entries_};
  wire::Packer packer_{sink_};
  std::uint32_t count_{};
};

inline std::size_t item_bytes(std::string_view bytes) { return bytes.size(); }
inline std::size_t item_bytes(std::int64_t number) { return sizeof number; }
inline void pack_item(wire::Packer& packer, std::string_view bytes) { wire::pack_bin(packer, bytes); }
inline void pack_item(wire::Packer& packer, std::int64_t number) { packer.pack(number); }

/// Returns one array of `items`, which are byte strings or integers, and the options.
template <class... Items>
Bytes pack_params_in(Bytes params, const OptionsMap& options, Items... items) {
  constexpr std::size_t head = 5;  // of an array, a map or a byte string, at the most
  params.reserve(2 * head + options.size() + (0 + ... + (head + item_bytes(items))));
  wire::BytesSink sink(params);
  wire::Packer packer(sink);
  packer.pack_array(sizeof...(items) + 1);
  (pack_item(packer, items), ...);
  options.finish(packer, params);
  return params;
}

template <class... Items>
Bytes pack_params(const OptionsMap& options, Items... items) {
  return pack_params_in({}, options, items...);
}

}  // namespace starling::client
