// A client that usually waits for each answer gets its TCP acknowledgement late in the turn, but gets it.
#include "posix/descriptor.h"
#include "posix/posix_clock.h"
#include "unit/posix/network_test.h"

#include <gtest/gtest.h>

#include <bit>
#include <netinet/in.h>
#include <string_view>
#include <sys/socket.h>

namespace kontiki::posix {
namespace {

class AcknowledgingTest : public NetworkTest {
 protected:
  ~AcknowledgingTest() override { stop(); }

  void answer_questions(env::Connection& connection) {
    connection.read_exactly(1, [this, &connection](const Bytesful& byte) {
      if (!byte) return;
      if (byte->text() == "?") connection.send({Slice::copy_of("!")});
      answer_questions(connection);
    });
  }

  // Nagle's algorithm holds each byte back until the one before it is acknowledged.
  static void ask(const Descriptor& client, std::string_view bytes) {
    for (const char& byte : bytes) ASSERT_EQ(::write(client.number(), &byte, 1), 1);
    char answer = 0;
    ASSERT_EQ(::read(client.number(), &answer, 1), 1);
  }
};

TEST_F(AcknowledgingTest, ARareSecondRequestDoesNotWaitForTheKernelsTimer) {
  listen([this](std::size_t loop, ConnectionPtr connection) {
    connection->acknowledge_at_once();
    answer_questions(*accepted_.at(loop).emplace_back(std::move(connection)));
  });
  const Descriptor client(::socket(AF_INET, SOCK_STREAM, 0));
  sockaddr_in to{};
  to.sin_family = AF_INET;
  to.sin_port = htons(listener_->address().port);
  to.sin_addr.s_addr = htonl(INADDR_LOOPBACK);
  ASSERT_EQ(::connect(client.number(), std::bit_cast<const sockaddr*>(&to), sizeof to), 0);
  constexpr int kRounds = 30;
  const PosixClock clock;
  int late = 0;
  for (int round = 0; round < kRounds; ++round) {
    for (int i = 0; i < 20; ++i) ask(client, "?");
    const std::int64_t started_us = clock.monotonic_us();
    ask(client, ".?");
    late += clock.monotonic_us() - started_us > 30'000 ? 1 : 0;
  }
  EXPECT_LT(late, kRounds / 2);
}

}  // namespace
}  // namespace kontiki::posix
