#include "gateway/sqs/request.h"

#include "broker/broker.h"
#include "metadata/names.h"
#include "metadata/queue_configs.h"
#include "metadata/topic_configs.h"

#include <fmt/format.h>

#include <algorithm>
#include <set>
#include <utility>

namespace kontiki::gateway::sqs {
namespace {

Task<std::set<std::string>> stored_queues(LocalBroker& local, const std::string& target) {
  using Names = std::set<std::string>;
  return local.ask<Names>([target](broker::Broker& broker, const Setter<Names>& set) {
    Names names;
    for (const auto& [name, topic] : broker.shard(0).cluster().topics()) {
      const auto rules = metadata::queue_rules(topic.configs);
      if (rules && (target.empty() || rules->dead_letter_topic == target)) names.insert(name);
    }
    set(std::move(names));
  });
}

unexpected<Problem> no_such_queue(std::string_view name) {
  return fault(Fault::kQueueDoesNotExist, fmt::format("The queue {} does not exist.", quoted_text(name)));
}

}  // namespace

std::string Request::url_of(std::string_view queue) const {
  return fmt::format("{}/{}/{}", base_url, kAccount, queue);
}

Task<Queue> queue_or_letters_named(Client& client, std::string name) {
  if (!metadata::is_valid_topic_name(name)) co_await no_such_queue(name);
  const Task<TopicRef> describing = client.topic(name);
  const Outcome<TopicRef> described = co_await attempt(describing);
  if (!described && described.error().code != Code::kNoTopic) co_await unexpected(described.error());
  AppliedTopic applied = co_await applied_topic(client, name);
  if (!applied.settings) co_await no_such_queue(name);
  Queue queue{.name = name, .configs = std::move(applied.configs), .topic = described.value_or(nullptr)};
  if (!applied.is_described_by(queue.topic)) queue.topic = co_await client.current_topic(name);
  const auto rules = metadata::queue_rules(queue.configs);
  if (!rules && queue.setting(metadata::kTakesDeadLetters) != "true")
    co_await fault(
        Fault::kQueueDoesNotExist,
        fmt::format("The topic '{0}' is not a queue. `kontiki queue create {0} --adopt` makes it one.",
                    name));
  queue.rules = rules.value_or(metadata::QueueRules());
  co_return queue;
}

Task<Queue> queue_named(Client& client, std::string name) {
  const Task<Queue> finding = queue_or_letters_named(client, name);
  Queue queue = co_await finding;
  if (queue.setting(metadata::kQueueEnable) != "true")
    co_await fault(
        Fault::kQueueDoesNotExist,
        fmt::format("The topic '{}' holds dead letters, and is not a queue. `kontiki dlq` shows them, and "
                    "StartMessageMoveTask moves them. To receive letters, name a queue in the RedrivePolicy.",
                    name));
  co_return queue;
}

// Another broker may have created the queue a moment ago, and this one has yet to learn of it.
Task<Queue> queue_of(const Request& request) {
  const std::string name(name_in_url(request.text("QueueUrl")));
  for (int tries = 5;; --tries) {
    const Task<Queue> finding = queue_named(request.client(), name);
    Outcome<Queue> queue = co_await attempt(finding);
    if (queue || tries == 1 || fault_of(queue.error()) != Fault::kQueueDoesNotExist)
      co_return co_await std::move(queue);
    co_await request.client().loop().pause(50 * kMillisecondUs);
  }
}

Task<std::vector<std::string>> queue_names(Client& client, std::string dead_letter_topic) {
  const std::vector<TopicRef> described = co_await client.all_topics();
  const std::set<std::string> queues = co_await stored_queues(client.local_broker(), dead_letter_topic);
  std::vector<std::string> names;
  for (const TopicRef& topic : described)
    if (const std::string name = topic->name.value_or(""); queues.contains(name)) names.push_back(name);
  std::ranges::sort(names);
  co_return names;
}

Task<remote::JobCounts> count_messages(Client& client, const Queue& queue) {
  const remote::Queue counted{queue.name, static_cast<std::int32_t>(queue.topic->partitions.size()),
                              queue.rules};
  co_return co_await remote::count_jobs(client, counted);
}

}  // namespace kontiki::gateway::sqs
