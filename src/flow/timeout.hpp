#pragma once

#include "flow/control.hpp"

namespace starling::flow {

/// The timeout of a message to a peer. It follows the link's progress, as Control::is_overdue() describes, so that
/// nothing is sent again behind its first copy.
class Timeout {
 public:
  void start(Instant now, Duration length) { due_ = (began_ = now) + (length_ = length); }
  /// Returns when to call has_elapsed() next.
  Instant due() const { return due_; }

  bool has_elapsed(NodeId peer, const port::View& view, port::Outbox& out) {
    if (view.now < due_) return false;
    if (is_overdue(view, peer, began_, length_, out)) return true;
    due_ = view.now + length_ / 8;
    return false;
  }

 private:
  Instant began_;
  Duration length_{};
  Instant due_;
};

}  // namespace starling::flow
