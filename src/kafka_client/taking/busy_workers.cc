#include "kafka_client/taking/busy_workers.h"

#include "kafka/messages/take_jobs.h"
#include "kafka_client/jobs/queue_jobs.h"
#include "kafka_client/taking/take_turns.h"

#include <algorithm>
#include <utility>

namespace kontiki::kafka_client {
namespace {

constexpr std::int64_t kShownAgainUs = 20 * kSecondUs;  // a leader remembers a worker for a minute

// A watch that does not wait acquires nothing. One leader is enough, since the counts join all partitions.
Task<> show_worker_at(Client& client, const QueueName& queue, const Taker& taker) {
  const TopicRef topic = co_await client.topic(queue.topic);
  const Led led = leaders_in_turn(*topic, 0);
  if (led.empty()) co_return;
  // Every feature level reads a name that stands in the member id.
  const Receipt take = new_take({}, {.taker = {.kind = taker.kind, .name = taker.name}}, false);
  const kafka::TakeJobsRequest request{.group_id = queue.group,
                                       .topic_id = topic->topic_id,
                                       .partitions = {led.front().second.front()},
                                       .action = kafka::TakeJobsRequest::kWatch,
                                       .member_id = take.member,
                                       .may_begin = false};
  co_await client.call(led.front().first, request);
}

// The worker's verdicts may go to any broker, so only the leaders know this.
Task<bool> holds_jobs_of(Client& client, const std::string& name, const Taker& taker) {
  const Queue queue = co_await find_queue(client, name);
  const QueueStats stats = co_await queue_stats(client, queue);
  const auto own = std::ranges::find(stats.workers, taker.worker_name({}), &QueueStats::Worker::id);
  co_return own != stats.workers.end() && own->locked > 0;
}

}  // namespace

void BusyWorkers::note_jobs(const ClientRef& client, const Wanted& wanted, std::size_t queue,
                            const Taker& taker) {
  std::vector<QueueName> queues;
  for (const Wanted::Queue& one : wanted.queues) queues.push_back(one.name);
  Key key(client.get(), taker.name, std::move(queues));
  auto at = workers_.find(key);
  if (at == workers_.end()) {
    std::erase_if(workers_, [](const auto& one) { return !one.second.is_shown; });
    if (workers_.size() >= kWorkersMax) return;
    at = workers_.try_emplace(std::move(key)).first;
  }
  Worker& worker = at->second;
  worker.taker = taker;
  worker.served.insert(wanted.queues[queue].name.topic);
  worker.has_taken = true;
  if (!std::exchange(worker.is_shown, true)) worker.showing = show(client, std::get<2>(at->first), worker);
}

// The worker's own takes report each failure that happens here.
Task<> BusyWorkers::show(ClientRef client, const std::vector<QueueName>& queues, Worker& worker) {
  const ClientRef kept = std::move(client);  // a parameter would live as long as the Task
  const Taker taker = worker.taker;
  for (bool is_busy = true; is_busy || worker.has_taken;) {
    worker.has_taken = false;
    for (const QueueName& queue : queues) {
      const Task<> telling = show_worker_at(*kept, queue, taker);
      (void)co_await attempt(telling);
    }
    co_await kept->loop().pause(kShownAgainUs);
    is_busy = worker.has_taken;
    for (auto name = worker.served.begin(); !is_busy && name != worker.served.end(); ++name) {
      const Task<bool> asking = holds_jobs_of(*kept, *name, taker);
      const Outcome<bool> holds = co_await attempt(asking);
      is_busy = holds ? *holds : holds.error().passes();
    }
  }
  worker.is_shown = false;
}

}  // namespace kontiki::kafka_client
