// Connection::has_dropped_bytes, over TCP and over TLS.
#include "unit/posix/plain_or_tls.h"

#include <gtest/gtest.h>

#include <cstddef>
#include <optional>
#include <utility>

namespace kontiki::posix {
namespace {

class DroppedBytes : public PlainOrTls {
 protected:
  static constexpr std::size_t kReadBytes = 1000;

  // The server reads kReadBytes, and resets the connection.
  void send_until_reset(std::size_t bytes) {
    listen([this](std::size_t loop, ConnectionPtr connection) {
      env::Connection& kept = *accepted_[loop].emplace_back(std::move(connection));
      kept.read_exactly(kReadBytes, [&kept](const Bytesful&) { kept.abort(); });
    });
    connect_client();
    send(pattern(bytes));
    Awaited<bool> has_ended;
    client_loop_.run([&] { client_->read_some(1, [&](const Bytesful& got) { has_ended.set(!got); }); });
    ASSERT_EQ(has_ended.wait(), true);
  }
  std::optional<bool> has_dropped() {
    Awaited<bool> result;
    client_loop_.run(
        [&] { client_->when_unsent_at_most(0, [&] { result.set(client_->has_dropped_bytes()); }); });
    return result.wait();
  }
};

TEST_P(DroppedBytes, AResetBehindTheLastByteDropsOnlyLaterOnes) {
  send_until_reset(kReadBytes);
  EXPECT_EQ(has_dropped(), false);
  send("late");
  EXPECT_EQ(has_dropped(), true);
}

TEST_P(DroppedBytes, AResetDropsTheQueue) {
  send_until_reset(48U << 20);
  EXPECT_EQ(has_dropped(), true);
}

INSTANTIATE_TEST_SUITE_P(PlainAndTls, DroppedBytes, testing::Bool());

}  // namespace
}  // namespace kontiki::posix
