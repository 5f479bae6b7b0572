#include "kafka_client/gone_watch.h"

namespace kontiki::kafka_client {

GoneWatch::Waiting::Waiting(GoneWatch& watch, const Destination& to, std::int64_t expected_us,
                            env::Task give_up)
    : entries_(watch.entries_) {
  const std::optional<std::int64_t> grace_us = watch.pace_.overdue_us;
  const std::int64_t overdue_us = watch.loop_.now_us() + (grace_us ? expected_us + *grace_us : 0);
  at_ = entries_->insert(entries_->end(), {to, overdue_us, std::move(give_up)});
  if (!watch.running_ || watch.running_->is_done()) watch.running_ = watch.run();
}

Task<> GoneWatch::run() {
  while (!entries_->empty()) {
    co_await loop_.pause(pace_.every_us);
    const std::int64_t asked_us = loop_.now_us();
    Destinations overdue;
    for (const Entry& entry : *entries_)
      if (entry.give_up && entry.overdue_us <= asked_us) overdue.insert(entry.to);
    if (overdue.empty()) continue;
    const Task<Destinations> finding = find_(std::move(overdue));
    const Outcome<Destinations> gone = co_await attempt(finding);
    if (!gone) continue;
    for (Entry& entry : *entries_)
      if (entry.give_up && entry.overdue_us <= asked_us && gone->contains(entry.to))
        std::exchange(entry.give_up, nullptr)();
  }
}

}  // namespace kontiki::kafka_client
