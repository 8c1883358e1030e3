#include "redis/entry.hpp"

#include <utility>

namespace starling::redis {

wire::AtomicOperation put_operation(Bytes value, Expiry expiry) {
  wire::AtomicOperation put{.kind = wire::AtomicOperation::Kind::put, .value = std::move(value)};
  switch (expiry.kind) {
    case Expiry::Kind::bucket_default: break;
    case Expiry::Kind::keep: put.keep_ttl = true; break;
    case Expiry::Kind::never: put.ttl_ms = 0; break;
    case Expiry::Kind::after: put.ttl_ms = expiry.ms; break;
    case Expiry::Kind::at: put.expires = expiry.ms; break;
  }
  return put;
}

Entry::Entry(wire::AtomicResult read)
    : version_(read.version), now_ms_(read.now_ms), ttl_ms_(read.ttl_ms), deadline_(read.expires) {
  if (read.found()) value_ = std::move(read.value);
}

std::optional<std::int64_t> Entry::expires(Expiry::Kind form) const {
  using enum Expiry::Kind;
  if (expiry_.kind == form) return expiry_.ms;
  if (expiry_.kind == after) return expiry_.ms + now_ms_;
  if (expiry_.kind == at) return expiry_.ms - now_ms_;
  if (expiry_.kind == keep && deadline_ != 0) return form == at ? deadline_ : ttl_ms_;
  return std::nullopt;
}

Bytes& Entry::modify() {
  changed_ = true;
  return value_ ? *value_ : value_.emplace();
}

void Entry::set_expiry(Expiry expiry) {
  using enum Expiry::Kind;
  if (expiry.kind == keep) return;
  if ((expiry.kind == after && expiry.ms <= 0) || (expiry.kind == at && expiry.ms <= now_ms_)) return remove();
  expiry_ = expiry;
  changed_ = true;
}

void Entry::remove() {
  value_.reset();
  expiry_ = {};
  changed_ = version_ != 0;
}

std::optional<wire::AtomicOperation> Entry::take_write() {
  if (!changed_) return std::nullopt;
  wire::AtomicOperation write{.kind = wire::AtomicOperation::Kind::remove};
  if (value_) write = put_operation(*std::move(value_), expiry_);
  write.if_version = version_;
  return write;
}

}  // namespace starling::redis
