#include "posix/network/socket_calls.h"

#include "base/check.h"
#include "posix/call_filter.h"
#include "posix/descriptor.h"

#include <liburing.h>

#include <algorithm>
#include <cerrno>
#include <sys/socket.h>
#include <utility>

namespace kontiki::posix {
namespace {

constexpr std::size_t kCallsTogetherMin = 4;
constexpr int kCallFlags = MSG_DONTWAIT | MSG_NOSIGNAL;

}  // namespace

SocketCalls::SocketCalls() = default;

SocketCalls::~SocketCalls() {
  if (ring_ != nullptr) io_uring_queue_exit(ring_.get());
}

void SocketCalls::add_send(int socket, Bytes bytes, Done done) {
  if (calls_.size() == kCallsMax) run();
  calls_.push_back({.socket = socket, .sent = bytes, .room = {}, .done = std::move(done)});
}

void SocketCalls::add_receive(int socket, Done done) {
  if (calls_.size() == kCallsMax) run();
  const auto room = rooms_.span().subspan(calls_.size() * kReceivedBytesMax, kReceivedBytesMax);
  calls_.push_back({.socket = socket, .sent = {}, .room = room, .done = std::move(done)});
}

void SocketCalls::run() {
  const std::size_t made = calls_.size() >= kCallsTogetherMin && has_ring() ? call_together() : 0;
  for (Call& call : std::span(calls_).subspan(made)) call_alone(call);
  for (Call& call : calls_) {
    const Bytes bytes = call.room.empty() ? call.sent : call.room;
    call.done(bytes.first(static_cast<std::size_t>(std::max(call.result, 0))), std::max(-call.result, 0));
  }
  calls_.clear();
}

// Kernels before 5.18 refuse IORING_SETUP_SUBMIT_ALL, so they get no ring.
bool SocketCalls::has_ring() {
  if (ring_ != nullptr || is_ring_refused_) return ring_ != nullptr;
  auto ring = std::make_unique<io_uring>();
  is_ring_refused_ = !survives(OptionalCall::kIoUring) ||
                     io_uring_queue_init(kCallsMax, ring.get(), IORING_SETUP_SUBMIT_ALL) != 0;
  if (!is_ring_refused_) ring_ = std::move(ring);
  return !is_ring_refused_;
}

// Returns the number of calls that the kernel has taken. They are the first ones.
std::size_t SocketCalls::call_together() {
  for (Call& call : calls_) {
    io_uring_sqe* request = io_uring_get_sqe(ring_.get());
    if (call.room.empty()) {
      io_uring_prep_send(request, call.socket, call.sent.data(), call.sent.size(), kCallFlags);
    } else {
      io_uring_prep_recv(request, call.socket, call.room.data(), call.room.size(), MSG_DONTWAIT);
    }
    io_uring_sqe_set_data(request, &call);
  }
  const auto taken = static_cast<std::size_t>(std::max(io_uring_submit(ring_.get()), 0));
  for (std::size_t ended = 0; ended < taken;) {
    io_uring_cqe* end = nullptr;
    const int waited = io_uring_wait_cqe(ring_.get(), &end);
    if (waited == -EINTR) continue;
    CHECK(waited == 0, "a system that takes a call tells of its end");
    static_cast<Call*>(io_uring_cqe_get_data(end))->result = end->res;
    io_uring_cqe_seen(ring_.get(), end);
    ++ended;
  }
  // The other calls are still in the ring, and its next use would make them again.
  if (taken < calls_.size()) {
    io_uring_queue_exit(std::exchange(ring_, nullptr).get());
    is_ring_refused_ = true;
  }
  return taken;
}

void SocketCalls::call_alone(Call& call) {
  const ssize_t n = retried([&] {
    return call.room.empty() ? ::send(call.socket, call.sent.data(), call.sent.size(), kCallFlags)
                             : ::recv(call.socket, call.room.data(), call.room.size(), MSG_DONTWAIT);
  });
  call.result = n < 0 ? -errno : static_cast<int>(n);
}

}  // namespace kontiki::posix
