#include "broker/replicas/produce_queue.h"

#include "base/check.h"
#include "broker/replicas/replicas.h"
#include "broker/shard/shard_context.h"

#include <algorithm>
#include <utility>

namespace kontiki::broker {

void ProduceQueue::add(QueuedBatch next) {
  // The batches that wait already go first.
  if (!waiting_.empty() || host_.try_produce(next) == ProduceProgress::kNoRoom) enqueue(std::move(next));
}

void ProduceQueue::add_event(const TransactionEvent& event, ReplicaHost::ToldDone done) {
  rare_.edit().events.push_back({event, std::move(done)});
  drain_later();
}

void ProduceQueue::hold(QueuedBatch next) {
  const std::int64_t now = host_.shard().clock().monotonic_us();
  if (next.held_until_us == 0) next.held_until_us = now + ProducerOrder::kHeldUs;
  if (now >= next.held_until_us || !can_take(next.batch))
    return next.done(host_.failure(kafka::ErrorCode::kNotLeaderOrFollower));
  count_bytes(static_cast<std::int64_t>(next.batch.size()));
  rare_.edit().held.push_back(std::move(next));
  if (!host_.has_pending()) drain_later();
}

void ProduceQueue::try_held() {
  if (rare_->held.empty()) return;
  for (QueuedBatch& next : std::exchange(rare_.edit().held, {})) {
    count_bytes(-static_cast<std::int64_t>(next.batch.size()));
    if (host_.try_produce(next) == ProduceProgress::kNoRoom) enqueue(std::move(next));
  }
}

// A connection that ends gives its part of the budget for requests back, but what it sent stays here. A batch
// is charged with twice its size there, so together those of clients that wait have half of the budget.
bool ProduceQueue::can_take(const Slice& batch) const {
  const BrokerLimits& limits = host_.shard().options().limits;
  const std::size_t all_max = std::max(limits.request_bytes_max / 2, limits.produce_queue_bytes_max);
  return bytes_ + batch.size() <= limits.produce_queue_bytes_max &&
         host_.shard().replicas().queued_bytes() + batch.size() <= all_max;
}

void ProduceQueue::enqueue(QueuedBatch next) {
  if (!can_take(next.batch)) {
    host_.shard().refusals().note(Bound::kProduceQueue);
    host_.note_refused(sequence_of(next.batch));
    next.done(host_.failure(kafka::ErrorCode::kRequestTimedOut,
                            "the partition commits slower than it is written to"));
    return;
  }
  count_bytes(static_cast<std::int64_t>(next.batch.size()));
  waiting_.push_back(std::move(next));
  // With nothing of ours under way, nothing would tell us that there is room.
  if (!host_.has_pending()) drain_later();
  drain_at_deadline();
}

void ProduceQueue::count_bytes(std::int64_t bytes) {
  bytes_ += static_cast<std::uint32_t>(bytes);
  host_.shard().replicas().count_queued(bytes);
}

void ProduceQueue::drain() {
  // Transaction events come first: consumers wait for their ends.
  while (!rare_->events.empty() && host_.has_room()) {
    auto& event = rare_.edit().events;
    QueuedEvent next = std::move(event.front());
    event.pop_front();
    host_.tell(next.event, std::move(next.done));
  }
  try_held();
  const std::int64_t now = host_.shard().clock().monotonic_us();
  while (!waiting_.empty()) {
    // The callback of a batch may add to the queue, so the batch leaves the queue first.
    QueuedBatch next = std::move(waiting_.front());
    const std::size_t bytes = next.batch.size();
    // Room is asked for first, since judging reads the whole batch.
    if (next.deadline_us <= now) {
      host_.note_refused(sequence_of(next.batch));
      next.done(host_.failure(kafka::ErrorCode::kRequestTimedOut));
    } else if (!rare_->events.empty() || !host_.has_room() ||
               host_.try_produce(next) == ProduceProgress::kNoRoom) {
      waiting_.front() = std::move(next);
      return;
    }
    count_bytes(-static_cast<std::int64_t>(bytes));
    waiting_.pop_front();
  }
}

// The replica must not be called from within apply(), so draining is a task of its own.
void ProduceQueue::drain_later() {
  if (is_drain_posted_ || (waiting_.empty() && rare_->events.empty() && rare_->held.empty())) return;
  is_drain_posted_ = true;
  const auto run = [this] {
    is_drain_posted_ = false;
    drain();
    if (!host_.has_pending()) drain_later();
  };
  // Usually an applied entry has made room. If it was not one of ours there may be none yet: not in a loop.
  if (host_.has_pending())
    host_.post(run);
  else
    host_.after(5'000, run);
}

// The first batch gets its answer in time, also while nothing is committed.
void ProduceQueue::drain_at_deadline() {
  if (waiting_.empty() || std::exchange(is_deadline_posted_, true)) return;
  host_.after(waiting_.front().deadline_us - host_.shard().clock().monotonic_us(), [this] {
    is_deadline_posted_ = false;
    drain();
    drain_at_deadline();
  });
}

ProduceQueue::Taken ProduceQueue::take_all() {
  Taken taken{.batches = std::exchange(waiting_, {})};
  count_bytes(-static_cast<std::int64_t>(bytes_));
  if (Rare* rare = rare_.find()) {
    for (QueuedEvent& event : std::exchange(rare->events, {})) taken.events.push_back(std::move(event.done));
    for (QueuedBatch& held : std::exchange(rare->held, {})) taken.batches.push_back(std::move(held));
    for (auto& [producer, joining] : std::exchange(rare->joining, {}))
      for (QueuedBatch& waiting : joining.batches) taken.batches.push_back(std::move(waiting));
    rare->of_version2.clear();
  }
  return taken;
}

void ProduceQueue::upkeep() {
  if (!rare_->events.empty() || !rare_->held.empty() || !rare_->joining.empty()) return;
  CHECK(!waiting_.empty() || bytes_ == 0, "only the batches that wait are counted");
  if (rare_->of_version2.empty()) rare_.reset();
}

}  // namespace kontiki::broker
