#include "broker/replica_work.h"

#include "broker/shard/live_settings.h"
#include "broker/shard/shard_context.h"
#include "broker/shard/shard_partitions.h"
#include "metadata/settings/topic_configs.h"

#include <algorithm>
#include <optional>
#include <utility>

namespace kontiki::broker {
namespace {

// The other replicas of a new group start when their brokers come to it. Who is far ahead of them asks in vain
// for votes, again and again: so there are only so many new groups without a leader at a time.
constexpr std::size_t kElectingMax = 4;          // times what is started at once
constexpr std::int64_t kElectingUs = 1'000'000;  // then there may be no majority
constexpr std::int64_t kCrowdedLookUs = 5'000;

}  // namespace

void ReplicaWork::start(const TopicId& topic) {
  begin({.topic = topic, .next = 0, .log_ids = {}});
}

void ReplicaWork::remove(std::vector<LogId> log_ids) {
  if (!log_ids.empty()) begin({.topic = {}, .next = 0, .log_ids = std::move(log_ids)});
}

void ReplicaWork::when_done(env::Task done) {
  if (jobs_.empty()) return done();
  done_.push_back(std::move(done));
}

// The first part belongs to the running task, which may begin others: what follows from one look at the
// metadata is one task, however many topics it is about.
void ReplicaWork::begin(Job job) {
  if (!std::exchange(is_time_given_, true)) {
    left_ = shard_.options().node.replicas_at_once;
    shard_.executor().post([this] { is_time_given_ = false; });
  }
  const bool goes_on = !jobs_.empty();
  if (!is_done_with(job)) jobs_.push_back(std::move(job));
  if (jobs_.empty()) electing_.clear();
  if (!goes_on && !jobs_.empty()) later(0);
}

bool ReplicaWork::is_done_with(Job& job) {
  return job.log_ids.empty() ? start_some(job) : remove_some(job.log_ids);
}

bool ReplicaWork::remove_some(std::vector<LogId>& log_ids) {
  for (; left_ > 0 && !log_ids.empty(); --left_) {
    remove_(log_ids.back());
    log_ids.pop_back();
  }
  return log_ids.empty();
}

bool ReplicaWork::start_some(Job& job) {
  const metadata::Topic* topic = shard_.cluster().topic(job.topic);
  if (topic == nullptr) return true;                // deleted since
  std::optional<metadata::TopicSettings> settings;  // most shards have no partition of a small topic
  const std::int64_t until_us = shard_.clock().monotonic_us() + kElectingUs;
  for (; left_ > 0; ++job.next) {
    job.next = next_on_shard(*topic, job.next, shard_.number(), shard_.shard_count());
    if (job.next == topic->partitions.size()) break;
    if (!settings) settings = topic_settings(topic->configs, shard_.options());
    const auto started = ensure_(*topic, static_cast<std::int32_t>(job.next), *settings);
    if (started == Started::kNothing) continue;
    --left_;
    if (started == Started::kNew) electing_.emplace_back(topic->partitions[job.next].log_id, until_us);
  }
  return job.next == topic->partitions.size();
}

void ReplicaWork::go_on() {
  if (is_crowded()) return later(kCrowdedLookUs);
  left_ = shard_.options().node.replicas_at_once;
  while (left_ > 0 && !jobs_.empty()) {
    Job job = std::move(jobs_.front());
    jobs_.pop_front();
    if (!is_done_with(job)) jobs_.push_back(std::move(job));
  }
  if (!jobs_.empty()) return later(0);
  electing_.clear();
  for (env::Task& done : std::exchange(done_, {})) done();
}

bool ReplicaWork::is_crowded() {
  const std::int64_t now = shard_.clock().monotonic_us();
  std::erase_if(electing_, [&](const auto& one) {
    multiraft::Replica* replica = shard_.raft().find(one.first);
    return replica == nullptr || replica->leader() != kNoNode || now >= one.second;
  });
  return electing_.size() >= kElectingMax * shard_.options().node.replicas_at_once;
}

void ReplicaWork::later(std::int64_t delay_us) {
  const auto go = [this] {
    if (!shard_.is_stopped()) go_on();
  };
  if (delay_us == 0) return shard_.executor().post(go);
  shard_.deadlines().after(delay_us, go);
}

}  // namespace kontiki::broker
