#include "format/msgpack_reader.hpp"

namespace starling::wire {

BytesView Reader::skip() {
  const BytesView from = rest_;
  // Counts instead of recursing, so that depth costs nothing.
  for (std::uint64_t wanted = 1; wanted > 0 && ok_; --wanted) {
    const Head head = read_head(rest_);
    wanted += head.items();
    if (head.kind == Kind::cut || head.kind == Kind::forbidden || head.own_bytes() > rest_.size())
      fail();
    else
      rest_.remove_prefix(head.own_bytes());
  }
  return ok_ ? from.substr(0, from.size() - rest_.size()) : BytesView{};
}

}  // namespace starling::wire
