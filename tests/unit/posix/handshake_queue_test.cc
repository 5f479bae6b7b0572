// Handshakes run in their order, and the event loop serves other work between them.

#include "posix/tls/handshake_queue.h"

#include "posix/asio_executor.h"
#include "posix/posix_clock.h"

#include <gtest/gtest.h>

#include <string>

namespace kontiki::posix {
namespace {

TEST(HandshakeQueue, GivesTheLoopBackBetweenSlowSteps) {
  AsioExecutor executor;
  const PosixClock clock;
  const auto queue = std::make_shared<HandshakeQueue>(executor);
  std::string order;
  executor.post([&] {
    for (const char name : std::string("abc"))
      queue->add([&, name] {
        const std::int64_t until_us = clock.monotonic_us() + 2'000;
        while (clock.monotonic_us() < until_us) {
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
