// JobLimits: how many jobs of a queue its workers may get, and which go first. Values. See docs/design/queues.md.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

namespace kontiki {

inline constexpr std::int32_t kNoJobLimit = -1;
inline constexpr std::int32_t kJobLimitMax = 10'000'000;

// So many deliveries in a period of whole seconds.
struct JobRate {
  std::int32_t jobs = kNoJobLimit;
  std::int64_t per_ms = 1'000;

  bool is_set() const { return jobs != kNoJobLimit; }
  friend bool operator==(const JobRate&, const JobRate&) = default;
};
// "100/s", "5/m", "2/h", "1000/d", "5/10s" or "unlimited".
std::optional<JobRate> parse_job_rate(std::string_view text);
std::string job_rate_text(JobRate rate);
// For an error, after "must be".
inline constexpr std::string_view kJobRateForms =
    "N/s, N/m, N/h, N/d or such as 5/10s, with N from 1 to 10000000 and at most 31 days, or unlimited";

struct JobLimits {
  JobRate rate = {};
  std::int32_t concurrency = kNoJobLimit;
  JobRate key_rate = {};
  std::int32_t key_concurrency = kNoJobLimit;
  bool is_fair = false;
  bool has_priorities = false;

  bool limits_queue() const { return rate.is_set() || concurrency != kNoJobLimit; }
  bool limits_keys() const { return key_rate.is_set() || key_concurrency != kNoJobLimit; }
  friend bool operator==(const JobLimits&, const JobLimits&) = default;
};

// The limit of a whole queue that holds ready jobs back.
enum class BindingLimit : std::int8_t { kNone = 0, kRate = 1, kConcurrency = 2 };  // never renumber

}  // namespace kontiki
