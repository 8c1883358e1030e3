#include "gateway/conversation.hpp"

#include <utility>

#include "base/ensure.hpp"
#include "base/release.hpp"

namespace starling::gateway {

void Conversation::recheck() {
  if (closing_) return;
  if (const auto allowed = channel_.recheck(); !allowed) expel(allowed.error());
}

void Conversation::feed(BytesView bytes, std::vector<Asked>& asked) {
  channel_.borrow(asked);
  if (!closing_) parse(bytes);
  channel_.poll(asked);
  if (awaits_login() && !closing_ && buffers().input > before_login_bytes_max) {
    const auto verdict = channel_.guard().check_login({});
    if (!verdict) return refuse(verdict.error());
  }
  if (bytes.empty()) return;
  const bool is_large = buffers().input > channel_.gateway().budget.guaranteed;
  if (!is_large && buffers().input <= 2 * UserShare::guaranteed_bytes) return;  // more than one read brings
  if (const auto admitted = is_large ? channel_.admit(0) : channel_.guard().check_bytes(0); !admitted)
    refuse(admitted.error());
}

bool Conversation::end(std::vector<Asked>& asked) {
  const bool owes = on_end();
  channel_.poll(asked);
  return owes;
}

void Conversation::splice_output(std::size_t at, Bytes value) {
  taken_ += value.size();
  splices_.add(at, std::move(value));
}

void Conversation::take_output(Bytes& into) {
  taken_ += output_.size();
  splices_.for_each_piece(output_, [&](BytesView piece) { into.append(piece); });
  splices_.clear();
  output_.clear();
  if (output_.capacity() > kept_bytes) release(output_);
}

void Conversation::take_output(Bytes& into, Splices& splices) {
  if (!into.empty()) return take_output(into);
  taken_ += output_.size();
  std::swap(into, output_);
  std::swap(splices, splices_);
  if (output_.capacity() > kept_bytes) release(output_);
}

void Conversation::wrote(std::size_t bytes) {
  ensure(bytes <= taken_, "more was written than was taken");
  taken_ -= bytes;
  channel_.account();
}

}  // namespace starling::gateway
