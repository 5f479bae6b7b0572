// SocketCalls: small sends and receives of many sockets, made in one system call (io_uring). No call waits, and none is
// under way after run(). Without io_uring, and for a few sockets, each has a system call of its own. Part of a
// LoopContext, and used on its thread.
#pragma once

#include "base/slice.h"

#include <cstddef>
#include <functional>
#include <memory>
#include <span>
#include <vector>

struct io_uring;

namespace kontiki::posix {

class SocketCalls {
 public:
  static constexpr std::size_t kCallsMax = 64;  // a further call runs those before it
  static constexpr std::size_t kReceivedBytesMax = 2U << 10;

  // Gets the bytes that were sent or received, or an error number. The bytes are valid during the call. It must not add
  // a call.
  using Done = std::move_only_function<void(Bytes bytes, int error)>;

  SocketCalls();
  ~SocketCalls();
  SocketCalls(const SocketCalls&) = delete;
  SocketCalls& operator=(const SocketCalls&) = delete;

  // The socket and the bytes must last until `done` runs.
  void add_send(int socket, Bytes bytes, Done done);
  void add_receive(int socket, Done done);
  // Makes the added calls in their order.
  void run();

 private:
  struct Call {
    int socket = -1;
    Bytes sent;                 // empty in a receive
    std::span<std::byte> room;  // empty in a send
    Done done;
    int result = 0;  // bytes, or a negative error number
  };
  bool has_ring();
  std::size_t call_together();
  static void call_alone(Call& call);

  std::vector<Call> calls_;
  Buffer rooms_{kCallsMax * kReceivedBytesMax};
  std::unique_ptr<io_uring> ring_;  // made by the first run() of many calls
  bool is_ring_refused_ = false;
};

}  // namespace kontiki::posix
