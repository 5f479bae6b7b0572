// The kernel tells of each change of a socket once. No byte and no end of a stream may be missed for that.
#include "posix/readiness.h"

#include "unit/posix/network_test.h"

#include <gtest/gtest.h>

#include <netinet/in.h>
#include <sys/eventfd.h>
#include <sys/socket.h>

namespace kontiki::posix {
namespace {

class CountingWatcher : public Watcher {
 public:
  void ready(std::uint32_t /*events*/) override { ++told; }
  int told = 0;
  const Descriptor bell{::eventfd(1, EFD_CLOEXEC)};
};

TEST(Readiness, AWatcherThatIsRemovedIsNotToldOfAnEarlierEvent) {
  Readiness readiness;
  std::array<CountingWatcher, 2> watchers;
  for (CountingWatcher& one : watchers) ASSERT_TRUE(readiness.add(one.bell.number(), EPOLLIN, one));
  ASSERT_EQ(readiness.look(), 2U);
  readiness.remove(watchers[1].bell.number(), watchers[1]);
  while (readiness.tell_next()) {
  }
  EXPECT_EQ(watchers[0].told, 1);
  EXPECT_EQ(watchers[1].told, 0);
  EXPECT_EQ(readiness.look(), 0U);
}

// The server has a plain socket as its client. All that `send` does has arrived before the server's loop looks.
class ArrivedTogetherTest : public NetworkTest {
 protected:
  void arrive(const std::function<void(int)>& send) {
    Awaited<bool> accepted;
    listen([&](std::size_t /*loop*/, ConnectionPtr connection) {
      accepted_[0].push_back(std::move(connection));
      accepted.set(true);
    });
    sockaddr_in to{};
    to.sin_family = AF_INET;
    to.sin_port = htons(listener_->address().port);
    to.sin_addr.s_addr = htonl(INADDR_LOOPBACK);
    ASSERT_EQ(::connect(socket.number(), reinterpret_cast<const sockaddr*>(&to), sizeof to), 0);
    ASSERT_TRUE(accepted.wait());
    server_loop_.run([&] { send(socket.number()); });
  }
  // Returns "end" at the end of the stream, and "none" if the read is still pending after some seconds.
  std::string read_text(std::size_t size) {
    auto text = std::make_shared<std::promise<std::string>>();
    auto got = text->get_future();
    server_loop_.run([&] {
      accepted_[0].front()->read_exactly(
          size, [text](Bytesful bytes) { text->set_value(std::string(bytes ? bytes->text() : "end")); });
    });
    return got.wait_for(std::chrono::seconds(20)) == std::future_status::ready ? got.get() : "none";
  }
  std::string take(std::size_t size) {
    const auto bytes = server_loop_.run([&] { return accepted_[0].front()->take_received(size); });
    return std::string(bytes ? bytes->text() : "none");
  }

  const Descriptor socket{::socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0)};
};

TEST_F(ArrivedTogetherTest, TheEndBehindAFewBytesIsSeen) {
  arrive([](int client) {
    ASSERT_EQ(::send(client, "abc", 3, 0), 3);
    ASSERT_EQ(::shutdown(client, SHUT_WR), 0);
  });
  EXPECT_EQ(read_text(3), "abc");
  EXPECT_EQ(read_text(1), "end");
}

TEST_F(ArrivedTogetherTest, BytesBehindAFullBufferAreRead) {
  const std::string text = pattern(40'000);
  arrive([&](int client) { ASSERT_EQ(::send(client, text.data(), text.size(), 0), std::ssize(text)); });
  for (std::size_t at = 0; at < text.size(); at += 64)
    ASSERT_TRUE(read_text(64) == text.substr(at, 64)) << at;
}

TEST_F(ArrivedTogetherTest, ReceivedBytesAreTakenWholeOrNotAtAll) {
  arrive([](int client) { ASSERT_EQ(::send(client, "abcdef", 6, 0), 6); });
  EXPECT_EQ(read_text(1), "a");
  EXPECT_EQ(take(2), "bc");
  EXPECT_EQ(take(4), "none");
  EXPECT_EQ(read_text(3), "def");
}

}  // namespace
}  // namespace kontiki::posix
