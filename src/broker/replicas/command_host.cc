#include "broker/replicas/command_host.h"

#include "broker/replicas/replicas.h"
#include "broker/shard/shard_context.h"

#include <algorithm>
#include <utility>

namespace kontiki::broker {
namespace {

constexpr std::int64_t kProposeRetryUs = 5'000;

}  // namespace

CommandHost::~CommandHost() {
  shard_.deadlines().cancel(timer_);
  shard_.deadlines().cancel(retry_);
}

void CommandHost::set_settings(const metadata::TopicSettings&) {
  const std::size_t bytes = shard_.options().state_log_bytes;
  replica_->set_segment_bytes(bytes / 4);
  replica_->set_retention({.bytes = static_cast<std::int64_t>(bytes), .time_ms = -1});
}

std::int64_t CommandHost::steady_ms() const {
  return shard_.clock().monotonic_us() / 1000;
}

std::int64_t CommandHost::tell_time() {
  set_wall_ahead(shard_.wall_ahead());
  return steady_ms();
}

void CommandHost::give_up() {
  led_term_.reset();
  proposals_.clear();
  step_down();
}

void CommandHost::gone(kafka::ErrorCode) {
  give_up();
  answer();
  replica_ = nullptr;
}

void CommandHost::role_changed(const raft::RoleChange& change) {
  const bool leads_now = change.role == raft::Role::kLeader;
  if (leads_now && led_term_ == change.term) return;
  give_up();
  if (leads_now) {
    led_term_ = change.term;
    become_leader(change.term);
  }
  answer();
  pump_later();
}

void CommandHost::pump() {
  propose();
  answer();
  act();
  arm();
}

void CommandHost::pump_later() {
  if (std::exchange(pump_posted_, true)) return;
  shard_.executor().post([&shard = shard_, id = id_] {
    CommandHost* host = shard.replicas().command_host(id);
    if (host == nullptr) return;
    host->pump_posted_ = false;
    host->pump();
  });
}

void CommandHost::propose() {
  for (Slice& command : take_proposals()) proposals_.push_back(std::move(command));
  while (!proposals_.empty()) {
    // Lost the lead, perhaps to win another term already: we are about to be told, and drop them then.
    if (!leads() || led_term_ != replica_->term()) return;
    const multiraft::Proposal proposal{.kind = EntryKind::kCommand, .payload = proposals_.front()};
    // Refused for want of room, or while the lead is being handed over, which may fail: not lost yet.
    if (!replica_->propose({&proposal, 1})) return propose_again();
    proposals_.pop_front();
  }
}

void CommandHost::propose_again() {
  if (retry_ != Deadlines::Id::kNone) return;
  retry_ = shard_.deadlines().after(kProposeRetryUs, [this] {
    retry_ = Deadlines::Id::kNone;
    pump();
  });
}

void CommandHost::arm() {
  const std::int64_t next_ms = next_deadline_ms();
  if (timer_ != Deadlines::Id::kNone && timer_ms_ == next_ms) return;
  shard_.deadlines().cancel(std::exchange(timer_, Deadlines::Id::kNone));
  if (next_ms == kNever) return;
  timer_ms_ = next_ms;
  const std::int64_t delay_us = std::max<std::int64_t>(0, next_ms - steady_ms()) * 1000;
  timer_ = shard_.deadlines().after(delay_us, [this] {
    timer_ = Deadlines::Id::kNone;
    tick();
    pump();
  });
}

}  // namespace kontiki::broker
