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
  taken_ += at + value.size();
  parts_.push_back(output_.substr(0, at));
  parts_.push_back(std::move(value));
  output_.erase(0, at);
}

void Conversation::take_output(Bytes& into) {
  while (has_output()) take_output_part(into);
}

void Conversation::take_output_part(Bytes& into) {
  if (parts_.empty()) taken_ += output_.size();
  Bytes& part = parts_.empty() ? output_ : parts_.front();
  if (into.empty())
    std::swap(into, part);
  else
    into.append(part);
  if (!parts_.empty()) {
    parts_.erase(parts_.begin());
    return;
  }
  output_.clear();
  if (output_.capacity() > kept_bytes) release(output_);
}

void Conversation::wrote(std::size_t bytes) {
  ensure(bytes <= taken_, "more was written than was taken");
  taken_ -= bytes;
  channel_.account();
}

}  // namespace starling::gateway
