#include "model/job_limits.h"

#include <array>
#include <charconv>

namespace kontiki {
namespace {

struct JobRateUnit {
  std::string_view name;
  std::int64_t ms;
};
constexpr std::array<JobRateUnit, 4> kJobRateUnits = {
    {{"d", 86'400'000}, {"h", 3'600'000}, {"m", 60'000}, {"s", 1'000}}};
constexpr std::int64_t kJobRatePeriodMsMax = 31 * kJobRateUnits.front().ms;
constexpr std::string_view kNoJobRate = "unlimited";

std::optional<std::int32_t> count_in_rate(std::string_view digits) {
  std::int32_t count = 0;
  const auto [end, error] = std::from_chars(digits.data(), digits.data() + digits.size(), count);
  if (error != std::errc{} || end != digits.data() + digits.size() || count < 1) return std::nullopt;
  return count;
}

}  // namespace

std::optional<JobRate> parse_job_rate(std::string_view text) {
  if (text == kNoJobRate) return JobRate();
  const std::size_t slash = text.find('/');
  if (slash == std::string_view::npos || slash + 1 == text.size()) return std::nullopt;
  const std::string_view digits = text.substr(slash + 1, text.size() - slash - 2);
  const auto jobs = count_in_rate(text.substr(0, slash));
  const auto units = count_in_rate(digits.empty() ? "1" : digits);
  if (!jobs || *jobs > kJobLimitMax || !units) return std::nullopt;
  for (const JobRateUnit& unit : kJobRateUnits)
    if (text.ends_with(unit.name) && *units * unit.ms <= kJobRatePeriodMsMax)
      return JobRate{*jobs, *units * unit.ms};
  return std::nullopt;
}

std::string job_rate_text(JobRate rate) {
  for (const JobRateUnit& unit : kJobRateUnits) {
    if (!rate.is_set() || rate.per_ms % unit.ms != 0) continue;
    std::string text = std::to_string(rate.jobs).append("/");
    if (rate.per_ms > unit.ms) text += std::to_string(rate.per_ms / unit.ms);
    return text.append(unit.name);
  }
  return std::string(kNoJobRate);
}

}  // namespace kontiki
