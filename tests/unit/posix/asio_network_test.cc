// The promises of env/network.h over loopback TCP, with the server and the client on threads of their own.
#include "posix/network/asio_network.h"

#include "posix/posix_clock.h"
#include "unit/posix/network_test.h"

#include <gtest/gtest.h>

#include <atomic>
#include <cstring>
#include <dlfcn.h>
#include <map>
#include <netdb.h>
#include <netinet/in.h>
#include <set>
#include <string>
#include <sys/resource.h>
#include <sys/socket.h>
#include <unistd.h>

// The name service, which answers for slow.test only once it may: with this machine.
static std::atomic<bool> may_answer = false;
static std::atomic<int> asked = 0;
extern "C" int getaddrinfo(const char* name, const char* service, const addrinfo* hints, addrinfo** found) {
  using Call = int(const char*, const char*, const addrinfo*, addrinfo**);
  static auto* const real = reinterpret_cast<Call*>(::dlsym(RTLD_NEXT, "getaddrinfo"));
  if (name == nullptr || std::strcmp(name, "slow.test") != 0) return real(name, service, hints, found);
  ++asked;
  may_answer.wait(false);
  return real("127.0.0.1", service, hints, found);
}

namespace kontiki::posix {
namespace {

using AsioNetworkTest = NetworkTest;

// A client that leaves Nagle's algorithm on, as librdkafka does, and has two small requests under way. Its
// kernel keeps the second one back until the first is acknowledged, and ours acknowledges after 40 ms at
// least.
TEST_F(AsioNetworkTest, AClientThatWaitsForAcknowledgementsIsNotHeldUp) {
  std::function<void(env::Connection&)> answer_pairs = [&](env::Connection& connection) {
    connection.read_exactly(2, [&](Bytesful bytes) {
      if (!bytes) return;
      connection.send({bytes->sub(0, 1)});
      answer_pairs(connection);
    });
  };
  listen([&](std::size_t loop, ConnectionPtr connection) {
    env::Connection& kept = *connection;
    accepted_[loop].push_back(std::move(connection));
    kept.acknowledge_at_once();
    answer_pairs(kept);
  });
  const int client = ::socket(AF_INET, SOCK_STREAM, 0);
  sockaddr_in to{};
  to.sin_family = AF_INET;
  to.sin_port = htons(listener_->address().port);
  to.sin_addr.s_addr = htonl(INADDR_LOOPBACK);
  ASSERT_EQ(::connect(client, reinterpret_cast<const sockaddr*>(&to), sizeof to), 0);
  constexpr int kRounds = 50;  // the first dozen are acknowledged at once in any case
  char byte = 'x';
  PosixClock clock;
  int late = 0;
  for (int i = 0; i < kRounds; ++i) {
    const std::int64_t started_us = clock.monotonic_us();
    ASSERT_EQ(::write(client, &byte, 1), 1);
    ASSERT_EQ(::write(client, &byte, 1), 1);
    ASSERT_EQ(::read(client, &byte, 1), 1);
    late += clock.monotonic_us() - started_us > 20'000 ? 1 : 0;
  }
  EXPECT_LT(late, kRounds / 3);
  ::close(client);
}

class ImpatientNetworkTest : public AsioNetworkTest {
 protected:
  ImpatientNetworkTest() : AsioNetworkTest(2'000'000) {}
};

// A receiver that never reads stands for a path that takes nothing any more: the kernel gives up on both
// alike.
TEST_F(ImpatientNetworkTest, AConnectionThatTakesNothingAnyMoreIsOver) {
  listen(
      [&](std::size_t loop, ConnectionPtr connection) { accepted_[loop].push_back(std::move(connection)); });
  connect_client();
  send(std::string(64u << 20, 'x'));
  const auto got = read(1);
  ASSERT_FALSE(got);
  EXPECT_EQ(got.error(), NetworkError::kClosed);
}

TEST_F(AsioNetworkTest, WhatIsReceivedAndSentIsCounted) {
  listen_echo();
  connect_client();
  const std::uint64_t before = AsioNetwork::transferred_bytes();
  send(pattern(100'000));
  ASSERT_TRUE(read(100'000));
  for (Loop* loop : {&server_loop_, &server_loop2_}) loop->run([] {});  // they have counted what they sent
  EXPECT_EQ(AsioNetwork::transferred_bytes() - before, 4u * 100'000);
}

TEST_F(AsioNetworkTest, AFastReaderTakesOnlySoMuchInOneTurn) {
  constexpr std::size_t kBytes = 64u << 20;
  listen([this](std::size_t loop, ConnectionPtr connection) {
    accepted_[loop].push_back(std::move(connection));
    read_on(*accepted_[loop].back());
  });
  connect_client();
  std::size_t unsent = kBytes, most_in_a_turn = 0;
  Awaited<bool> done;
  std::function<void()> look = [&] {  // once between two turns of the connection
    most_in_a_turn = std::max(most_in_a_turn, unsent - client_->unsent_bytes());
    unsent = client_->unsent_bytes();
    if (unsent == 0) return done.set(true);
    client_loop_.executor().post([&] { look(); });
  };
  client_loop_.run([&] {
    client_->send(std::vector<Slice>(16, Slice::copy_of(std::string(kBytes / 16, 'x'))));
    look();
  });
  ASSERT_TRUE(done.wait());
  EXPECT_GT(most_in_a_turn, 0u);
  EXPECT_LE(most_in_a_turn, 256u << 10);
}

TEST_F(AsioNetworkTest, AStreamGoesOnOnTheExecutorThatItWasMovedTo) {
  // More than the kernel takes before the client reads, so that a part of it moves along.
  const std::string answer = pattern(16u << 20);
  Awaited<std::thread::id> moved_to;
  listen([&](std::size_t loop, ConnectionPtr connection) {
    env::Connection& first = *connection;
    accepted_[loop].push_back(std::move(connection));
    first.read_exactly(3, [&, loop](Bytesful) {
      first.send({Slice::copy_of(answer)});
      const std::size_t other = 1 - loop;
      env::Executor& target = (other == 0 ? server_loop_ : server_loop2_).executor();
      target.post([&, other, moved = first.move_to(target)]() mutable {
        env::Connection& second = *accepted_[other].emplace_back(std::move(moved));
        moved_to.set(std::this_thread::get_id());
        echo(second);
      });
    });
  });
  connect_client();
  send("abcdefgh");  // all of it is buffered when the first three bytes are asked for
  EXPECT_EQ(*moved_to.wait(), server_loop2_.run([] { return std::this_thread::get_id(); }));
  EXPECT_EQ(read(answer.size())->text(), answer);
  EXPECT_EQ(read(5)->text(), "defgh");
  send("more");
  EXPECT_EQ(read(4)->text(), "more");
  server_loop_.run([&] { accepted_[0].clear(); });  // what is left of the first is nothing
  send("still");
  EXPECT_EQ(read(5)->text(), "still");
  server_loop2_.run([&] { accepted_[1].clear(); });
  EXPECT_EQ(read(1).error(), NetworkError::kClosed);
}

TEST_F(AsioNetworkTest, ConnectErrorsSayTheirKind) {
  listen_echo();
  const Address address = listener_->address();
  EXPECT_EQ(plain_.listen(address, {&server_loop_.executor()}, {}).error(), NetworkError::kAddressInUse);
  EXPECT_EQ(plain_.listen({"203.0.113.1", 0}, {&server_loop_.executor()}, {}).error(),
            NetworkError::kNotLocal);
  EXPECT_EQ(plain_.listen({"no such name", 0}, {&server_loop_.executor()}, {}).error(),
            NetworkError::kBadAddress);
  listener_.reset();
  EXPECT_EQ(connect(address).error(), NetworkError::kRefused);
  EXPECT_TRUE(plain_.listen(address, {&server_loop_.executor()}, [](std::size_t, ConnectionPtr) {}))
      << "the port is free as soon as the listener is gone";
}

// What a name stands for differs between machines, and between clients.
TEST_F(AsioNetworkTest, ANameIsListenedToOnAllItsAddresses) {
  const auto serve = [](std::size_t, ConnectionPtr) {};
  auto local = plain_.listen({"localhost", 0}, {&server_loop_.executor()}, serve);
  ASSERT_TRUE(local);
  EXPECT_TRUE(connect({"127.0.0.1", (*local)->address().port}));
  EXPECT_TRUE(connect({"localhost", (*local)->address().port}));
  // The machine's own, for which Debian has an address that only the machine itself reaches.
  char name[256] = {};
  ASSERT_EQ(::gethostname(name, sizeof name - 1), 0);
  auto own = plain_.listen({name, 0}, {&server_loop_.executor()}, serve);
  if (!own) {
    EXPECT_EQ(own.error(), NetworkError::kBadAddress) << "nobody knows the machine's name";
    return;
  }
  const std::uint16_t port = (*own)->address().port;
  const auto by_name = connect({name, port});
  ASSERT_TRUE(by_name);
  // Then not only at the address that it stands for.
  if ((*by_name)->remote().starts_with("127.")) {
    EXPECT_TRUE(connect({"127.0.0.2", port}));
  }
}

TEST_F(AsioNetworkTest, AConnectThatNobodyAnswersTimesOut) {
  // A listening socket whose queue is full leaves further connects unanswered.
  const int socket = ::socket(AF_INET, SOCK_STREAM, 0);
  sockaddr_in address{};
  address.sin_family = AF_INET;
  address.sin_addr.s_addr = htonl(INADDR_LOOPBACK);
  ASSERT_EQ(::bind(socket, reinterpret_cast<sockaddr*>(&address), sizeof(address)), 0);
  ASSERT_EQ(::listen(socket, 0), 0);
  socklen_t length = sizeof(address);
  ASSERT_EQ(::getsockname(socket, reinterpret_cast<sockaddr*>(&address), &length), 0);
  const Address to{"127.0.0.1", ntohs(address.sin_port)};
  std::vector<ConnectionPtr> fill;
  std::optional<NetworkError> error;
  for (int i = 0; i < 5 && !error; ++i) {
    auto connection = connect(to, 100'000);
    if (connection) {
      fill.push_back(std::move(*connection));
    } else {
      error = connection.error();
    }
  }
  EXPECT_EQ(error, NetworkError::kTimedOut);
  EXPECT_FALSE(connect({"localhost", to.port}, 100'000)) << "a name ends as well";
  client_loop_.run([&] { fill.clear(); });
  ::close(socket);
}

TEST_F(AsioNetworkTest, NamesAreResolved) {
  listen_echo();
  auto connection = connect({"localhost", listener_->address().port});
  ASSERT_TRUE(connection) << env::to_string(connection.error());
  client_ = std::move(*connection);
  send("x");
  EXPECT_EQ(read(1)->text(), "x");
}

TEST_F(AsioNetworkTest, ANameThatIsNotAnsweredDelaysNoOther) {
  listen_echo();
  const std::uint16_t port = listener_->address().port;
  Awaited<bool> first, second;
  for (Awaited<bool>* done : {&first, &second})
    plain_.connect({"slow.test", port}, client_loop_.executor(), 20'000'000,
                   [done](const auto& connection) { done->set(connection.has_value()); });
  EXPECT_TRUE(connect({"localhost", port}));
  may_answer = true;
  may_answer.notify_all();
  EXPECT_EQ(first.wait(), true);
  EXPECT_EQ(second.wait(), true);
  EXPECT_EQ(asked, 1) << "both have waited for one answer";
  EXPECT_TRUE(connect({"slow.test", port}));
  EXPECT_EQ(asked, 2) << "the next connection asks anew";
}

TEST_F(AsioNetworkTest, AllAddressesAreThoseOfIpv6AsWell) {
  const auto serve = [](std::size_t, ConnectionPtr) {};
  const bool has_ipv6 = plain_.listen({"::1", 0}, {&server_loop_.executor()}, serve).has_value();
  for (const char* everywhere : {"0.0.0.0", "::"}) {
    const auto listener = plain_.listen({everywhere, 0}, {&server_loop_.executor()}, serve);
    ASSERT_TRUE(listener) << everywhere;
    const std::uint16_t port = (*listener)->address().port;
    EXPECT_TRUE(connect({"127.0.0.1", port})) << everywhere;
    EXPECT_EQ(connect({"::1", port}).has_value(), has_ipv6) << everywhere;
  }
}

TEST_F(AsioNetworkTest, WithoutDescriptorsAcceptingPausesAndGoesOnLater) {
#ifndef KONTIKI_JEMALLOC  // builds with sanitizers
  GTEST_SKIP() << "the sanitizers of this build need descriptors themselves";
#endif
  listen_echo();
  // Both ends live in this process: the client's descriptor is made first, then the limit leaves none for the
  // server.
  rlimit before{};
  ASSERT_EQ(::getrlimit(RLIMIT_NOFILE, &before), 0);
  const int raw = ::socket(AF_INET, SOCK_STREAM, 0);
  rlimit none = before;
  none.rlim_cur = static_cast<rlim_t>(raw) + 1;
  ASSERT_EQ(::setrlimit(RLIMIT_NOFILE, &none), 0);
  sockaddr_in address{};
  address.sin_family = AF_INET;
  address.sin_addr.s_addr = htonl(INADDR_LOOPBACK);
  address.sin_port = htons(listener_->address().port);
  const int connected = ::connect(raw, reinterpret_cast<sockaddr*>(&address), sizeof(address));
  // The accept has failed once the listening loop has come round again.
  for (int i = 0; i < 3; ++i) server_loop_.run([] { return 0; });
  ASSERT_EQ(::setrlimit(RLIMIT_NOFILE, &before), 0);
  ASSERT_EQ(connected, 0);
  ASSERT_EQ(::send(raw, "x", 1, 0), 1);
  char byte = 0;
  EXPECT_EQ(::recv(raw, &byte, 1, 0), 1) << "the waiting connection is served after all";
  EXPECT_EQ(byte, 'x');
  ::close(raw);
}

}  // namespace
}  // namespace kontiki::posix
