// NetworkTest: a server and a client that talk over loopback, each on a thread of its own, for the tests of
// the networks of posix/.
#pragma once

#include "posix/network/asio_network.h"
#include "unit/posix/loop.h"

#include <gtest/gtest.h>

#include <array>
#include <functional>
#include <memory>
#include <string>
#include <unistd.h>
#include <vector>

namespace kontiki::posix {

using env::Address;
using env::NetworkError;
using ConnectionPtr = std::unique_ptr<env::Connection>;
using Bytesful = Result<Slice, NetworkError>;

class NetworkTest : public testing::Test {
 protected:
  // `unheard_us`: see AsioNetwork; longer than the machine may stand still.
  explicit NetworkTest(std::int64_t unheard_us = 60'000'000) : plain_(unheard_us) {}
  ~NetworkTest() override { stop(); }
  // For the destructor of who sets other networks.
  void stop() {
    listener_.reset();
    for (Loop* loop : {&client_loop_, &server_loop_, &server_loop2_}) loop->stop();
  }

  // A server on both server loops; `serve` runs with each new connection, on its loop.
  void listen(std::function<void(std::size_t, ConnectionPtr)> serve) {
    // Below those of outgoing connections, or one of them may have it when a test expects it to be free.
    static auto port = static_cast<std::uint16_t>(10'000 + ::getpid() % 10'000);
    Result<std::unique_ptr<env::Listener>, NetworkError> listener = unexpected(NetworkError::kAddressInUse);
    while (!listener && listener.error() == NetworkError::kAddressInUse)
      listener = server_network_->listen({"127.0.0.1", ++port},
                                         {&server_loop_.executor(), &server_loop2_.executor()}, serve);
    ASSERT_TRUE(listener) << env::to_string(listener.error());
    listener_ = std::move(*listener);
  }
  // Keeps every accepted connection and sends back what it reads.
  void listen_echo() {
    listen([this](std::size_t loop, ConnectionPtr connection) {
      env::Connection& kept = *connection;
      accepted_[loop].push_back(std::move(connection));
      echo(kept);
    });
  }
  void echo(env::Connection& connection) {
    connection.read_some(64u << 10, [this, &connection](Bytesful bytes) {
      if (!bytes) return;
      connection.send({std::move(*bytes)});
      connection.when_unsent_at_most(1u << 20, [this, &connection] { echo(connection); });
    });
  }
  void read_on(env::Connection& connection) {
    connection.read_some(1u << 20, [this, &connection](Bytesful bytes) {
      if (bytes) read_on(connection);
    });
  }
  Result<ConnectionPtr, NetworkError> connect(Address to, std::int64_t timeout_us = 20'000'000) {
    Awaited<Result<ConnectionPtr, NetworkError>> done;
    client_network_->connect(to, client_loop_.executor(), timeout_us,
                             [&](auto connection) { done.set(std::move(connection)); });
    auto connection = done.wait();
    if (!connection) return unexpected(NetworkError::kTimedOut);
    return std::move(*connection);
  }
  void connect_client() {
    auto connection = connect(listener_->address());
    ASSERT_TRUE(connection) << env::to_string(connection.error());
    client_ = std::move(*connection);
  }
  void send(std::string text) {
    client_loop_.run([&] { client_->send({Slice::copy_of(text)}); });
  }
  Bytesful read(std::size_t size) {
    Awaited<Bytesful> done;
    client_loop_.run(
        [&] { client_->read_exactly(size, [&](Bytesful bytes) { done.set(std::move(bytes)); }); });
    auto bytes = done.wait();
    if (!bytes) return unexpected(NetworkError::kTimedOut);
    return *bytes;
  }
  void destroy_client() {
    client_loop_.run([&] { client_.reset(); });
  }

  // Connections are declared last, so that they go before the loops, which are stopped by then.
  AsioNetwork plain_;
  env::Network* server_network_ = &plain_;
  env::Network* client_network_ = &plain_;
  Loop client_loop_, server_loop_, server_loop2_;
  std::unique_ptr<env::Listener> listener_;
  std::array<std::vector<ConnectionPtr>, 2> accepted_;  // by server loop, touched on it only
  ConnectionPtr client_;
};

inline std::string pattern(std::size_t size) {
  std::string text(size, '\0');
  for (std::size_t i = 0; i < size; ++i) text[i] = static_cast<char>(i * 131 + (i >> 8));
  return text;
}

}  // namespace kontiki::posix
