#include "commands/common/reassignments.h"

#include "commands/common/common_flags.h"
#include "kafka/messages/alter_partition_reassignments.h"
#include "kafka/messages/list_partition_reassignments.h"

#include <fmt/format.h>

namespace kontiki::commands {
namespace {

constexpr kafka_client::Wait kReassigning(13'000);  // a majority of the metadata's brokers has to agree

// How many the partition has; 0: not known.
std::size_t replicas_of(Session& session, const ReassignOptions& options) {
  const auto topic = session.topic(options.topic);
  const auto partition = static_cast<std::size_t>(options.partition);
  return topic && partition < topic->partitions.size() ? topic->partitions[partition].replicas.size() : 0;
}

Outcome<void> reassign(Io& io, Session& session, const ReassignOptions& options) {
  const std::size_t before = replicas_of(session, options);
  kafka::AlterPartitionReassignmentsRequest request;
  request.timeout_ms = kReassigning.ms;
  auto& topic = request.topics.emplace_back();
  topic.name = options.topic;
  auto& partition = topic.partitions.emplace_back();
  partition.partition_index = options.partition;
  if (!options.replicas.empty()) partition.replicas = options.replicas;
  const std::string what = fmt::format("reassign partition {} of topic {}", options.partition, options.topic);
  const auto answer = session.run(session.client().ask_any(request, kReassigning), what,
                                  "`kontiki cluster` shows whether the reassignment has started");
  if (!answer) return unexpected(answer.error());
  for (const auto& of_topic : answer->responses)
    for (const auto& result : of_topic.partitions)
      if (result.error_code != kafka::ErrorCode::kNone)
        return unexpected(refused(what, result.error_code, result.error_message));
  if (answer->error_code != kafka::ErrorCode::kNone)
    return unexpected(refused(what, answer->error_code, answer->error_message));
  if (options.json) {
    const json::value told{{"topic", options.topic},
                           {"partition", options.partition},
                           {"replicas", json::array(options.replicas.begin(), options.replicas.end())},
                           {"withdrawn", options.replicas.empty()}};
    print_json(io.out, told);
  } else if (options.replicas.empty()) {
    fmt::print(io.out, "partition {} of topic {} goes back to its replicas\n", options.partition,
               options.topic);
  } else {
    fmt::print(io.out, "partition {} of topic {} moves to {}; `kontiki cluster` shows the progress\n",
               options.partition, options.topic, join(options.replicas));
    if (options.replicas.size() < before)
      fmt::print(io.out, "it will have fewer replicas than now: {} instead of {}\n", options.replicas.size(),
                 before);
  }
  return {};
}

}  // namespace

Outcome<std::vector<Reassigned>> list_reassignments(Session& session) {
  constexpr const char* kWhat = "list the reassignments";
  const auto answer =
      session.run(session.client().ask_any(kafka::ListPartitionReassignmentsRequest{}), kWhat);
  if (!answer) return unexpected(answer.error());
  if (answer->error_code != kafka::ErrorCode::kNone)
    return unexpected(refused(kWhat, answer->error_code, answer->error_message));
  std::vector<Reassigned> all;
  for (const auto& topic : answer->topics)
    for (const auto& p : topic.partitions)
      all.push_back({topic.name, p.partition_index, p.replicas, p.adding_replicas, p.removing_replicas});
  return all;
}

int run_topic_reassign(Io& io, const ReassignOptions& options) {
  if (options.cancels != options.replicas.empty())
    return fail(io, {ExitCode::kUsage, "give either --replicas 1,2,3 or --cancel"});
  return run_in_session(io, [&](Session& session) { return reassign(io, session, options); });
}

void add_reassign_command(Syntax topic) {
  const Syntax command = topic.command("reassign", "Move a partition to other brokers while it is in use",
                                       "kontiki topic reassign orders -p 0 --replicas 2,3,4");
  auto& options = runs_on_cluster(command, run_topic_reassign);
  command.text("TOPIC", options.topic, "name of the topic").required();
  command.number("-p,--partition N", options.partition, 0, Syntax::kIntMax, "number of the partition")
      .required();
  command.ids("-r,--replicas ID,...", options.replicas, "ids of the brokers, the preferred leader first")
      .comma_separated();
  command.boolean("--cancel", options.cancels, "cancel the running reassignment");
  command.json(options.json);
}

}  // namespace kontiki::commands
