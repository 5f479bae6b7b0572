// Handshakes run in their order, and the event loop serves other work between them.

#include "posix/handshake_queue.h"

#include "posix/asio_executor.h"

#include <gtest/gtest.h>

#include <chrono>
#include <string>

namespace kontiki::posix {
namespace {

TEST(HandshakeQueue, GivesTheLoopBackBetweenSlowSteps) {
  AsioExecutor executor;
  const auto queue = std::make_shared<HandshakeQueue>(executor);
  std::string order;
  executor.post([&] {
    for (const char name : std::string("abc"))
      queue->add([&, name] {
        const auto until = std::chrono::steady_clock::now() + std::chrono::milliseconds(2);
        while (std::chrono::steady_clock::now() < until) {
        }
        order += name;
        executor.post([&] { order += '.'; });
      });
    queue->add([&] { executor.stop(); });
  });
  executor.run();
  EXPECT_EQ(order, "a.b.c.");
}

}  // namespace
}  // namespace kontiki::posix
