#include "broker/replicas/early_expiry.h"

#include "base/log.h"
#include "broker/shard/shard_context.h"

#include <fmt/chrono.h>

#include <ctime>

namespace kontiki::broker {
namespace {

constexpr std::int64_t kMinuteMs = 60'000;
constexpr std::int64_t kHourUs = 3'600'000'000;
// Of these years the seconds since 1970 have ten digits, and would be milliseconds of early 1970.
constexpr std::int64_t kSecondsMin = 1'000'000'000;  // 2001
constexpr std::int64_t kSecondsMax = 9'999'999'999;  // 2286
constexpr std::size_t kTopicsMax = 1000;             // in an hour; nothing is said of further ones

std::string date_of(std::int64_t ms) {
  return fmt::format("{:%Y-%m-%d %H:%M}", fmt::gmtime(static_cast<std::time_t>(ms / 1000)));
}

}  // namespace

void EarlyExpiry::note(const std::string& topic, std::int64_t dated_ms, std::int64_t now_ms,
                       std::int64_t retention_ms) {
  if (retention_ms < 0 || dated_ms < 0) return;
  const std::int64_t age_ms = now_ms - dated_ms;
  if (age_ms < kMinuteMs || age_ms < retention_ms - kMinuteMs) return;
  if (shard_.number() != 0 && is_told(topic)) return;
  shard_.to_shard(0, [topic, dated_ms, retention_ms](ShardContext& first) {
    first.early_expiry().tell(topic, dated_ms, retention_ms);
  });
}

bool EarlyExpiry::is_told(const std::string& topic) {
  const std::int64_t now_us = shard_.clock().monotonic_us();
  if (told_us_.size() >= kTopicsMax)
    std::erase_if(told_us_, [&](const auto& told) { return now_us - told.second >= kHourUs; });
  const auto told = told_us_.find(topic);
  if (told == told_us_.end() ? told_us_.size() >= kTopicsMax : now_us - told->second < kHourUs) return true;
  told_us_[topic] = now_us;
  return false;
}

void EarlyExpiry::tell(const std::string& topic, std::int64_t dated_ms, std::int64_t retention_ms) {
  if (is_told(topic)) return;
  const std::int64_t now_ms = shard_.dating_ms();
  const bool is_in_seconds = dated_ms >= kSecondsMin && dated_ms <= kSecondsMax;
  log(LogLevel::kWarning,
      "Records of topic {} expire within a minute of their arrival: their timestamps say {}, it is {} (UTC), and "
      "the topic's retention.ms is {}. {}",
      topic, date_of(dated_ms), date_of(now_ms), retention_ms,
      is_in_seconds ? "Their producer gives seconds where milliseconds belong."
                    : "To keep them, raise retention.ms, or set message.timestamp.type=LogAppendTime.");
}

}  // namespace kontiki::broker
