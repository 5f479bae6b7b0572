#include "gateway/sqs/request.h"

#include "broker/api/hidden_topics.h"
#include "broker/broker.h"
#include "metadata/names.h"
#include "metadata/settings/queue_configs.h"
#include "metadata/settings/topic_configs.h"
#include "metadata/settings/unfinished_restore.h"

#include <fmt/format.h>

#include <algorithm>
#include <set>
#include <utility>

namespace kontiki::gateway::sqs {
namespace {

constexpr std::int64_t kEditUsMax = 30 * kSecondUs;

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

Task<metadata::Configs> shown_settings(Client& client, const Queue& queue) {
  return client.local_broker().ask<metadata::Configs>(
      [identity = client.identity(), name = queue.name, configs = queue.configs](
          broker::Broker& broker, const Setter<metadata::Configs>& set) mutable {
        if (const auto caller =
                broker::caller_of(broker.shard(0), identity.user, identity.groups, identity.remote))
          for (auto& [setting, value] : configs) value = broker::shown_setting(*caller, name, setting, value);
        set(std::move(configs));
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
  const auto& rules = applied.settings->queue.rules;
  if (!rules && metadata::has_loading_settings(queue.configs))
    co_await fault(Fault::kQueueDoesNotExist, metadata::unfinished_restore_refusal(name));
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

Task<Queue> as_shown(Client& client, const Queue& queue) {
  const Task<metadata::Configs> hiding = shown_settings(client, queue);
  Queue shown = queue;
  shown.configs = co_await hiding;
  shown.rules = metadata::queue_rules(shown.configs).value_or(metadata::QueueRules());
  co_return shown;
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

Task<kafka_client::JobCounts> count_messages(Client& client, const Queue& queue) {
  const kafka_client::Queue counted{queue.name, static_cast<std::int32_t>(queue.topic->partitions.size()),
                                    queue.rules};
  co_return co_await kafka_client::count_jobs(client, counted);
}

Terms terms_of(const Request& request) {
  return {.accepts_unenforced = request.call.services.options.sqs_accepts_unenforced};
}

Task<> edit_setting(Client& client, const std::string& queue_name, const std::string& setting,
                    const SettingEdit& edit) {
  const std::int64_t deadline_us = client.loop().now_us() + kEditUsMax;
  // Each round has a winner, so the others get their turns.
  while (client.loop().now_us() < deadline_us) {
    const Task<Queue> finding = queue_or_letters_named(client, queue_name);
    const Queue queue = co_await finding;
    const std::string before(queue.setting(setting));
    const std::string after = co_await edit(queue);
    const bool is_replaced =
        co_await kafka_client::replace_setting(client, queue_name, setting, before, after);
    if (is_replaced) co_return;
    co_await client.loop().pause(kMillisecondUs);
  }
  co_await refuse(Code::kUnavailable,
                  fmt::format("Too many calls change the queue '{}' at once. Try again.", queue_name));
}

}  // namespace kontiki::gateway::sqs
