#include "runtime/net/socket_calls.hpp"

#include <liburing.h>
#include <sched.h>

#include <cerrno>

#include "base/ensure.hpp"

namespace starling::runtime {

namespace {

constexpr int flags = MSG_DONTWAIT | MSG_NOSIGNAL;

void make_alone(SocketCall& call) {
  do {
    if (call.pieces != nullptr)
      call.result = sendmsg(call.socket, call.pieces, flags);
    else if (call.kind == SocketCall::Kind::write)
      call.result = send(call.socket, call.data, call.size, flags);
    else
      call.result = recv(call.socket, call.data, call.size, flags);
  } while (call.result < 0 && errno == EINTR);
  if (call.result < 0) call.result = -errno;
}

bool knows_both_calls(io_uring& ring) {
  io_uring_probe* probe = io_uring_get_probe_ring(&ring);
  if (probe == nullptr) return false;
  const bool known =
      io_uring_opcode_supported(probe, IORING_OP_SEND) != 0 && io_uring_opcode_supported(probe, IORING_OP_RECV) != 0;
  io_uring_free_probe(probe);
  return known;
}

}  // namespace

struct SocketCalls::Ring {
  io_uring of_kernel{};
  ~Ring() { io_uring_queue_exit(&of_kernel); }
};

SocketCalls::SocketCalls(Way way) {
  io_uring ring{};
  if (way == Way::one_by_one || io_uring_queue_init(calls_max, &ring, 0) != 0) return;
  ring_ = std::make_unique<Ring>(ring);
  if (!knows_both_calls(ring_->of_kernel)) ring_.reset();
}

SocketCalls::~SocketCalls() = default;

void SocketCalls::make(std::span<SocketCall> calls) {
  ensure(calls.size() <= calls_max, "more calls than the ring has places for");
  if (!ring_ || calls.size() == 1) {
    for (SocketCall& call : calls) make_alone(call);
    return;
  }
  io_uring* ring = &ring_->of_kernel;
  for (SocketCall& call : calls) {
    io_uring_sqe* entry = io_uring_get_sqe(ring);
    if (call.pieces != nullptr)
      io_uring_prep_sendmsg(entry, call.socket, call.pieces, flags);
    else if (call.kind == SocketCall::Kind::write)
      io_uring_prep_send(entry, call.socket, call.data, call.size, flags);
    else
      io_uring_prep_recv(entry, call.socket, call.data, call.size, flags);
    io_uring_sqe_set_data(entry, &call);
  }
  // The kernel takes calls in order. If it leaves any, the ring is given up for plain system calls.
  io_uring_submit_and_wait(ring, static_cast<unsigned>(calls.size()));
  const std::size_t submitted = calls.size() - io_uring_sq_ready(ring);
  for (std::size_t done = 0; done < submitted; ++done) {
    io_uring_cqe* completion = nullptr;
    // These calls never block, so they complete even if waiting fails.
    while (io_uring_wait_cqe(ring, &completion) != 0) sched_yield();
    static_cast<SocketCall*>(io_uring_cqe_get_data(completion))->result = completion->res;
    io_uring_cqe_seen(ring, completion);
  }
  if (submitted == calls.size()) return;
  ring_.reset();
  make(calls.subspan(submitted));
}

}  // namespace starling::runtime
