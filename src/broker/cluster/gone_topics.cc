#include "broker/cluster/gone_topics.h"

#include "broker/shard/shard_context.h"

#include <utility>

namespace kontiki::broker {

void GoneTopics::add(const TopicId& id) {
  if (!gone_.insert(id).second) return;
  order_.push_back(id);
  if (order_.size() <= kIdsMax) return;
  gone_.erase(order_.front());
  order_.pop_front();
}

void GoneTopics::check(std::vector<TopicId> ids, env::Task done) {
  std::erase_if(ids, [this](const TopicId& id) { return has(id); });
  if (ids.empty() || waiters_.size() >= kWaitersMax) return done();
  waiters_.push_back({std::move(ids), std::move(done)});
  if (!is_busy_) begin_check();
}

// A command that changes nothing, once applied here, comes after the creation of every topic that a client can name.
void GoneTopics::begin_check() {
  is_busy_ = !waiters_.empty();
  if (!is_busy_) return;
  shard_.submit(metadata::SetTopicConfigs{.id = {}, .set = {}, .remove = {}}, kCheckUsMax,
                [this, waiters = std::exchange(waiters_, {})](const SubmitResult& result) mutable {
                  if (!shard_.is_stopped()) end_check(std::move(waiters), result.has_value());
                });
}

void GoneTopics::end_check(std::vector<Waiter> waiters, bool is_current) {
  shard_.deadlines().after(kPauseUs, [this] { begin_check(); });
  for (Waiter& waiter : waiters) {
    for (const TopicId& id : waiter.ids)
      if (is_current && shard_.cluster().topic(id) == nullptr) add(id);
    waiter.done();
  }
}

}  // namespace kontiki::broker
