// HandshakeQueue: the turns of the TLS handshakes that one listener has on one executor. A handshake takes milliseconds
// of a core. The queue gives the event loop back between them, so that the links to other brokers are served.
//
// Shared by the listener and its connections; used on that executor only. It holds one task for each connection at most.
#pragma once

#include "env/executor.h"

#include <deque>
#include <memory>
#include <vector>

namespace kontiki::posix {

class HandshakeQueue : public std::enable_shared_from_this<HandshakeQueue> {
 public:
  explicit HandshakeQueue(env::Executor& executor) : executor_(executor) {}
  // One for each executor.
  static std::vector<std::shared_ptr<HandshakeQueue>> for_each(const std::vector<env::Executor*>& executors);

  // Runs the step later, in the order of the calls.
  void add(env::Task step);

 private:
  void run();

  env::Executor& executor_;
  std::deque<env::Task> steps_;
  bool is_running_ = false;  // or will be
};

}  // namespace kontiki::posix
