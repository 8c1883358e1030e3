#include "sites/runner/request_delta.hpp"

#include <algorithm>
#include <utility>

#include "base/byte_stream.hpp"
#include "base/compression.hpp"
#include "base/hash.hpp"

namespace starling::sites {
namespace {

/// No MessagePack value begins with this byte. The hash of the base and the compressed request follow.
constexpr BytesView delta_mark = "\xc1";
constexpr std::size_t base_bytes_max = 512 * 1024;
constexpr std::size_t all_bases_bytes_max = 4 * 1024 * 1024;
constexpr std::size_t bases_max = 512;

bool can_be_base(BytesView request) {
  return request.size() >= compressible_bytes_min && request.size() <= base_bytes_max;
}

}  // namespace

Bytes DeltaSender::shorten(const Series& series, const Bytes& request) {
  const auto base = bases_.extract(series);
  const auto compressed = base && can_be_base(request) ? compress_like(request, base.mapped()) : std::nullopt;
  if (!compressed) return request;
  ByteWriter out(delta_mark.size() + sizeof(std::uint64_t) + compressed->size());
  out.bytes(delta_mark);
  out.fixed64(hash64(base.mapped()));
  out.bytes(*compressed);
  return std::move(out).take();
}

void DeltaSender::on_answered(const Series& series, Bytes request) {
  if (can_be_base(request)) bases_[series] = std::move(request);
}

Result<Bytes> DeltaReceiver::expand(BytesView received) {
  Result<Bytes> request = received.starts_with(delta_mark) ? apply_delta(received) : Bytes(received);
  if (!request || !can_be_base(*request)) return request;
  bases_.push_front({hash64(*request), *request});
  bytes_ += request->size();
  while (bytes_ > all_bases_bytes_max || bases_.size() > bases_max) {
    bytes_ -= bases_.back().request.size();
    bases_.pop_back();
  }
  return request;
}

Result<Bytes> DeltaReceiver::apply_delta(BytesView delta) {
  ByteReader in(delta.substr(delta_mark.size()));
  const auto base = std::ranges::find(bases_, in.fixed64(), &Base::hash);
  if (base == bases_.end()) return fail(unknown_base, "this node lacks the request's base: send it in full");
  Result<Bytes> request = decompress(in.rest(), base_bytes_max, base->request);
  bytes_ -= base->request.size();
  bases_.erase(base);
  return request;
}

}  // namespace starling::sites
