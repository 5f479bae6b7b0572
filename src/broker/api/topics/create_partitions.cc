// CreatePartitions (API key 37): adds partitions to topics. Any broker takes it; answered when this broker
// knows the new partitions and their leaders.

#include "kafka/messages/create_partitions.h"

#include "broker/admin/admin_timeout.h"
#include "broker/admin/ordered_events.h"
#include "broker/admin/topic_plan.h"
#include "broker/api/handlers.h"
#include "broker/api/pending_response.h"
#include "broker/cluster/cluster_view.h"
#include "broker/cluster/placement/leader_wait.h"

#include <map>
#include <memory>
#include <set>
#include <utility>

namespace kontiki::broker {
namespace {

using kafka::ErrorCode;
using Grown = kafka::CreatePartitionsResponse::Topic;

using PendingPartitions = PendingResponse<kafka::CreatePartitionsResponse>::Shared;

void wait_for_leaders(const PendingPartitions& run, std::int64_t deadline_us) {
  std::vector<LogId> log_ids;
  for (const auto& grown : run->response.results)
    if (const auto* topic = run->shard.cluster().topic(grown.name);
        topic != nullptr && grown.error_code == ErrorCode::kNone)
      for (const auto& partition : topic->partitions) log_ids.push_back(partition.log_id);
  const auto left_us = deadline_us - run->shard.clock().monotonic_us();
  when_led(run->shard, std::move(log_ids), left_us, [run] { run->send(); });
}

void grow(const PendingPartitions& run, std::size_t place, metadata::CreatePartitions command,
          std::int64_t timeout_us, bool only_checks) {
  run->add_part();
  const auto end = [run, place](const AdminError& error) {
    if (error.code != ErrorCode::kNone) fail(run->response.results[place], error);
    run->part_done();
  };
  const metadata::Topic* topic = run->shard.cluster().topic(command.id);
  if (topic == nullptr) return end(explain(metadata::Error::kUnknownTopic));
  auto checked = [run, end, growth = std::move(command), timeout_us,
                  only_checks](const AdminError& error) mutable {
    if (error.code != ErrorCode::kNone || only_checks) return end(error);
    run->shard.submit(std::move(growth), timeout_us,
                      [end](const SubmitResult& result) { end(explain(result)); });
  };
  check_ordered_events(run->shard, *topic, KeyMove::kByPartitions, std::move(checked));
}

}  // namespace

void handle(const RequestContext& context, kafka::CreatePartitionsRequest request,
            Respond<kafka::CreatePartitionsResponse> respond) {
  ShardContext& shard = context.shard;
  const auto timeout_us = admin_timeout_us(request.timeout_ms);
  const std::int64_t deadline_us = shard.clock().monotonic_us() + timeout_us;
  const auto run = pending_response(shard, std::move(respond),
                                    [deadline_us, grows = !request.validate_only](const auto& all) {
                                      grows ? wait_for_leaders(all, deadline_us) : all->send();
                                    });
  const auto view = view_of(shard);
  TopicPlanner planner(view, shard.options(), shard.prng());
  std::map<std::string, int> named;
  for (const auto& wanted : request.topics) ++named[wanted.name];
  std::map<std::size_t, metadata::CreatePartitions> commands;  // by place in the answer
  std::set<std::string> answered;
  for (const auto& wanted : request.topics) {
    if (!answered.insert(wanted.name).second) continue;
    auto& grown = run->response.results.emplace_back();
    grown.name = wanted.name;
    if (named[wanted.name] > 1) {
      fail(grown, {ErrorCode::kInvalidRequest, "The request names the topic more than once."});
      continue;
    }
    auto plan = planner.grow(wanted);
    if (!plan)
      fail(grown, plan.error());
    else
      commands.emplace(run->response.results.size() - 1, std::move(*plan));
  }
  for (auto& [place, command] : commands)
    grow(run, place, std::move(command), timeout_us, request.validate_only);
  run->part_done();
}

}  // namespace kontiki::broker
