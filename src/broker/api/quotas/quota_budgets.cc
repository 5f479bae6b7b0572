#include "broker/api/quotas/quota_budgets.h"

#include "broker/shard/shard_context.h"

#include <algorithm>
#include <cmath>
#include <utility>

namespace kontiki::broker {
namespace {

constexpr double kMicrosPerSecond = 1e6;
constexpr double kBudgetWaitUsMax = 1e12;
// The other shards lack at most this much of a shard's spending. So a budget causes 200 notices a second at most.
constexpr double kUntoldSeconds = 0.005;
constexpr std::int64_t kBudgetSweepUs = 5'000'000;

}  // namespace

QuotaBudget::QuotaBudget(Key key, double rate, std::int64_t now_us)
    : key_(std::move(key)), rate_(rate), earned_(rate * kSavedSeconds), since_us_(now_us) {}

double QuotaBudget::earned(std::int64_t now_us) const {
  const double seconds = static_cast<double>(now_us - since_us_) / kMicrosPerSecond;
  return std::min(earned_ + rate_ * seconds, spent_ + rate_ * kSavedSeconds);
}

std::int64_t QuotaBudget::wait_us(double total, std::int64_t now_us) const {
  const double us = std::ceil((total - earned(now_us)) / rate_ * kMicrosPerSecond);
  return static_cast<std::int64_t>(std::clamp(us, 0.0, kBudgetWaitUsMax));
}

void QuotaBudget::change(double rate, double amount, std::int64_t now_us) {
  earned_ = std::min(earned(now_us), spent_ + rate * kSavedSeconds);
  since_us_ = now_us;
  rate_ = rate;
  spent_ += amount;
}

std::shared_ptr<QuotaBudget> QuotaBudgets::open(QuotaBudget::Key key, double rate, Index as_of) {
  const std::int64_t now_us = shard_.clock().monotonic_us();
  if (!budgets_.contains(key)) {
    forget_idle();
    if (budgets_.size() >= kBudgetsMax) key.sharers = {};
  }
  std::shared_ptr<QuotaBudget>& budget = budgets_[key];
  if (budget == nullptr) budget = std::make_shared<QuotaBudget>(std::move(key), rate, now_us);
  // A shard without a request of this client would go on earning at the old rate.
  const bool has_new_rate = as_of >= budget->rate_as_of_ && rate != budget->rate_;
  for (std::size_t other = 0; has_new_rate && other < shard_.shard_count(); ++other) {
    if (other == shard_.number()) continue;
    shard_.post_to_shard(other, [changed = budget->key_, rate, as_of](ShardContext& at) {
      const auto copy = at.quota_budgets().budgets_.find(changed);
      if (copy == at.quota_budgets().budgets_.end() || copy->second->rate_as_of_ > as_of) return;
      copy->second->change(rate, 0, at.clock().monotonic_us());
      copy->second->rate_as_of_ = as_of;
    });
  }
  budget->change(as_of >= budget->rate_as_of_ ? rate : budget->rate_, 0, now_us);
  budget->rate_as_of_ = std::max(budget->rate_as_of_, as_of);
  return budget;
}

void QuotaBudgets::spend(QuotaBudget& budget, double amount) {
  budget.change(budget.rate_, amount, shard_.clock().monotonic_us());
  budget.untold_ += amount;
  if (budget.untold_ < budget.rate_ * kUntoldSeconds) return;
  const double untold = std::exchange(budget.untold_, 0);
  for (std::size_t other = 0; other < shard_.shard_count(); ++other) {
    if (other == shard_.number()) continue;
    shard_.post_to_shard(
        other, [key = budget.key_, rate = budget.rate_, as_of = budget.rate_as_of_,
                untold](ShardContext& at) { at.quota_budgets().open(key, rate, as_of)->spent_ += untold; });
  }
}

void QuotaBudgets::spend_up_to(QuotaBudget& budget, double amount, std::int64_t debt_us_max) {
  const double room = budget.credit(shard_.clock().monotonic_us()) +
                      budget.rate_ * static_cast<double>(debt_us_max) / kMicrosPerSecond;
  if (room > 0) spend(budget, std::min(amount, room));
}

// A new budget is full, so a full one that no connection uses says nothing.
void QuotaBudgets::forget_idle() {
  const std::int64_t now_us = shard_.clock().monotonic_us();
  if (now_us - swept_us_ < kBudgetSweepUs) return;
  swept_us_ = now_us;
  std::erase_if(budgets_, [now_us](const auto& one) {
    const QuotaBudget& budget = *one.second;
    return one.second.use_count() == 1 &&
           budget.wait_us(budget.spent_ + budget.rate_ * QuotaBudget::kSavedSeconds, now_us) == 0;
  });
}

}  // namespace kontiki::broker
