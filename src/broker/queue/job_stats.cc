#include "broker/queue/job_stats.h"

#include <algorithm>

namespace kontiki::broker {
namespace {

constexpr std::int64_t kWaitSampleMs = 200;  // between two samples
constexpr std::int64_t kCountedTogetherMs = 1'000;

}  // namespace

void JobStats::count(const JobTotals& tries, std::int64_t now_ms) {
  if (seconds_.empty() || now_ms - seconds_.back().first >= kCountedTogetherMs) {
    seconds_.emplace_back(now_ms, JobTotals());
    while (now_ms - seconds_.front().first > kSpanMs) seconds_.pop_front();
  }
  seconds_.back().second.succeeded += tries.succeeded;
  seconds_.back().second.failed += tries.failed;
}

void JobStats::asked_by(std::string worker, std::int64_t now_ms) {
  if (now_ms - swept_ms_ >= kCountedTogetherMs) {
    std::erase_if(workers_, [now_ms](const auto& one) { return now_ms - one.second > kSpanMs; });
    swept_ms_ = now_ms;
  }
  if (workers_.size() < kWorkersMax || workers_.contains(worker)) workers_[std::move(worker)] = now_ms;
}

bool JobStats::wants_wait(std::int64_t now_ms) const {
  return waits_.empty() || now_ms - waits_.back().first >= kWaitSampleMs;
}

void JobStats::add_wait(std::int64_t wait_ms, std::int64_t now_ms) {
  waits_.emplace_back(now_ms, std::max<std::int64_t>(wait_ms, 0));
  while (now_ms - waits_.front().first > kSpanMs) waits_.pop_front();
}

JobStats::Recent JobStats::recent(std::int64_t now_ms) const {
  Recent found{.span_ms = std::clamp(now_ms - since_ms_, kCountedTogetherMs, kSpanMs)};
  for (const auto& [at_ms, tries] : seconds_) {
    if (now_ms - at_ms > kSpanMs) continue;
    found.tries.succeeded += tries.succeeded;
    found.tries.failed += tries.failed;
  }
  for (const auto& [at_ms, wait_ms] : waits_)
    if (now_ms - at_ms <= kSpanMs) found.waits_ms.push_back(wait_ms);
  return found;
}

std::vector<std::string> JobStats::workers_since(std::int64_t since_ms) const {
  std::vector<std::string> names;
  for (const auto& [worker, at_ms] : workers_)
    if (at_ms >= since_ms) names.push_back(worker);
  return names;
}

}  // namespace kontiki::broker
