#include "format/msgpack_scan.hpp"

#include <string>

namespace starling::wire {

void MsgpackScan::restart() {
  at_ = 0;
  wanted_ = 1;
  open_.clear();
}

Result<std::optional<std::size_t>> MsgpackScan::advance(BytesView bytes) {
  while (wanted_ > 0) {
    if (at_ >= bytes.size()) return std::nullopt;
    const Head head = read_head(bytes.substr(at_));
    if (head.kind == Kind::cut) return std::nullopt;
    if (head.kind == Kind::forbidden) return fail(ErrorCode::malformed, "not MessagePack, or an extension type");
    at_ += head.own_bytes();
    const std::uint64_t others = wanted_ - 1;
    wanted_ = others + head.items();
    // Every value still to come takes at least a byte.
    if (at_ + wanted_ > limits_.bytes_max)
      return fail(ErrorCode::malformed, "longer than the limit of " + std::to_string(limits_.bytes_max) + " bytes");
    if (head.kind == Kind::array || head.kind == Kind::map) {
      while (!open_.empty() && open_.back() > others) open_.pop_back();
      if (open_.size() == limits_.depth_max)
        return fail(ErrorCode::malformed, "nested deeper than " + std::to_string(limits_.depth_max));
      open_.push_back(others);
    }
  }
  if (at_ > bytes.size()) return std::nullopt;
  return at_;
}

}  // namespace starling::wire
