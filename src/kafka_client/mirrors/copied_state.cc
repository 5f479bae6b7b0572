#include "kafka_client/mirrors/copied_state.h"

#include "kafka/dead_letter.h"
#include "metadata/names.h"
#include "metadata/queues.h"

#include <fmt/format.h>

#include <algorithm>

namespace kontiki::kafka_client {
namespace {

// The leader of each coordinator; -1 if it has none. Empty if there is none yet, or the user may not see them.
Task<std::vector<std::int32_t>> coordinator_leaders(Client& client) {
  const std::string name(metadata::kGroupsTopic);
  const auto asking = client.current_topic(name);
  const auto topic = co_await attempt(asking);
  if (!topic && topic.error().passes()) co_await unexpected(topic.error());
  std::vector<std::int32_t> leaders;
  if (topic)
    for (const auto& partition : (*topic)->partitions) leaders.push_back(partition.leader_id);
  co_return leaders;
}

// A broker lists the groups of the coordinators that it leads, so a list that is made during an election lacks some.
Task<std::vector<Group>> list_between_elections(Client& client) {
  const std::string any;
  const auto before = co_await coordinator_leaders(client);
  auto groups = co_await list_groups(client, any, false);
  const auto after = co_await coordinator_leaders(client);
  if (before != after || std::ranges::count(before, -1) > 0)
    co_await check(kafka::ErrorCode::kCoordinatorNotAvailable, "list the groups");
  co_return groups;
}

Task<std::int64_t> written_end_of(Client& client, const TopicPartition& partition) {
  const std::vector<TopicPartition> one(1, partition);
  const Offsets ends = co_await offsets_at(client, one, kEnd, Isolation::kUncommitted);
  co_return offset_in(ends, partition);
}

}  // namespace

bool is_internal_at_any_cluster(std::string_view topic) {
  return metadata::is_internal_topic(topic) || topic == "__share_group_state";
}

std::string own_share_group(const std::string& topic, const SettingValues& settings) {
  return metadata::is_queue(settings) ? topic : kafka::redrive_group(topic);
}

Task<std::vector<Group>> list_every_group(Client& client) {
  auto step = [&] { return list_between_elections(client); };
  co_return co_await client.insist(step);
}

Task<kafka::ListDelayedResponse> next_delayed_page(Client& client, kafka::ListDelayedRequest& request) {
  const std::string action = fmt::format("list the waiting messages of topic '{}'", request.topic);
  const TopicPartition partition{request.topic, request.partition};
  auto page = co_await client.ask_leader(partition, request, action, Wait(request.timeout_ms));
  if (page.records.empty()) co_return page;
  request.after_due_ms = page.records.back().due_ms;
  request.after_offset = page.records.back().offset;
  co_return page;
}

// A page says how far the schedule is behind the end of the log, but not where that end is. So a producer at work makes
// the schedule look shorter, and a message that is cancelled would look new. The question is repeated until the end has not
// moved, or the schedule covers what was there at first.
Task<std::int64_t> scheduled_end_of(Client& client, const TopicPartition& partition) {
  constexpr int kTriesMax = 100;
  kafka::ListDelayedRequest request{
      .topic = partition.topic, .partition = partition.partition, .records_max = 0};
  const std::int64_t first_end = co_await written_end_of(client, partition);
  std::int64_t end = first_end;
  std::int64_t scheduled_end = 0;
  for (int tries = 0; tries < kTriesMax; ++tries) {
    const auto page = co_await next_delayed_page(client, request);
    scheduled_end = std::max(scheduled_end, end - page.unread);
    if (scheduled_end >= first_end) break;
    const std::int64_t later_end = co_await written_end_of(client, partition);
    if (std::exchange(end, later_end) == later_end) break;
  }
  co_return scheduled_end;
}

Task<DueTimes> list_due_times(Client& client, const TopicPartition& partition) {
  kafka::ListDelayedRequest request{
      .topic = partition.topic, .partition = partition.partition, .records_max = 1000};
  DueTimes due;
  for (bool has_more = true; has_more;) {
    const auto page = co_await next_delayed_page(client, request);
    for (const auto& record : page.records) due.emplace_back(record.offset, record.due_ms);
    has_more = page.has_more;
    // A record that an earlier page named as moving is in its target by now, or is named here again.
    if (has_more) continue;
    for (const auto& record : page.moving) due.emplace_back(record.offset, record.due_ms);
  }
  std::ranges::sort(due);
  co_return due;
}

}  // namespace kontiki::kafka_client
