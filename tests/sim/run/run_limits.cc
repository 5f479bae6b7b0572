// Run: a queue with limits and fairness, and one key that has half of its jobs. Its rates are below those of its producer,
// so a backlog grows. They are raised some seconds after the faults, and the queue must then be drained.
// Some of these queues become ordered when the faults end. Half of those that never are ordered have priorities.

#include "broker/replicas/partition_host.h"
#include "sim/run/run.h"

#include <algorithm>

namespace kontiki::sim {
namespace {

constexpr std::uint64_t kLimitsStream = 0x6c696d697473;
constexpr std::int64_t kRaiseRatesAfterUs = 10 * kSecond;
constexpr const char* kRaisedRate = "200/s";

JobLimits draw_job_limits(Prng& prng) {
  const auto up_to = [&](std::uint64_t most) { return static_cast<std::int32_t>(1 + prng.below(most)); };
  JobLimits limits{.is_fair = prng.chance(2, 3)};
  if (prng.chance(2, 3)) limits.rate = prng.chance(1, 8) ? JobRate{45, 60'000} : JobRate{up_to(6), 1'000};
  if (prng.chance(1, 2)) limits.concurrency = 1 + up_to(8);
  if (prng.chance(1, 2))
    limits.key_rate = prng.chance(1, 3) ? JobRate{up_to(20), 60'000} : JobRate{up_to(3), 1'000};
  if (prng.chance(1, 2)) limits.key_concurrency = up_to(3);
  return limits;
}

bool becomes_ordered(std::uint64_t seed) {
  return Prng(seed + kLimitsStream).chance(1, 3);
}

}  // namespace

bool Run::set_up_limited_queue(const std::string& letters_topic) {
  using enum FaultKind;
  Prng prng(plan_.seed ^ kLimitsStream);
  const JobLimits limits = draw_job_limits(prng);
  const bool has_sick_disks =
      std::ranges::any_of(std::array{kSlowDisk, kStalledDisk, kReadError, kDiskFull, kDamage, kRot},
                          [this](FaultKind kind) { return plan_.has(kind); });
  limited_ = {.limits = limits,
              .is_ordered = prng.chance(1, 5),
              .are_clocks_right = plan_.are_clocks_right() && !plan_.has(kClockAtStart),
              .turns_from_us = has_sick_disks ? LimitedRun::kNever : 0};
  limited_->limits.has_priorities =
      !limited_->is_ordered && !becomes_ordered(plan_.seed) && Prng(plan_.seed - kLimitsStream).chance(1, 2);
  return set_up_share_group(kLimitedTopic, false) &&
         create_queue(kLimitedTopic, 1,
                      {{"queue.enable", "true"},
                       {"queue.rate", job_rate_text(limits.rate)},
                       {"queue.concurrency", std::to_string(limits.concurrency)},
                       {"queue.key.rate", job_rate_text(limits.key_rate)},
                       {"queue.key.concurrency", std::to_string(limits.key_concurrency)},
                       {"queue.fair", limits.is_fair ? "true" : "false"},
                       {"queue.ordered", limited_->is_ordered ? "true" : "false"},
                       {"queue.priorities", limited_->limits.has_priorities ? "true" : "false"},
                       {"queue.tries", std::to_string(kShareDeliveriesMax)},
                       {"queue.lock.ms", "3000"},
                       {"queue.backoff.ms", prng.chance(1, 3) ? "0" : "300"},
                       {"queue.backoff.max.ms", "1200"},
                       {"queue.dead.letters", letters_topic},
                       {"retention.unfinished", "true"},
                       {"retention.finished.ms", "1"}},
                      {kLimitedTopic});
}

void Run::begin_limited_queue() {
  Prng prng(~plan_.seed ^ kLimitsStream);
  SimNode& host = *client_nodes_.back();
  const Producer::Options producer{.number = static_cast<int>(producers_.size()),
                                   .topic = kLimitedTopic,
                                   .idempotent = true,
                                   .pause_us = 500'000,
                                   .delays_relative = plan_.are_clocks_right(),
                                   .is_queue = true,
                                   .has_hot_key = true,
                                   .has_priorities = limited_->limits.has_priorities};
  producers_.push_back(std::make_unique<Producer>(host, bootstrap(), prng.next(), watch_, producer));
  producers_.back()->begin();
  const ShareMember::Options member{.number = static_cast<int>(share_members_.size()),
                                    .group = kLimitedTopic,
                                    .topics = {kLimitedTopic},
                                    .pause_us = 150'000,
                                    .has_taker = true};
  share_members_.push_back(std::make_unique<ShareMember>(host, bootstrap(), prng.next(), watch_, member));
  share_members_.back()->begin();
}

// Damaged pages may wait for their repair after the faults, too.
void Run::heal_limited_queue() {
  if (!plan_.has_damage())
    limited_->turns_from_us = std::min(limited_->turns_from_us, sim_.now_us() + kSecond);
  limited_->rates_end_us = sim_.now_us() + kRaiseRatesAfterUs;
  raise_rates(kRaiseRatesAfterUs, 0);
  if (limited_->is_ordered || !becomes_ordered(plan_.seed)) return;
  limited_->altered_us = sim_.now_us();
  order_limited_queue(0);
}

// Tries one broker after the other, until the queue has a leader and each of its replicas knows of the order.
void Run::order_limited_queue(std::size_t asked) {
  sim_.scheduler().after(kSecond / 2, [this, asked] {
    const metadata::Topic* topic =
        cluster_.metadata() == nullptr ? nullptr : cluster_.metadata()->topic(kLimitedTopic);
    const auto is_ordered = [](const metadata::Topic* known) {
      return known != nullptr && known->configs.at("queue.ordered") == "true";
    };
    bool is_known = is_ordered(topic), is_led = false;
    Index last(0);
    for (std::size_t node = 0; is_known && node < plan_.nodes; ++node) {
      if (!cluster_.runs(node)) continue;
      broker::Broker& one = cluster_.broker(node);
      is_known = one.ready();
      if (!is_known) break;
      const LogId id = topic->partitions.at(0).log_id;
      broker::ShardContext& shard = one.shard(one.shard(0).shard_of(id));
      is_known = is_ordered(shard.cluster().topic(kLimitedTopic));
      broker::PartitionHost* host = shard.host(id);
      if (host == nullptr || host->replica() == nullptr) continue;
      is_led |= host->serves();
      last = std::max(last, host->replica()->core().last_index());
    }
    if (is_known && is_led) return void(limited_->ordered_from = last + 1);
    order_limited_queue((asked + 1) % plan_.nodes);
    if (topic == nullptr || is_ordered(topic) || !cluster_.runs(asked)) return;
    const metadata::SetTopicConfigs order{.id = topic->id, .set = {{"queue.ordered", "true"}}, .remove = {}};
    cluster_.node(asked).executor(0).post([this, asked, order] {
      cluster_.broker(asked).shard(0).submit(order, 5 * kSecond, [](const broker::SubmitResult&) {});
    });
  });
}

// Tries one broker after the other until the metadata has the rates.
void Run::raise_rates(std::int64_t delay_us, std::size_t asked) {
  sim_.scheduler().after(delay_us, [this, asked] {
    const metadata::Topic* topic =
        cluster_.metadata() == nullptr ? nullptr : cluster_.metadata()->topic(kLimitedTopic);
    if (topic != nullptr && topic->configs.at("queue.rate") == kRaisedRate) return;
    raise_rates(kSecond, (asked + 1) % plan_.nodes);
    if (topic == nullptr || !cluster_.runs(asked)) return;
    metadata::SetTopicConfigs raise{.id = topic->id, .set = {{"queue.rate", kRaisedRate}}, .remove = {}};
    if (limited_->limits.key_rate.is_set()) raise.set.emplace("queue.key.rate", kRaisedRate);
    cluster_.node(asked).executor(0).post([this, asked, raise] {
      cluster_.broker(asked).shard(0).submit(raise, 5 * kSecond, [](const broker::SubmitResult&) {});
    });
  });
}

}  // namespace kontiki::sim
