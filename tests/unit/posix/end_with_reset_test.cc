// Connection::end_with_reset and has_peer_ended: the end of a producer passes the bytes that fill its socket.
#include "unit/posix/network_test.h"

#include <gtest/gtest.h>

#include <cstddef>
#include <utility>

namespace kontiki::posix {
namespace {

class EndWithReset : public NetworkTest {
 protected:
  ~EndWithReset() override { stop(); }

  // The server reads one byte and no more.
  void fill_socket() {
    listen([this](std::size_t loop, ConnectionPtr connection) {
      serving_loop_ = loop == 0 ? &server_loop_ : &server_loop2_;
      served_ = accepted_[loop].emplace_back(std::move(connection)).get();
      served_->read_exactly(1, [this](const Bytesful& got) { has_read_.set(got.has_value()); });
    });
    connect_client();
    client_loop_.run([&] { client_->end_with_reset(); });
    send(pattern(48U << 20));
    ASSERT_EQ(has_read_.wait(), true);
  }
  bool server_sees_end() {
    bool has_ended = false;
    serving_loop_->run([&] { has_ended = served_->has_peer_ended(); });
    return has_ended;
  }

  bool await_end() {
    serving_loop_->run([this] { look_for_end(); });
    return has_ended_.wait().has_value();
  }

 private:
  // No callback reports the reset to a connection that does not read.
  void look_for_end() {
    if (served_->has_peer_ended()) return has_ended_.set(true);
    serving_loop_->executor().post([this] { look_for_end(); });
  }

  Awaited<bool> has_ended_;
  Awaited<bool> has_read_;
  Loop* serving_loop_ = nullptr;
  env::Connection* served_ = nullptr;
};

TEST_F(EndWithReset, ThePeerSeesTheEndBehindAFullSocket) {
  ASSERT_NO_FATAL_FAILURE(fill_socket());
  EXPECT_FALSE(server_sees_end());
  destroy_client();
  EXPECT_TRUE(await_end());
}

}  // namespace
}  // namespace kontiki::posix
