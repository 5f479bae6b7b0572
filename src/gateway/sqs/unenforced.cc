#include "gateway/sqs/unenforced.h"

#include "base/log.h"
#include "broker/broker.h"
#include "gateway/sqs/policies.h"

#include <algorithm>
#include <cstdint>
#include <utility>

namespace kontiki::gateway::sqs {

void Unenforced::look_soon() {
  has_changed_ = true;
  changed_.notify();
}

Task<Unenforced::ByQueue> Unenforced::find() {
  return services_.broker.ask<ByQueue>([](broker::Broker& broker, const Setter<ByQueue>& set) {
    ByQueue found;
    for (const auto& [name, topic] : broker.shard(0).cluster().topics())
      if (std::string names = unenforced_attributes(topic.configs); !names.empty())
        found[name] = std::move(names);
    set(std::move(found));
  });
}

// It looks more often at first, while the metadata arrives.
Task<> Unenforced::watch() {
  const Loop& loop = services_.loop;
  ByQueue warned;
  for (std::int64_t rest_us = kSecondUs;; rest_us = std::min(2 * rest_us, coro::kMinuteUs)) {
    co_await loop.pause(kSecondUs);
    has_changed_ = false;
    ByQueue found = co_await find();
    for (const auto& [queue, names] : found)
      if (warned[queue] != names)
        log(LogLevel::kWarning,
            "Security: the SQS queue '{}' shows attributes that have no effect: {}. Use access rules and an encrypted disk.",
            queue, names);
    warned = std::move(found);
    if (!has_changed_) co_await changed_.wait_until(loop.now_us() + rest_us);
  }
}

}  // namespace kontiki::gateway::sqs
