#include "kafka_client/jobs/key_order.h"

#include "kafka_client/jobs/queues.h"
#include "kafka_client/jobs/subscriptions.h"
#include "metadata/settings/queue_partitioners.h"
#include "metadata/settings/topic_configs.h"

#include <fmt/format.h>

#include <cstdint>

namespace kontiki::kafka_client {
namespace {

Task<metadata::OrderRisk> order_risk_of(Client& client, const std::string& topic, std::size_t partitions,
                                        const SettingChanges& changes) {
  const auto settings = co_await read_settings(client, SettingsOf::kTopic, topic);
  metadata::Configs before = values_of(settings);
  // The topic of an ordered subscription places its keys as an ordered queue does.
  before[std::string(metadata::kQueueEnable)] = before[std::string(metadata::kQueueOrdered)] = "true";
  before.emplace(metadata::kQueuePartitioners,
                 metadata::kAnyPartitioner);  // as in brokers without the setting
  metadata::Configs after = before;
  for (const auto& [name, value] : changes) {
    if (value)
      after[name] = metadata::tidy_topic_config(name, *value);
    else if (name != metadata::kKeyPartitioner)  // a reset keeps it, or is refused
      after.erase(name);
  }
  co_return metadata::order_risk(before, after, partitions);
}

Task<> guard_subscriptions(Client& client, const std::string& topic, const SettingChanges& changes) {
  const auto listing = ordered_subscriptions_of(client, topic);
  const auto groups = co_await attempt(listing);
  if (!groups || groups->empty()) co_return;  // the change itself reports a missing topic or right
  const TopicRef found = co_await client.current_topic(topic);
  const metadata::OrderRisk risk = co_await order_risk_of(client, topic, found->partitions.size(), changes);
  if (risk != metadata::OrderRisk::kOtherRule) co_return;
  for (const std::string& group : *groups) {
    const std::optional<Subscription> one = co_await find_subscription(client, group);
    if (!one || (one->counts && one->counts->ready + one->counts->locked + one->counts->waiting == 0))
      continue;
    co_await refuse(
        Code::kConflict,
        fmt::format("The ordered subscription '{}' {} unfinished events, which new events of their keys "
                    "could overtake. Change the partitioner when they are finished.",
                    group, one->counts ? "has" : "may have"));
  }
}

}  // namespace

Task<std::string> guard_key_order(Client& client, const std::string& topic, const SettingChanges& changes) {
  if (!changes.contains(std::string(metadata::kQueuePartitioners)) &&
      !changes.contains(std::string(metadata::kKeyPartitioner)))
    co_return "";
  const Task<Queue> finding = find_queue(client, topic);
  const Outcome<Queue> queue = co_await attempt(finding);
  if (!queue) co_await guard_subscriptions(client, topic, changes);
  if (!queue || !queue->rules.is_ordered) co_return "";  // the change itself reports a missing topic or right
  const metadata::OrderRisk risk =
      co_await order_risk_of(client, topic, static_cast<std::size_t>(queue->partitions), changes);
  if (risk == metadata::OrderRisk::kNone) co_return "";
  co_await change_settings(client, SettingsOf::kTopic, topic, changes,
                           true);  // a bad value has its own error
  const Task<JobCounts> counting = count_jobs(client, *queue);
  const Outcome<JobCounts> counts = co_await attempt(counting);
  const std::int64_t jobs = counts ? counts->ready + counts->locked + counts->waiting : -1;
  if (jobs == 0) co_return "";
  const std::string facts = fmt::format(
      "The ordered queue '{}' {}. A new job that goes to another partition can overtake the older jobs of its key.",
      topic,
      jobs < 0 ? std::string("may have unfinished jobs, which cannot be counted")
               : fmt::format("has {} unfinished job{}", jobs, jobs == 1 ? "" : "s"));
  if (risk == metadata::OrderRisk::kOtherRule)
    co_await refuse(Code::kConflict, facts + " Change the partitioner when the jobs are finished or purged.");
  co_return facts;
}

}  // namespace kontiki::kafka_client
