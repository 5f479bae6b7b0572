// CreateTopics (API key 19). Any broker takes it: the command goes to the leader of the metadata group. The
// answer waits until this broker knows the new topics and their leaders, so that what the client does next
// works at the first try.

#include "kafka/messages/create_topics.h"

#include "base/log.h"
#include "broker/admin/admin_timeout.h"
#include "broker/admin/config_entries.h"
#include "broker/admin/topic_plan.h"
#include "broker/api/handlers.h"
#include "broker/api/hidden_topics.h"
#include "broker/api/pending_response.h"
#include "broker/api/topics/sender.h"
#include "broker/api/topics/topic_rights.h"
#include "broker/cluster/cluster_view.h"
#include "broker/cluster/placement/leader_wait.h"
#include "broker/cluster/refused_topics.h"
#include "metadata/names.h"
#include "metadata/placement/growth.h"
#include "metadata/queues.h"
#include "metadata/result_topics.h"
#include "metadata/settings/notes.h"
#include "metadata/settings/topic_configs.h"

#include <algorithm>
#include <map>
#include <memory>
#include <set>
#include <utility>

namespace kontiki::broker {
namespace {

using kafka::ErrorCode;
using WantedTopics = kafka::CreateTopicsRequest::Topic;
using Made = kafka::CreateTopicsResponse::Topic;

using PendingTopics = PendingResponse<kafka::CreateTopicsResponse>::Shared;

void succeed(Made& made, const metadata::CreateTopic& command, const BrokerOptions& options) {
  made.error_code = ErrorCode::kNone;
  made.num_partitions = static_cast<std::int32_t>(command.partitions.size());
  made.replication_factor = static_cast<std::int16_t>(command.partitions.front().size());
  made.configs.emplace();
  for (auto& entry : topic_config_entries(command.configs, {}, options)) {
    auto& config = made.configs->emplace_back();
    config.name = std::move(entry.name);
    config.value = std::move(entry.value);
    config.config_source = entry.config_source;
  }
}

void wait_for_leaders(const PendingTopics& run, std::int64_t deadline_us) {
  std::vector<LogId> log_ids;
  for (const auto& made : run->response.topics) {
    if (made.error_code != ErrorCode::kNone) continue;
    const auto* topic = run->shard.cluster().topic(made.topic_id);
    if (topic == nullptr) continue;  // deleted meanwhile
    for (const auto& partition : topic->partitions) log_ids.push_back(partition.log_id);
    const auto letters = metadata::topic_config_value(topic->configs, metadata::kQueueDeadLetters);
    if (const auto* first = run->shard.cluster().partition(letters, 0)) log_ids.push_back(first->log_id);
    if (const auto* results = metadata::find_results_topic(run->shard.cluster(), topic->name))
      log_ids.push_back(results->partitions.front().log_id);
  }
  const auto left_us = deadline_us - run->shard.clock().monotonic_us();
  when_led(run->shard, std::move(log_ids), left_us, [run] { run->send(); });
}

void create(const PendingTopics& run, std::size_t place, metadata::CommandBody command,
            std::int64_t timeout_us) {
  run->add_part();
  run->shard.submit(std::move(command), timeout_us, [run, place](SubmitResult result) {
    auto& made = run->response.topics[place];
    if (const auto error = explain(result); error.code != ErrorCode::kNone) {
      Made not_made;
      not_made.name = std::move(made.name);
      fail(not_made, error);
      made = std::move(not_made);
    } else {
      made.topic_id = result->topic_id;
    }
    run->part_done();
  });
}

// Kafka's answer has no room for a warning.
void warn_of_older_letters(const metadata::Cluster& cluster, const metadata::CreateTopic& topic) {
  const std::string own = metadata::own_dead_letter_topic(topic.name);
  if (!metadata::is_queue(topic.configs) || cluster.topic(own) == nullptr ||
      metadata::topic_config_value(topic.configs, metadata::kQueueDeadLetters) != own)
    return;
  log(LogLevel::kWarning,
      "The new queue {0} takes over the topic {1}. A redrive sends the dead letters of an earlier topic named "
      "{0} into the queue. `kontiki dlq list {1}` counts them.",
      topic.name, own);
}

// With the default settings, the topic could lose records that its creator wants to keep.
bool chooses_retention(const WantedTopics& wanted) {
  return metadata::is_valid_topic_name(wanted.name) &&
         std::ranges::any_of(wanted.configs, [](const auto& config) {
           return config.name.starts_with("retention.") || config.name == "cleanup.policy";
         });
}

// Logs each refusal, and answers. No topic of `with_retention` is created automatically after its refusal.
void report_refusals(const PendingTopics& run, const std::string& sender,
                     const std::set<std::string>& with_retention, std::int64_t deadline_us) {
  std::vector<std::string> barred;
  for (const Made& made : run->response.topics) {
    if (made.error_code == ErrorCode::kNone || made.error_code == ErrorCode::kTopicAlreadyExists) continue;
    const bool bars = with_retention.contains(made.name) && run->shard.options().auto_create_topics;
    if (bars) barred.push_back(made.name);
    log_refused_creation(made.name, sender, made.error_message.value_or(""), bars);
  }
  if (barred.empty()) return wait_for_leaders(run, deadline_us);
  bar_topics(run->shard, std::move(barred), [run, deadline_us] { wait_for_leaders(run, deadline_us); });
}

AdminResult<metadata::CreateTopic> plan_wanted(const metadata::Cluster& cluster, TopicPlanner& planner,
                                               const WantedTopics& wanted) {
  for (const auto& config : wanted.configs)
    if (auto message = check_no_hidden_topic(config.name, config.value.value_or("")))
      return refused(ErrorCode::kInvalidConfig, std::move(*message));
  auto plan = planner.create(wanted);
  const bool has_chosen = wanted.replication_factor > 0 || !wanted.assignments.empty();
  if (plan && has_chosen && metadata::needs_note_of_choice(cluster, plan->partitions.front().size()))
    plan->configs.emplace(metadata::kChosenReplicasNote, "true");
  return plan;
}

// Names that stand in the request more than once: none of them is created.
std::set<std::string> repeated(const std::vector<WantedTopics>& topics) {
  std::set<std::string> seen;
  std::set<std::string> twice;
  for (const auto& topic : topics)
    if (!seen.insert(topic.name).second) twice.insert(topic.name);
  return twice;
}

}  // namespace

void handle(const RequestContext& context, kafka::CreateTopicsRequest request,
            Respond<kafka::CreateTopicsResponse> respond) {
  ShardContext& shard = context.shard;
  const auto timeout_us = admin_timeout_us(request.timeout_ms);
  std::set<std::string> with_retention;
  for (const auto& wanted : request.topics)
    if (chooses_retention(wanted)) with_retention.insert(wanted.name);
  const auto run = pending_response(
      shard, std::move(respond),
      [deadline_us = shard.clock().monotonic_us() + timeout_us, sender = sender_of(context),
       with_retention = std::move(with_retention), only_checks = request.validate_only](const auto& all) {
        only_checks ? all->send() : report_refusals(all, sender, with_retention, deadline_us);
      });
  const auto view = view_of(shard);
  TopicPlanner planner(view, shard.options(), shard.prng());
  QueuePlanner queues(shard.cluster(), shard.options(), planner, topic_rights_of(context.caller));
  auto twice = repeated(request.topics);
  for (const auto& name : twice) {
    auto& made = run->response.topics.emplace_back();
    made.name = name;
    fail(made, {ErrorCode::kInvalidRequest, "The request names the topic more than once."});
  }
  std::map<std::size_t, metadata::CommandBody> commands;  // by place in the answer
  for (const auto& wanted : request.topics) {
    if (twice.contains(wanted.name)) continue;
    auto& made = run->response.topics.emplace_back();
    made.name = wanted.name;
    auto plan = plan_wanted(shard.cluster(), planner, wanted);
    auto command = plan ? queues.create(*plan, shard.shard_count()) : unexpected(plan.error());
    if (!command) {
      fail(made, command.error());
      continue;
    }
    // Nothing in the plan changes when it is carried out.
    succeed(made, *plan, shard.options());
    if (!request.validate_only) warn_of_older_letters(shard.cluster(), *plan);
    if (!request.validate_only) commands.emplace(run->response.topics.size() - 1, std::move(*command));
  }
  for (auto& [place, command] : commands) create(run, place, std::move(command), timeout_us);
  run->part_done();
}

}  // namespace kontiki::broker
