// Many small sends and receives in one system call, and on systems that forbid io_uring.
#include "posix/network/socket_calls.h"

#include "posix/descriptor.h"
#include "unit/posix/network_test.h"

#include <gtest/gtest.h>
#include <liburing.h>

#include <array>
#include <cerrno>
#include <cstddef>
#include <deque>
#include <linux/filter.h>
#include <linux/seccomp.h>
#include <string>
#include <sys/prctl.h>
#include <sys/socket.h>
#include <sys/syscall.h>
#include <thread>
#include <vector>

namespace kontiki::posix {
namespace {

constexpr std::size_t kManySockets = (2 * SocketCalls::kCallsMax) + 9;

// The system call is forbidden on this thread from now on.
void forbid(std::uint32_t system_call, std::uint32_t action = SECCOMP_RET_ERRNO | EPERM) {
  std::array<sock_filter, 4> filter{{{BPF_LD | BPF_W | BPF_ABS, 0, 0, offsetof(seccomp_data, nr)},
                                     {BPF_JMP | BPF_JEQ | BPF_K, 0, 1, system_call},
                                     {BPF_RET | BPF_K, 0, 0, action},
                                     {BPF_RET | BPF_K, 0, 0, SECCOMP_RET_ALLOW}}};
  const sock_fprog program{filter.size(), filter.data()};
  ASSERT_EQ(::prctl(PR_SET_NO_NEW_PRIVS, 1L, 0L, 0L, 0L), 0);
  ASSERT_EQ(::prctl(PR_SET_SECCOMP, long{SECCOMP_MODE_FILTER}, &program), 0);
}

bool has_io_uring() {
  if (::prctl(PR_GET_SECCOMP) != 0) return false;
  io_uring ring{};
  if (io_uring_queue_init(1, &ring, IORING_SETUP_SUBMIT_ALL) != 0) return false;
  io_uring_queue_exit(&ring);
  return true;
}

enum class Forbidden { kNothing, kRing, kSubmission, kSingleCalls };

class SocketCallsTest : public testing::TestWithParam<Forbidden> {
 protected:
  struct Outcome {
    std::string bytes;
    int error = 0;
    bool operator==(const Outcome&) const = default;
  };

  // The sockets are blocking ones.
  void SetUp() override {
    if (GetParam() == Forbidden::kSingleCalls && !has_io_uring())
      GTEST_SKIP() << "this system has no io_uring";
    while (near_.size() < kManySockets) {
      std::array<int, 2> ends{};
      ASSERT_EQ(::socketpair(AF_UNIX, SOCK_STREAM, 0, ends.data()), 0);
      near_.emplace_back(ends[0]);
      far_.emplace_back(ends[1]);
    }
  }

  template <typename Work>
  void on_restricted_thread(Work work) {
    std::thread([&] {
      if (GetParam() == Forbidden::kRing) forbid(SYS_io_uring_setup, SECCOMP_RET_KILL_PROCESS);
      receive_from_all();  // makes the ring, so the other filters meet it
      if (GetParam() == Forbidden::kSubmission) forbid(SYS_io_uring_enter);
      if (GetParam() == Forbidden::kSingleCalls) forbid(SYS_sendto);
      if (GetParam() == Forbidden::kSingleCalls) forbid(SYS_recvfrom);
      work();
    }).join();
  }

  static SocketCalls::Done noted_in(std::vector<Outcome>& outcomes) {
    return [&outcomes](Bytes bytes, int error) { outcomes.push_back({std::string(as_text(bytes)), error}); };
  }
  std::vector<Outcome> send_to_all(const std::vector<Outcome>& texts) {
    std::vector<Outcome> outcomes;
    for (std::size_t i = 0; i < kManySockets; ++i)
      calls_.add_send(near_[i].number(), as_bytes(texts[i].bytes), noted_in(outcomes));
    calls_.run();
    return outcomes;
  }
  std::vector<Outcome> receive_from_all() {
    std::vector<Outcome> outcomes;
    for (const Descriptor& socket : far_) calls_.add_receive(socket.number(), noted_in(outcomes));
    calls_.run();
    return outcomes;
  }
  static std::vector<Outcome> each(const Outcome& outcome) {
    std::vector<Outcome> all(kManySockets, outcome);
    return all;
  }

  std::deque<Descriptor> near_;
  std::deque<Descriptor> far_;
  SocketCalls calls_;
};

TEST_P(SocketCallsTest, EachSocketGetsItsOwnBytesOnce) {
  std::vector<Outcome> texts;
  while (texts.size() < kManySockets)
    texts.push_back({std::to_string(texts.size()) + pattern(texts.size() * 7)});
  on_restricted_thread([&] {
    for (int round = 0; round < 2; ++round) {
      EXPECT_EQ(send_to_all(texts), texts);
      EXPECT_EQ(receive_from_all(), texts);
      EXPECT_EQ(receive_from_all(), each({"", EAGAIN}));
    }
  });
}

TEST_P(SocketCallsTest, TheRestOfALongReceiveStaysInTheSocket) {
  const std::string first = pattern(SocketCalls::kReceivedBytesMax);
  on_restricted_thread([&] {
    send_to_all(each({first + "rest"}));
    EXPECT_EQ(receive_from_all(), each({first}));
    EXPECT_EQ(receive_from_all(), each({"rest"}));
  });
}

TEST_P(SocketCallsTest, AFullSocketTakesAPartAndThenNothing) {
  const int room = 4096;
  for (const Descriptor& socket : near_)
    ASSERT_EQ(::setsockopt(socket.number(), SOL_SOCKET, SO_SNDBUF, &room, sizeof room), 0);
  const std::string text = pattern(64U << 10);
  on_restricted_thread([&] {
    for (const Outcome& part : send_to_all(each({text}))) {
      EXPECT_GT(part.bytes.size(), 0U);
      EXPECT_LT(part.bytes.size(), text.size());
    }
    EXPECT_EQ(send_to_all(each({text})), each({"", EAGAIN}));
  });
}

TEST_P(SocketCallsTest, AnEndedSocketDisturbsNoOther) {
  ASSERT_EQ(::shutdown(near_[5].number(), SHUT_WR), 0);
  on_restricted_thread([&] {
    std::vector<Outcome> expected = each({"x"});
    expected[5] = {"", EPIPE};
    EXPECT_EQ(send_to_all(each({"x"})), expected);
    expected[5] = {"", 0};
    EXPECT_EQ(receive_from_all(), expected);
  });
}

INSTANTIATE_TEST_SUITE_P(Systems, SocketCallsTest,
                         testing::Values(Forbidden::kNothing, Forbidden::kRing, Forbidden::kSubmission,
                                         Forbidden::kSingleCalls));

class ManyConnectionsTest : public NetworkTest {
 protected:
  ~ManyConnectionsTest() override { stop(); }

  void connect_all() {
    while (clients_.size() < kManySockets) {
      auto connection = connect(listener_->address());
      ASSERT_TRUE(connection);
      clients_.push_back(std::move(*connection));
    }
  }

  std::vector<ConnectionPtr> clients_;
};

TEST_F(ManyConnectionsTest, AllSendsHaveLeftWhenTheNextTaskRuns) {
  listen_echo();
  connect_all();
  Awaited<std::size_t> unsent;
  client_loop_.run([&] {
    for (const ConnectionPtr& client : clients_) client->send({Slice::copy_of("last words")});
    client_loop_.executor().post([&] {
      std::size_t bytes = 0;
      for (const ConnectionPtr& client : clients_) bytes += client->unsent_bytes();
      unsent.set(bytes);
    });
  });
  EXPECT_EQ(unsent.wait(), 0U);
}

// The sizes lie on both sides of the room of a receive, and some sends have a second piece.
TEST_F(ManyConnectionsTest, AnswersThatArriveTogetherReachTheirConnections) {
  listen_echo();
  connect_all();
  for (std::size_t round = 0; round < 4; ++round) {
    std::vector<std::string> sent;
    std::vector<std::string> read(kManySockets);
    std::size_t left = kManySockets;
    Awaited<bool> all;
    client_loop_.run([&] {
      for (std::size_t i = 0; i < kManySockets; ++i) {
        const std::string head = std::to_string(i + 1000);
        const std::string rest = pattern((i + round) % 3 == 0 ? 0 : SocketCalls::kReceivedBytesMax - 50 + i);
        sent.push_back(head + rest);
        if (i % 2 == 0) clients_[i]->send({Slice::copy_of(head)});
        clients_[i]->send({Slice::copy_of(i % 2 == 0 ? rest : sent[i])});
        clients_[i]->read_exactly(head.size(), [&, i, size = rest.size()](const Bytesful& first) {
          read[i] = first.value().text();
          clients_[i]->read_exactly(size, [&, i](const Bytesful& second) {
            read[i] += second.value().text();
            if (--left == 0) all.set(true);
          });
        });
      }
    });
    ASSERT_TRUE(all.wait());
    EXPECT_EQ(read, sent);
  }
}

}  // namespace
}  // namespace kontiki::posix
