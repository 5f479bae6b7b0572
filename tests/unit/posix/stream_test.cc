// The promises of env/network.h that do not depend on what carries the bytes, over TCP and over TLS.
#include "posix/tls/tls_network.h"
#include "unit/posix/certificates.h"
#include "unit/posix/network_test.h"

#include <gtest/gtest.h>

#include <algorithm>
#include <atomic>
#include <map>
#include <mutex>
#include <set>
#include <string>

namespace kontiki::posix {
namespace {

enum class Carrier { kTcp, kTls };

class StreamTest : public NetworkTest, public testing::WithParamInterface<Carrier> {
 protected:
  StreamTest() {
    if (GetParam() == Carrier::kTcp) return;
    certificates_.make_authority("server");
    context_ = std::move(*TlsContext::open(certificates_.of("server", "server")));
    tls_.emplace(plain_, *context_);
    server_network_ = client_network_ = &*tls_;
  }
  ~StreamTest() override { stop(); }

  Certificates certificates_;
  std::unique_ptr<TlsContext> context_;
  std::optional<TlsNetwork> tls_;
};

TEST_P(StreamTest, SmallAndLargeFramesComeBackExactly) {
  listen_echo();
  connect_client();
  for (std::size_t size : {1u, 3u, 8191u, 8192u, 8193u, 32768u, 40000u, 5u << 20}) {
    const std::string sent = pattern(size);
    send(sent.substr(0, size / 2));
    send(sent.substr(size / 2));
    const auto got = read(size);
    ASSERT_TRUE(got) << size;
    EXPECT_EQ(got->text(), sent) << size;
  }
  EXPECT_EQ(read(0)->size(), 0u);
}

TEST_P(StreamTest, WhatWasSentHasLeftWhenTheNextTaskRuns) {
  listen_echo();
  connect_client();
  send("x");  // and both sides know each other
  ASSERT_TRUE(read(1));
  Awaited<std::size_t> unsent;
  client_loop_.run([&] {
    client_->send({Slice::copy_of("to a follower")});
    client_loop_.executor().post([&] { unsent.set(client_->unsent_bytes()); });
  });
  EXPECT_EQ(unsent.wait(), 0u);
}

TEST_P(StreamTest, ManyPipelinedSendsArriveInOrder) {
  listen_echo();
  connect_client();
  std::string expected;
  client_loop_.run([&] {
    for (int i = 0; i < 5000; ++i) {
      const std::string head = std::to_string(i) + ":", body(static_cast<std::size_t>(i % 300), 'b');
      client_->send({Slice::copy_of(head), Slice(), Slice::copy_of(body)});
      expected += head + body;
    }
  });
  const std::size_t half = expected.size() / 2;
  EXPECT_EQ(read(half)->text(), expected.substr(0, half));
  EXPECT_EQ(read(expected.size() - half)->text(), expected.substr(half));
}

TEST_P(StreamTest, AcceptSpreadsConnectionsOverTheExecutorsOnTheirThreads) {
  std::mutex mutex;
  std::map<std::size_t, std::set<std::thread::id>> threads;
  std::vector<std::size_t> order;
  Awaited<bool> all;
  listen([&](std::size_t loop, ConnectionPtr connection) {
    accepted_[loop].push_back(std::move(connection));
    bool complete = false;
    {
      const std::lock_guard lock(mutex);
      threads[loop].insert(std::this_thread::get_id());
      order.push_back(loop);
      complete = order.size() == 8;
    }
    if (complete) all.set(true);  // the test may end now, and the mutex with it
  });
  std::vector<ConnectionPtr> clients;
  for (int i = 0; i < 8; ++i) {
    auto connection = connect(listener_->address());
    ASSERT_TRUE(connection);
    EXPECT_EQ((*connection)->remote(), listener_->address().text());
    clients.push_back(std::move(*connection));
  }
  ASSERT_TRUE(all.wait());
  EXPECT_EQ(std::count(order.begin(), order.end(), 0u), 4);
  EXPECT_EQ(threads[0].size(), 1u);
  EXPECT_EQ(threads[1].size(), 1u);
  EXPECT_NE(*threads[0].begin(), *threads[1].begin());
  client_loop_.run([&] { clients.clear(); });
}

TEST_P(StreamTest, AStreamThatWasClosedIsClosedAfterAMove) {
  listen_echo();
  connect_client();
  Awaited<Bytesful> done;
  ConnectionPtr moved = client_loop_.run([&] {
    client_->close();
    return client_->move_to(server_loop_.executor());
  });
  server_loop_.run([&] { moved->read_exactly(1, [&](Bytesful bytes) { done.set(std::move(bytes)); }); });
  EXPECT_EQ(done.wait()->error(), NetworkError::kClosed);
  server_loop_.run([&] { moved.reset(); });
}

TEST_P(StreamTest, AReaderThatDoesNotReadHoldsTheSenderBack) {
  Awaited<env::Connection*> server;
  listen([&](std::size_t loop, ConnectionPtr connection) {
    accepted_[loop].push_back(std::move(connection));
    server.set(accepted_[loop].back().get());
  });
  connect_client();
  const std::size_t size = 32u << 20;  // more than the kernel takes
  Awaited<bool> low;
  client_loop_.run([&] {
    client_->send({Slice(Buffer(size))});
    client_->when_unsent_at_most(0, [&] { low.set(true); });
  });
  EXPECT_FALSE(low.is_set());
  env::Connection* reader = server.wait().value();
  Awaited<std::size_t> got;
  server_loop_.executor().post(
      [&] { reader->read_exactly(size, [&](Bytesful bytes) { got.set(bytes ? bytes->size() : 0); }); });
  EXPECT_EQ(got.wait(), size);
  EXPECT_TRUE(low.wait());
  EXPECT_EQ(client_loop_.run([&] { return client_->unsent_bytes(); }), 0u);
}

TEST_P(StreamTest, CloseEndsThePendingReadButNotInsideTheCall) {
  listen_echo();
  connect_client();
  Awaited<bool> closed;
  const bool inside = client_loop_.run([&] {
    bool returned = false, early = false;
    client_->read_exactly(
        10, [&closed](Bytesful bytes) { closed.set(!bytes && bytes.error() == NetworkError::kClosed); });
    client_->close();
    early = closed.is_set();
    returned = true;
    return early || !returned;
  });
  EXPECT_FALSE(inside);
  EXPECT_EQ(closed.wait(), true);
  EXPECT_EQ(read(1).error(), NetworkError::kClosed) << "and every later read";
}

TEST_P(StreamTest, APeerThatClosesOrResetsIsSeenAsClosed) {
  listen([&](std::size_t loop, ConnectionPtr connection) {
    connection->send({Slice::copy_of("bye")});
    env::Connection& kept = *connection;
    accepted_[loop].push_back(std::move(connection));
    kept.when_unsent_at_most(0, [&kept] { kept.close(); });
  });
  connect_client();
  EXPECT_EQ(read(3)->text(), "bye");
  EXPECT_EQ(read(1).error(), NetworkError::kClosed);
  for (int i = 0; i < 100; ++i) send(pattern(100'000));  // to nobody: must neither crash nor pile up
  EXPECT_EQ(read(1).error(), NetworkError::kClosed);
  Awaited<bool> drained;
  client_loop_.run([&] { client_->when_unsent_at_most(0, [&] { drained.set(true); }); });
  EXPECT_TRUE(drained.wait());
}

TEST_P(StreamTest, NothingRunsAfterAConnectionWithPendingOperationsIsDestroyed) {
  listen_echo();
  for (int i = 0; i < 20; ++i) {
    connect_client();
    auto alive = std::make_shared<std::atomic<bool>>(true);
    client_loop_.run([&] {
      client_->send({Slice::copy_of(pattern(3'000'000))});
      client_->read_exactly(i % 2 == 0 ? 1 : 5'000'000, [alive](Bytesful) { EXPECT_TRUE(*alive); });
      client_->when_unsent_at_most(0, [alive] { EXPECT_TRUE(*alive); });
    });
    client_loop_.run([&] {
      client_.reset();
      *alive = false;
    });
    client_loop_.run([] { return 0; });  // those that were about to run are dropped when their turn comes
    EXPECT_EQ(alive.use_count(), 1) << "callbacks that will not run are freed";
  }
}

TEST_P(StreamTest, AConnectionMayDestroyItselfInItsOwnCallback) {
  listen_echo();
  connect_client();
  Awaited<bool> done;
  client_loop_.run([&] {
    client_->send({Slice::copy_of("x")});
    client_->read_exactly(1, [&](Bytesful) {
      client_.reset();
      done.set(true);
    });
  });
  EXPECT_TRUE(done.wait());
}

INSTANTIATE_TEST_SUITE_P(All, StreamTest, testing::Values(Carrier::kTcp, Carrier::kTls),
                         [](const auto& carrier) { return carrier.param == Carrier::kTcp ? "Tcp" : "Tls"; });

}  // namespace
}  // namespace kontiki::posix
