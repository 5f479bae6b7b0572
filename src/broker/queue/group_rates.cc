#include "broker/queue/group_rates.h"

namespace kontiki::broker {

GroupRates::Rates* GroupRates::of(const std::string& group, const JobLimits& limits,
                                  const share::Window& window, const share::SpentKeys& spent_keys,
                                  const share::Now& now) {
  if (!limits.rate.is_set() && !limits.key_rate.is_set()) {
    rates_.erase(group);
    return nullptr;
  }
  const auto follow = [&](std::shared_ptr<share::RateLimit>& limit, JobRate rate, bool is_of_keys) {
    if (!rate.is_set()) return limit.reset();
    if (limit != nullptr) return limit->rate() == rate ? void() : limit->change(rate, now.steady_ms);
    limit = std::make_shared<share::RateLimit>(rate);
    if (led_since_ms_)
      limit->is_slow() ? limit->begin_with_one(*led_since_ms_) : limit->begin_empty(*led_since_ms_);
    if (!limit->is_slow()) return;
    if (const share::KeyTimes* times = is_of_keys ? spent_keys.find(group) : nullptr)
      limit->begin_from(*times, now.steady_ms, now.due_ms);
    limit->begin_from(window.spent(), is_of_keys, now.steady_ms, now.due_ms);
  };
  Rates& rates = rates_[group];
  follow(rates.queue, limits.rate, false);
  follow(rates.keys, limits.key_rate, true);
  return &rates;
}

void GroupRates::applied(Index entry, std::int64_t now_ms) {
  for (auto& [group, rates] : rates_)
    for (share::RateLimit* limit : {rates.queue.get(), rates.keys.get()})
      if (limit != nullptr) limit->applied(entry, now_ms);
}

void GroupRates::forget_ended(const share::Groups& groups) {
  std::erase_if(rates_, [&](const auto& one) { return groups.find(one.first) == nullptr; });
}

}  // namespace kontiki::broker
