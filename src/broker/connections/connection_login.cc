// Connection: reads and answers one small frame at a time until the client has logged in.

#include "broker/connections/connection.h"
#include "broker/connections/connections.h"
#include "broker/shard/shard_context.h"
#include "kafka/frame.h"
#include "kafka/pieces.h"

#include <utility>

namespace kontiki::broker {
namespace {

constexpr std::int64_t kRefusalUs = 100'000;  // Kafka's connection.failed.authentication.delay.ms

}  // namespace

void Connection::read_login() {
  reading_ = true;
  connection_->read_exactly(kafka::kFrameSizeBytes, reader(&Connection::start_login));
}

void Connection::start_login(const Slice& size) {
  const auto bytes = kafka::frame_size(size.bytes(), Authenticator::kFrameBytesMax);
  if (!bytes) return close(fmt::format("before it has logged in: {}", kafka::to_string(bytes.error())));
  reading_ = true;
  connection_->read_exactly(*bytes, reader(&Connection::login_read));
}

void Connection::login_read(const Slice& frame) {
  shard_.metrics().bytes_in += kafka::kFrameSizeBytes + frame.size();
  client_.traffic.received_before_login(frame, shard_.clock().monotonic_us());
  reading_ = true;  // until it is answered
  shard_.connections().login_queue().enter([weak = weak_from_this(), frame] {
    const auto self = weak.lock();
    if (self != nullptr && self->connection_ != nullptr) self->answer_login(frame);
  });
}

void Connection::answer_login(const Slice& frame) {
  auto answer = authenticator_->take(frame);
  if (!answer.refusal.empty()) return refuse_login(std::move(answer.frame), answer.refusal);
  if (authenticator_->is_done()) {
    client_.user = authenticator_->user();
    users_changed();  // SCRAM has looked the user up a request earlier
    if (connection_ == nullptr) return;
    authenticator_.reset();
    active_us_ = shard_.clock().monotonic_us();
  }
  shard_.metrics().bytes_out += kafka::total_bytes(answer.frame);
  connection_->send(std::move(answer.frame));
  // Who does not take its answers is not read from.
  connection_->when_unsent_at_most(0, [weak = weak_from_this()] {
    const auto self = weak.lock();
    if (self == nullptr || self->connection_ == nullptr) return;
    self->reading_ = false;
    self->read_next();
  });
}

void Connection::know_user() {
  caller_ = caller_of(shard_, client_.user, remote_);
}

// The broker that relays a client watches that client's login.
void Connection::users_changed() {
  if (connection_ == nullptr || client_.user.empty()) return;
  if (!client_.is_relayed() && shard_.credentials_of(client_.user) == nullptr)
    return close(fmt::format("the user {:?} was deleted", client_.user));
  know_user();
}

// Late, so that guessing takes its time.
void Connection::refuse_login(std::vector<Slice> answer, const std::string& why) {
  shard_.deadlines().after(kRefusalUs, [weak = weak_from_this(), answer = std::move(answer), why]() mutable {
    const auto self = weak.lock();
    if (self == nullptr || self->connection_ == nullptr) return;
    self->connection_->send(std::move(answer));
    self->connection_->when_unsent_at_most(0, [weak, why] {
      if (const auto still = weak.lock()) still->close(why);
    });
  });
}

}  // namespace kontiki::broker
