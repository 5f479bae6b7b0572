// CopyTopics (API key 32033): creates and changes the copies of a mirror. Any broker takes it.

#include "kafka/messages/copy_topics.h"

#include "base/utf8.h"
#include "broker/admin/admin_timeout.h"
#include "broker/admin/tiering_plan.h"
#include "broker/admin/topic_plan.h"
#include "broker/api/handlers.h"
#include "broker/api/hidden_topics.h"
#include "broker/api/pending_response.h"
#include "metadata/settings/key_partitioner.h"
#include "metadata/settings/topic_configs.h"

#include <optional>
#include <utility>

namespace kontiki::broker {
namespace {

using kafka::ErrorCode;
using WantedCopy = kafka::CopyTopicsRequest::Topic;

constexpr std::size_t kStopTextBytesMax = 1000;

bool takes_copied_setting(const std::string& name, const std::string& value, std::size_t replicas) {
  return value.size() <= limits::kMetadataTextBytesMax && !metadata::check_topic_config(name, value) &&
         !metadata::check_replica_configs({{name, value}}, replicas) && !check_no_hidden_topic(name, value);
}

// The topics that a setting names may be copied later, so they need not exist.
void plan_copied_settings(const WantedCopy& wanted, const metadata::Configs& present, std::size_t replicas,
                          metadata::ChangeCopy& command, std::vector<std::string>& left_out) {
  for (const kafka::CopyTopicsRequest::Config& config : wanted.configs) {
    const std::string value = metadata::tidy_topic_config(config.name, config.value.value_or(""));
    const auto stored = present.find(config.name);
    if (!config.value || (config.name == metadata::kKeyPartitioner && value == metadata::kPerWriter)) {
      command.set.erase(config.name);
      if (stored != present.end()) command.remove.push_back(config.name);
    } else if (!takes_copied_setting(config.name, value, replicas)) {
      left_out.push_back(config.name);
    } else if (stored == present.end() || stored->second != value) {
      command.set[config.name] = value;
    }
  }
}

AdminResult<metadata::ChangeCopy> plan_copy(ShardContext& shard, TopicPlanner& planner, const Uuid& mirror,
                                            const WantedCopy& wanted, std::vector<std::string>& left_out) {
  const metadata::Topic* topic = shard.cluster().topic(wanted.name);
  metadata::ChangeCopy command{.mirror = mirror,
                               .id = topic == nullptr ? Uuid::random(shard.prng()) : topic->id};
  if (topic != nullptr && (!topic->copy || topic->copy->mirror != mirror))
    return refused(ErrorCode::kTopicAlreadyExists,
                   "There is a topic with this name that the mirror has not made.");
  if (topic == nullptr && (wanted.stop || wanted.partitions <= 0))
    return unexpected(explain(metadata::Error::kUnknownTopic));
  if (wanted.stop) {
    command.stop = short_text(*wanted.stop, kStopTextBytesMax);
    command.stop_reason = short_text(wanted.stop_reason, kStopTextBytesMax);
    if (wanted.stop_partition >= 0) command.stop_partition = wanted.stop_partition;
    return command;
  }
  if (topic != nullptr && topic->copy->source_id != wanted.source_topic_id)
    return refused(ErrorCode::kInconsistentTopicId, "The topic is the copy of another topic with this name.");
  if (topic == nullptr) {
    if (wanted.name.empty()) return unexpected(explain(metadata::Error::kInvalidName));
    command.name = wanted.name;
    command.source_id = wanted.source_topic_id;
    command.set.emplace(metadata::kKeyPartitioner, metadata::kPartitionerOfNewTopics);
  } else {
    command.existing = static_cast<std::int32_t>(topic->partitions.size());
  }
  if (wanted.partitions > command.existing) {
    auto added = planner.place_copy(topic, wanted.partitions - command.existing);
    if (!added) return unexpected(added.error());
    command.added = std::move(*added);
  }
  const std::size_t replicas =
      (topic == nullptr ? command.added.front() : topic->partitions.front().target()).size();
  const metadata::Configs present = topic == nullptr ? metadata::Configs() : topic->configs;
  plan_copied_settings(wanted, present, replicas, command, left_out);
  leave_out_unfit_tiering(shard.cluster(), shard.options(), present, command, left_out);
  return command;
}

}  // namespace

void handle(const RequestContext& context, kafka::CopyTopicsRequest request,
            Respond<kafka::CopyTopicsResponse> respond) {
  ShardContext& shard = context.shard;
  const auto run = pending_response(shard, std::move(respond));
  const ClusterView view = view_of(shard);
  TopicPlanner planner(view, shard.options(), shard.prng());
  std::vector<std::pair<std::size_t, metadata::ChangeCopy>> commands;  // with their places in the answer
  for (const WantedCopy& wanted : request.topics) {
    auto& answer = run->response.topics.emplace_back();
    answer.name = wanted.name;
    auto command = plan_copy(shard, planner, request.mirror_id, wanted, answer.left_out);
    const AdminError error = command ? explain(shard.cluster().check(*command)) : command.error();
    if (error.code != ErrorCode::kNone)
      fail(answer, error);
    else if (command->stop || !command->added.empty() || !command->set.empty() || !command->remove.empty())
      commands.emplace_back(run->response.topics.size() - 1, std::move(*command));
  }
  for (auto& one : commands) {
    run->add_part();
    shard.submit(
        std::move(one.second), admin_timeout_us(request.timeout_ms),
        [run, place = one.first](const SubmitResult& result) {
          AdminError error = explain(result);
          // An earlier attempt may have made the copy meanwhile. The next one tells which topic it is.
          if (error.code == ErrorCode::kTopicAlreadyExists || error.code == ErrorCode::kInvalidPartitions)
            error = {ErrorCode::kRequestTimedOut, "The topic has changed meanwhile; try again."};
          if (error.code != ErrorCode::kNone) fail(run->response.topics[place], error);
          run->part_done();
        });
  }
  run->part_done();
}

}  // namespace kontiki::broker
