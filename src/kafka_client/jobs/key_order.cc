#include "kafka_client/jobs/key_order.h"

#include "kafka_client/jobs/queues.h"
#include "metadata/settings/queue_partitioners.h"
#include "metadata/settings/topic_configs.h"

#include <fmt/format.h>

#include <cstdint>

namespace kontiki::kafka_client {
namespace {

Task<metadata::OrderRisk> order_risk_of(Client& client, const Queue& queue, const SettingChanges& changes) {
  const auto settings = co_await read_settings(client, SettingsOf::kTopic, queue.name);
  metadata::Configs before = values_of(settings);
  before.emplace(metadata::kQueuePartitioners,
                 metadata::kAnyPartitioner);  // as in brokers without the setting
  metadata::Configs after = before;
  for (const auto& [name, value] : changes) {
    if (value)
      after[name] = metadata::tidy_topic_config(name, *value);
    else if (name != metadata::kKeyPartitioner)  // a reset keeps it, or is refused
      after.erase(name);
  }
  co_return metadata::order_risk(before, after, static_cast<std::size_t>(queue.partitions));
}

}  // namespace

Task<std::string> guard_key_order(Client& client, const std::string& topic, const SettingChanges& changes) {
  if (!changes.contains(std::string(metadata::kQueuePartitioners)) &&
      !changes.contains(std::string(metadata::kKeyPartitioner)))
    co_return "";
  const Task<Queue> finding = find_queue(client, topic);
  const Outcome<Queue> queue = co_await attempt(finding);
  if (!queue || !queue->rules.is_ordered) co_return "";  // the change itself reports a missing topic or right
  const metadata::OrderRisk risk = co_await order_risk_of(client, *queue, changes);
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
