#include "share/index/rate_limit.h"

#include <algorithm>
#include <limits>

namespace kontiki::share {
namespace {

constexpr std::int64_t kNsInMs = 1'000'000;
constexpr std::size_t kFewBuckets = 1024;
constexpr std::size_t kSweptForEachBucket = 8;
constexpr std::int64_t kBurstsInPeriod = 10;
constexpr std::int64_t kLongestWaitNs = std::numeric_limits<std::int64_t>::max() / 2;

std::int64_t ms_above(std::int64_t ns) {
  return (ns + kNsInMs - 1) / kNsInMs;
}

}  // namespace

RateLimit::RateLimit(JobRate rate) {
  set_rate(rate);
}

void RateLimit::set_rate(JobRate rate) {
  const std::int64_t unit_ns = rate.per_ms * kNsInMs;
  rate_ = rate;
  interval_ns_ = (unit_ns + rate.jobs - 1) / rate.jobs;
  // Half a spare token keeps the time of each commit from lowering the rate. Below ten jobs it would allow one too many.
  capacity_ns_ = rate.jobs < kBurstsInPeriod
                     ? interval_ns_
                     : std::max(interval_ns_ * 3 / 2, interval_ns_ * rate.jobs / kBurstsInPeriod);
}

void RateLimit::change(JobRate rate, std::int64_t now_ms) {
  const std::int64_t now_ns = now_ms * kNsInMs, old_interval_ns = interval_ns_,
                     old_capacity_ns = capacity_ns_;
  set_rate(rate);
  const auto changed_ns = [&](std::int64_t full_ns) {
    const std::int64_t held_ns =
        old_capacity_ns - std::clamp<std::int64_t>(full_ns - now_ns, 0, old_capacity_ns);
    const double held = static_cast<double>(held_ns) / static_cast<double>(old_interval_ns);
    const double kept_ns =
        std::min(held * static_cast<double>(interval_ns_), static_cast<double>(capacity_ns_));
    return now_ns + capacity_ns_ - static_cast<std::int64_t>(kept_ns);
  };
  least_full_ns_ = changed_ns(least_full_ns_);
  for (auto& [key, bucket] : buckets_) bucket.full_ns = changed_ns(bucket.full_ns);
  resting_ms_.change_all([&](std::int64_t full_ms) { return ms_above(changed_ns(full_ms * kNsInMs)); });
}

void RateLimit::begin_empty(std::int64_t led_since_ms) {
  least_full_ns_ = (led_since_ms + 1) * kNsInMs + capacity_ns_;
}

void RateLimit::begin_with_one(std::int64_t led_since_ms) {
  least_full_ns_ = std::max(least_full_ns_, led_since_ms * kNsInMs + capacity_ns_ - interval_ns_);
}

std::int64_t RateLimit::steady_ms_of(std::int64_t full_ms, std::int64_t now_ms, std::int64_t due_ms) const {
  return now_ms + std::clamp<std::int64_t>(full_ms + kClocksDifferMs - due_ms, 0, ms_above(capacity_ns_));
}

void RateLimit::begin_from(const KeyTimes& spent, std::int64_t now_ms, std::int64_t due_ms) {
  resting_ms_ = spent;
  resting_ms_.change_all([&](std::int64_t full_ms) { return steady_ms_of(full_ms, now_ms, due_ms); });
}

void RateLimit::begin_from(const Spent& spent, bool is_of_keys, std::int64_t now_ms, std::int64_t due_ms) {
  if (is_of_keys && spent.others_ms() != 0)
    least_full_ns_ = std::max(least_full_ns_, steady_ms_of(spent.others_ms(), now_ms, due_ms) * kNsInMs);
  for (const auto& [key, full_ms] : spent.full_ms())
    if ((key != kWholeQueue) == is_of_keys)
      resting_ms_.set(key,
                      std::max(resting_ms_.find(key).value_or(0), steady_ms_of(full_ms, now_ms, due_ms)));
}

RateLimit::Bucket RateLimit::bucket_of(KeyHash key) const {
  if (const auto found = buckets_.find(key); found != buckets_.end()) return found->second;
  return {std::max(least_full_ns_, resting_ms_.find(key).value_or(0) * kNsInMs)};
}

// The tokens may have been reserved under a higher rate.
std::int64_t RateLimit::time_for_ns(std::int64_t count) const {
  return count == 0 ? 0 : std::min(count, capacity_ns_ / interval_ns_) * interval_ns_;
}

std::int64_t RateLimit::missing_ns(KeyHash key, std::int64_t now_ms) const {
  const Bucket bucket = bucket_of(key);
  return std::max<std::int64_t>(bucket.full_ns - now_ms * kNsInMs, 0) + time_for_ns(bucket.reserved);
}

std::int64_t RateLimit::tokens(KeyHash key, std::int64_t now_ms) const {
  return std::max<std::int64_t>(capacity_ns_ - missing_ns(key, now_ms), 0) / interval_ns_;
}

std::int64_t RateLimit::time_of_tokens_ms(KeyHash key, std::int64_t count, std::int64_t now_ms) const {
  const std::int64_t wait_ns =
      missing_ns(key, now_ms) + std::min(count, kLongestWaitNs / interval_ns_) * interval_ns_ - capacity_ns_;
  return now_ms + ms_above(std::max<std::int64_t>(wait_ns, 0));
}

std::int64_t RateLimit::reserve(KeyHash key, std::int64_t count, Index entry, std::int64_t now_ms) {
  if (buckets_.size() >= std::max(rest_at_, kFewBuckets)) rest_buckets(now_ms);
  buckets_.try_emplace(key, bucket_of(key)).first->second.reserved += count;
  reserved_.push_back({entry, key, count});
  return ms_above(missing_ns(key, now_ms));
}

void RateLimit::applied(Index entry, std::int64_t now_ms) {
  for (; !reserved_.empty() && reserved_.front().entry <= entry; reserved_.pop_front()) {
    const Reserved& first = reserved_.front();
    Bucket& bucket = buckets_.at(first.key);
    const std::int64_t now_ns = (now_ms + 1) * kNsInMs;  // the clock is rounded down
    bucket.full_ns =
        std::min(std::max(bucket.full_ns, now_ns) + time_for_ns(first.count), now_ns + capacity_ns_);
    bucket.reserved -= first.count;
  }
}

void RateLimit::rest_buckets(std::int64_t now_ms) {
  resting_ms_.sweep(kSweptForEachBucket * buckets_.size(), now_ms);
  for (const auto& [key, bucket] : buckets_)
    if (bucket.reserved == 0 && bucket.full_ns > now_ms * kNsInMs)
      resting_ms_.set(key, ms_above(bucket.full_ns));
  std::erase_if(buckets_, [](const auto& one) { return one.second.reserved == 0; });
  rest_at_ = 2 * buckets_.size();
}

}  // namespace kontiki::share
