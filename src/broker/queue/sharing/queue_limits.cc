#include "broker/queue/sharing/queue_limits.h"

#include "base/log.h"
#include "broker/replicas/partition_host.h"
#include "broker/shard/shard_context.h"

#include <algorithm>
#include <utility>

namespace kontiki::broker {
namespace {

constexpr std::int64_t kTokensWaitMinMs = 5;  // a high rate gives a take several jobs
constexpr std::int64_t kRateBindsForMs = 1'000;

std::int64_t locks_left_in(const share::Window& window, const JobLimits& limits) {
  if (limits.concurrency == kNoJobLimit) return share::kAnyNumber;
  return std::max<std::int64_t>(limits.concurrency - window.acquired_records(), 0);
}

}  // namespace

QueueLimits::QueueLimits(const SharePart& base, JobIndexes& indexes, JobJournal& journal)
    : SharePart(base),
      indexes_(indexes),
      journal_(journal),
      next_token_(shard_.deadlines(), [this] { host_.wake(); }) {}

std::int64_t QueueLimits::allowance(const std::string& group, const metadata::GroupSettings& settings) {
  if (!settings.limits.limits_queue()) return share::kAnyNumber;
  const std::int64_t locks = locks_left_in(*log_.window(group), settings.limits);
  if (locks == 0) log_.wake_at_next_entry();  // the end of a lock is an entry
  const GroupRates::Rates* rates = indexes_.rates(group, settings.limits);
  if (locks == 0 || rates == nullptr || rates->queue == nullptr) return locks;
  const std::int64_t now = now_ms();
  const std::int64_t tokens = rates->queue->tokens(share::kWholeQueue, now);
  if (tokens == 0)
    next_token_.at_the_latest(
        std::max(rates->queue->time_of_tokens_ms(share::kWholeQueue, 1, now), now + kTokensWaitMinMs));
  return std::min(locks, tokens);
}

share::Change QueueLimits::spend(share::Acquisition& acquisition, const std::string& group,
                                 const metadata::GroupSettings& settings) {
  share::JobIndex* jobs = log_.index(group);
  const std::vector<share::Part>& acquired = acquisition.acquired();
  if (settings.limits.is_fair && jobs != nullptr) jobs->pass_over(acquisition.passed_over());
  GroupRates::Rates* rates = acquired.empty() ? nullptr : indexes_.rates(group, settings.limits);
  share::Change change = std::move(acquisition).change();
  if (!acquired.empty()) journal_.announce(change);  // a note goes into the log before the change
  if (rates == nullptr) return change;
  const Index entry = log_.reserve_index();
  const std::int64_t now = now_ms(), wall_ms = shard_.clock().wall_ms() + 1;
  std::vector<share::SpentUntil> spent;
  const auto reserve = [&](share::RateLimit& limit, share::KeyHash key, std::int64_t count) {
    const std::int64_t full_in_ms = limit.reserve(key, count, entry, now);
    if (limit.is_slow())
      spent.push_back({key == share::kWholeQueue ? key : key | share::kInSpentKeys,
                       std::clamp<std::int64_t>(wall_ms + full_in_ms, 0, share::kTimeMaxMs)});
  };
  if (rates->queue != nullptr) {
    reserve(*rates->queue, share::kWholeQueue, share::records_in(acquired));
    if (rates->queue->tokens(share::kWholeQueue, now) == 0) rates->emptied_ms = now;
  }
  if (rates->keys != nullptr && jobs != nullptr)
    for (const auto& [key, count] : jobs->keys_in(acquired)) reserve(*rates->keys, key, count);
  if (rates->keys != nullptr && rates->keys->is_full() && warnings_.allows(shard_.clock().monotonic_us()))
    log(LogLevel::kWarning,
        "The queue '{}' has {} keys that wait for their rate. It forgets some, so their next jobs may come early. Spread the keys over more queues.",
        host_.name().topic, share::KeyTimes::kKeysMax);
  change.spent = std::move(spent);
  return change;
}

share::MayLock QueueLimits::lock_guard(const std::string& group, share::VerdictKind kind) {
  if (kind != share::VerdictKind::kExtend || !log_.has_window(group)) return {};
  const metadata::GroupSettings settings = settings_of(group);
  const JobLimits& limits = settings.limits;
  if (limits.concurrency == kNoJobLimit && limits.key_concurrency == kNoJobLimit) return {};
  const share::JobIndex* jobs =
      limits.key_concurrency == kNoJobLimit ? nullptr : indexes_.current(group, settings);
  return [jobs, left = locks_left_in(*log_.window(group), limits),
          of_keys = std::map<share::KeyHash, std::int64_t>()](Offset job) mutable {
    if (left == 0) return false;
    if (jobs != nullptr) {
      const auto key = jobs->key_queues().awaits_locks() ? std::nullopt : jobs->key_at(job);
      if (!key || of_keys[*key]++ >= jobs->key_queues().locks_left(*key)) return false;
    }
    --left;
    return true;
  };
}

BindingLimit QueueLimits::binding_limit(const std::string& group) {
  const metadata::GroupSettings settings = settings_of(group);
  if (!log_.has_window(group) || settings.is_paused) return BindingLimit::kNone;
  if (locks_left_in(*log_.window(group), settings.limits) == 0) return BindingLimit::kConcurrency;
  const GroupRates::Rates* rates = indexes_.rates(group, settings.limits);
  if (rates == nullptr || rates->queue == nullptr) return BindingLimit::kNone;
  const bool binds = rates->queue->tokens(share::kWholeQueue, now_ms()) == 0 ||
                     (rates->emptied_ms && now_ms() - *rates->emptied_ms < kRateBindsForMs);
  return binds ? BindingLimit::kRate : BindingLimit::kNone;
}

}  // namespace kontiki::broker
