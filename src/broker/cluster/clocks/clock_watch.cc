#include "broker/cluster/clocks/clock_watch.h"

#include "broker/cluster/clocks/known_time.h"
#include "broker/cluster/cluster_node.h"
#include "broker/cluster/placement/metadata_members.h"

#include <fmt/format.h>

#include <algorithm>
#include <cstdlib>
#include <utility>

namespace kontiki::broker {
namespace {

constexpr std::int64_t kClockLookUs = 1'000'000;
constexpr std::int64_t kCompareEveryMs = 10'000;
constexpr std::int64_t kClockAnswerUs = 500'000;  // a later answer says too little about the time
constexpr std::int64_t kClockRetryUsMin = 1'000;
constexpr std::int64_t kNoticedStepMs = 100;
constexpr std::int64_t kRememberEveryMs = 3'600'000;

// Rounded, so that the text of a finding stays the same.
std::string clock_distance_text(std::int64_t ahead_ms) {
  const std::int64_t seconds = std::max<std::int64_t>((std::abs(ahead_ms) + 500) / 1000, 1);
  return fmt::format("{} s {}", seconds, ahead_ms > 0 ? "ahead of" : "behind");
}

}  // namespace

bool ClockReading::is_valid() const {
  constexpr std::int64_t kTimeMsMax = std::int64_t{1} << 53;  // sums of such times do not overflow
  return std::ranges::all_of(std::initializer_list{machine_ms, agreed_ms, due_ms},
                             [](std::int64_t ms) { return ms > -kTimeMsMax && ms < kTimeMsMax; });
}

void ClockWatch::open() {
  const BrokerOptions& options = broker_.options();
  const std::int64_t due_ms = read_known_time(broker_.disk(), options.data_dir, kDueTimeName);
  // In its first minutes a released folder has a settled time that counts from 1970.
  constexpr std::int64_t kNoTimeKnownMs = 365 * std::int64_t{86'400'000};
  const std::int64_t known_ms = std::max(due_ms, options.node.known_time_ms);
  if (known_ms >= kNoTimeKnownMs) least_offset_ms_ = known_ms - broker_.clock().steady_ms();
  broker_.clock().begin(known_ms < kNoTimeKnownMs ? 0 : known_ms, options.node.clock_window_ms);
}

void ClockWatch::begin() {
  has_begun_ = true;
  look();
}

void ClockWatch::nodes_changed() {
  retry_us_ = 0;
  if (has_begun_) compare();
}

void ClockWatch::check(env::Task then) {
  await_next_.push_back(std::move(then));
  compare();
}

std::int64_t ClockWatch::offset_ms() const {
  const ClusterClock& clock = broker_.clock();
  const std::int64_t own_ms = clock.machine_offset_ms();
  const std::int64_t ahead_ms = own_ms - clock.agreed_offset_ms().value_or(own_ms);
  return std::abs(ahead_ms) > kNoticedStepMs ? ahead_ms : 0;
}

void ClockWatch::look() {
  ShardContext& shard = broker_.shard(0);
  ClusterClock& clock = broker_.clock();
  shard.deadlines().after(kClockLookUs, [this] { look(); });
  clock.trust(clock.steady_ms() + shard.wall_ahead().expiring_ms);
  remember();
  if (clock.steady_ms() >= next_comparison_ms_ ||
      std::abs(clock.machine_offset_ms() - compared_offset_ms_) > kNoticedStepMs)
    compare();
}

void ClockWatch::compare() {
  ShardContext& shard = broker_.shard(0);
  if (shard.is_stopped()) return;
  is_wanted_again_ = open_ > 0;
  if (is_wanted_again_) return;
  compared_offset_ms_ = broker_.clock().machine_offset_ms();
  next_comparison_ms_ = broker_.clock().steady_ms() + kCompareEveryMs;
  std::vector<NodeId> others = broker_.node().alive();
  std::erase(others, shard.self());
  samples_.clear();
  await_this_ = std::exchange(await_next_, {});
  lacks_answer_ = false;
  shard.deadlines().cancel(std::exchange(retry_, Deadlines::Id::kNone));
  open_ = others.size();
  if (others.empty()) return decide();
  const std::int64_t asked_us = broker_.clock().monotonic_us();
  for (const NodeId other : others)
    ask_broker(
        shard, other, ClockCall{},
        [this, asked_us](const CallResult<ClockCall>& reading) { answered(asked_us, reading); },
        kClockAnswerUs);
}

void ClockWatch::answered(std::int64_t asked_us, const CallResult<ClockCall>& reading) {
  ClusterClock& clock = broker_.clock();
  const std::int64_t now_us = clock.monotonic_us();
  if (reading && now_us - asked_us <= kClockAnswerUs) {
    const std::int64_t read_ms = (asked_us + now_us) / 2000;
    ClockSample& sample = samples_.emplace_back(ClockSample{.machine_ms = reading->machine_ms - read_ms});
    if (reading->agreed_ms != 0) sample.agreed_ms = reading->agreed_ms - read_ms;
    due_times_.push_back(reading->due_ms);
  } else {
    lacks_answer_ = true;
  }
  if (--open_ > 0 || broker_.shard(0).is_stopped()) return;
  decide();
  if (is_wanted_again_) return compare();
  if (!lacks_answer_) {
    retry_us_ = 0;
    return;
  }
  // A broker is heard a moment before the link to it stands.
  retry_us_ = std::clamp(2 * retry_us_, kClockRetryUsMin, kCompareEveryMs * 1000);
  retry_ = broker_.shard(0).deadlines().after(retry_us_, [this] { compare(); });
}

void ClockWatch::decide() {
  ShardContext& shard = broker_.shard(0);
  ClusterClock& clock = broker_.clock();
  const ClockSample own{clock.machine_offset_ms(), clock.agreed_offset_ms()};
  const bool is_alone = samples_.empty() && shard.cluster().nodes().size() <= 1;
  const auto agreed_ms =
      is_alone ? std::nullopt
               : agreed_offset_ms(own, samples_, shard.quorum().voters.size(), least_offset_ms_);
  clock.set_agreed_offset_ms(agreed_ms);
  if (!samples_.empty()) clock.set_compared();
  for (const std::int64_t due_ms : std::exchange(due_times_, {})) clock.trust_if_near(due_ms);
  report(own, agreed_ms);
  for (env::Task& then : std::exchange(await_this_, {})) then();
}

void ClockWatch::report(const ClockSample& own, std::optional<std::int64_t> agreed_ms) {
  ShardContext& shard = broker_.shard(0);
  const auto is_far = [&](std::int64_t offset_ms) {
    return std::abs(own.machine_ms - offset_ms) > kClocksAgreeMs;
  };
  const auto far = std::ranges::find_if(samples_, is_far, &ClockSample::machine_ms);
  if (agreed_ms ? !is_far(*agreed_ms) : far == samples_.end())
    return shard.findings().clear(FindingKind::kWrongClock, shard.self());
  shard.findings().raise(
      {.kind = FindingKind::kWrongClock,
       .broker = shard.self(),
       .text = fmt::format("the clock of broker {} is {} {}", shard.self().value,
                           clock_distance_text(own.machine_ms - (agreed_ms ? *agreed_ms : far->machine_ms)),
                           agreed_ms ? "the cluster's time" : "another broker's"),
       .advice = agreed_ms
                     ? "The broker uses the cluster's time meanwhile. Check the time service of its machine."
                     : "No majority of the clocks agrees, so each broker uses its own. Check the time "
                       "service of each machine."});
}

// A start takes a wall clock for right if it is not far ahead of this time.
void ClockWatch::remember() {
  // The next start would rule out right clocks by a time that only this machine has.
  // Before the shards open, the voters may still be the founders.
  const bool votes_alone = broker_.shards_open() && broker_.shard(0).quorum().voters.size() == 1;
  if (!votes_alone && !broker_.clock().agreed_offset_ms()) return;
  const std::int64_t due_ms = broker_.clock().due_ms();
  if (is_remembering_ || (remembered_ms_ && std::abs(due_ms - *remembered_ms_) < kRememberEveryMs)) return;
  remembered_ms_ = due_ms;
  is_remembering_ = true;
  write_known_time(broker_.disk(), broker_.options().data_dir, kDueTimeName, due_ms,
                   broker_.shard(0).executor(), [this] { is_remembering_ = false; });
}

void serve(ShardContext& at, ClockCall, CallDone<ClockCall> done) {
  const ClusterClock& clock = at.clock();
  const auto agreed_ms = clock.agreed_offset_ms();
  done(ClockReading{.machine_ms = clock.steady_ms() + clock.machine_offset_ms(),
                    .agreed_ms = agreed_ms ? clock.steady_ms() + *agreed_ms : 0,
                    .due_ms = clock.due_ms()});
}

}  // namespace kontiki::broker
