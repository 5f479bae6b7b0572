// Connection: lets requests wait for their client's quotas. A Produce request waits in the socket if the client is known,
// and stops the reading. While another request waits, the start of the next is read: a heartbeat ends the wait.

#include "broker/api/quotas/connected_client.h"
#include "broker/api/quotas/throttle.h"
#include "broker/connections/connection.h"
#include "broker/shard/remote_host.h"
#include "broker/shard/shard_context.h"

#include <utility>

namespace kontiki::broker {

void Connection::use_throttle(const std::string& client_id) {
  if (throttle_ == nullptr)
    throttle_ = std::make_shared<Throttle>(shard_, client_.user, client_.is_relayed());
  throttle_->set_client_id(client_id);
  if (client_.traffic.is_librdkafka()) throttle_->expect_pipeline();
}

bool Connection::waits_before_reading() {
  if (!client_.traffic.has_begun()) return false;
  if (throttle_ == nullptr) use_throttle(client_.traffic.client_id());
  if (held_ && may_be_urgent(incoming_->key)) {
    throttle_->hurry();
    look_at_quota_in(0);
  }
  if (held_ || queued_charge_ > 0) return true;
  if (incoming_->key != kafka::ApiKey::kProduce || client_.is_relayed() || outline_ != nullptr) return false;
  if (!throttle_->is_lined_up()) throttle_->line_up_produce(incoming_->bytes);
  const std::int64_t wait_us = throttle_->wait_us();
  muted_ = wait_us > 0;
  if (muted_) look_at_quota_in(wait_us);
  return muted_;
}

void Connection::admit_within_quota(Request request) {
  if (shard_.cluster().quotas().empty()) {
    throttle_.reset();
    return admit(std::move(request));
  }
  use_throttle(request.header.client_id.value_or(""));
  if (!throttle_->is_lined_up()) throttle_->line_up(request.header, request.body);
  held_ = std::move(request);
  look_at_quota();
}

void Connection::look_at_quota() {
  muted_ = false;
  if (!held_) return read_next();
  const std::int64_t wait_us = throttle_->wait_us();
  if (wait_us == 0) {
    const bool is_produce = held_->header.api_key == kafka::ApiKey::kProduce;
    if (is_produce && is_throttled() && connection_->has_peer_ended()) throttle_->abandon();
    return admit(*std::exchange(held_, std::nullopt));
  }
  // A producer with acks=0 may close its connection behind its last batch, which must still be written.
  muted_ = held_->header.api_key == kafka::ApiKey::kProduce;
  look_at_quota_in(wait_us);
  read_next();
}

void Connection::look_at_quota_in(std::int64_t delay_us) {
  shard_.deadlines().cancel(quota_timer_);
  quota_timer_ = shard_.deadlines().after(delay_us, [weak = weak_from_this()] {
    const auto self = weak.lock();
    if (self == nullptr || self->connection_ == nullptr) return;
    self->active_us_ = self->shard_.clock().monotonic_us();
    self->look_at_quota();
  });
}

bool Connection::is_throttled() const {
  return throttle_ != nullptr && throttle_->is_throttled();
}

void Connection::list(std::vector<ConnectedClient>& into) const {
  if (!client_.traffic.has_begun()) return;
  ConnectedClient& shown = into.emplace_back();
  client_.traffic.show(shown, shard_.clock().monotonic_us());
  if (client_.is_relayed()) {
    shown.software_name = "HTTP";
    shown.software_version.clear();
  }
  shown.user = client_.user;
  shown.host = plain_host_of(remote_);
  shown.connections = 1;
  shown.is_throttled = is_throttled();
  if (throttle_ != nullptr) shown.throttled_ms = throttle_->throttled_us() / 1000;
}

}  // namespace kontiki::broker
