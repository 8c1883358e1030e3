#include "base/slice.hpp"

#include <functional>

namespace starling {

Slice Slice::large_part(BytesView bytes) const {
  const BytesView whole = *this;
  const std::less_equal<> not_after;  // also orders the addresses of different buffers
  if (!shared_ || !not_after(whole.begin(), bytes.begin()) || !not_after(bytes.end(), whole.end()))
    return share(Bytes(bytes));
  Slice part = *this;
  part.shared_->bytes = bytes;
  return part;
}

}  // namespace starling
