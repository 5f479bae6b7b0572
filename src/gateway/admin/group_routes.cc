// Consumer groups and share groups: their lag, their members, and moving their offsets.
#include "gateway/admin/handlers.h"
#include "gateway/admin/history.h"
#include "gateway/admin/queue_parts.h"
#include "gateway/admin/sorting.h"
#include "gateway/admin/survey.h"
#include "gateway/admin/warned.h"
#include "gateway/messages/span.h"
#include "kafka_client/groups.h"
#include "kafka_client/jobs/group_workers.h"
#include "kafka_client/jobs/subscriptions.h"
#include "kafka_client/jobs/unfinished_work.h"

#include <fmt/format.h>

#include <algorithm>
#include <numeric>
#include <utility>

namespace kontiki::gateway {
namespace {

LagSum sum_of(const broker::Readings& readings) {
  LagSum sum;
  for (const auto& [topic, reading] : readings) sum.add(reading.lag);
  return sum;
}

json::object group_json(const Group& group, const LagSum& lag, const QueueParts& parts,
                        const std::optional<kafka_client::Subscription>& subscription,
                        const kafka_client::Workers& workers) {
  json::object shown{{"name", group.name},
                     {"type", group.type},
                     {"state", group.state},
                     {"queue", group.is_share() ? parts.of_share_group(group.name) : json::value()},
                     {"member_count", group.members.size()},
                     {"lag_messages", number_json(lag.messages())},
                     {"lag_ms", number_json(lag.age_ms())}};
  if (subscription) shown["subscription"] = kafka_client::subscription_json(*subscription);
  if (!subscription && !workers.empty()) shown["workers"] = kafka_client::workers_json(workers);
  return shown;
}

// Leaves only that topic in the groups, and only the groups that read it.
void keep_readers(std::vector<Group>& groups, const std::string& topic) {
  std::erase_if(groups, [&](Group& group) {
    std::erase_if(group.offsets, [&](const auto& one) { return one.first.topic != topic; });
    bool reads = !group.offsets.empty();
    for (Group::Member& member : group.members) {
      std::erase_if(member.partitions, [&](const TopicPartition& one) { return one.topic != topic; });
      reads = reads || !member.partitions.empty();
    }
    return !reads;
  });
}

Task<Answer> show_groups(Call& call) {
  const Page wanted = co_await Page::of(call);
  const Sorting sorting = co_await Sorting::of(call, "name type state member_count lag_messages lag_ms");
  const bool is_without_members = co_await call.flag("without_members");
  const std::optional<std::string> topic = call.parameter("topic");
  if (topic) co_await call.client->topic(*topic);  // the user may describe it
  std::vector<Group> groups = co_await list_groups(*call.client, wanted.filter);
  if (topic) keep_readers(groups, *topic);
  if (is_without_members) std::erase_if(groups, [](const Group& group) { return group.state != "Empty"; });
  const bool wants_subscriptions = co_await call.flag("subscriptions");
  if (wants_subscriptions) std::erase_if(groups, [](const Group& group) { return !group.is_share(); });
  const auto subscriptions = co_await kafka_client::find_subscriptions(*call.client, groups);
  std::vector<kafka_client::Workers> workers(groups.size());
  if (!wants_subscriptions) workers = co_await kafka_client::find_workers(*call.client, groups);
  const auto found = co_await survey_lags(call, groups);
  std::vector<LagSum> lags;
  for (const broker::Readings& readings : found) lags.push_back(sum_of(readings));
  std::vector<std::size_t> order(groups.size());
  std::iota(order.begin(), order.end(), 0);
  std::ranges::sort(order, [&](std::size_t a, std::size_t b) {
    return std::pair(lags[b].messages_at_least(), std::string_view(groups[a].name)) <
           std::pair(lags[a].messages_at_least(), std::string_view(groups[b].name));
  });
  const QueueParts parts = co_await survey_queue_parts(call);
  Page page = sorting.needed_for(wanted);
  json::array shown;
  for (const std::size_t i : order)
    if ((!wants_subscriptions || subscriptions[i]) && page.takes_next())
      shown.push_back(group_json(groups[i], lags[i], parts, subscriptions[i], workers[i]));
  co_return Answer(json::object{{"total", page.total}, {"groups", sorting.cut(std::move(shown), wanted)}});
}

Task<Answer> show_group(Call& call, History& history) {
  const Page wanted = co_await Page::of(call);
  const Sorting sorting = co_await Sorting::of(call, "topic partition offset end lag_messages");
  Page page = sorting.needed_for(wanted);
  const std::string name = co_await call.required("name");
  std::vector<Group> groups(1);
  groups[0] = co_await describe_group(*call.client, name);
  const Group& group = groups[0];
  const auto found = co_await survey_lags(call, groups);

  Offsets lags;
  std::map<TopicPartition, json::value> holders;
  for (const auto& [topic, reading] : found[0])
    for (std::size_t number = 0; number < reading.messages.size(); ++number) {
      const TopicPartition one{topic, static_cast<std::int32_t>(number)};
      lags[one] = reading.messages[number];
      if (reading.messages[number] != 0) holders[one];
    }
  for (const auto& one : group.offsets) holders[one.first];
  json::array members;
  for (const Group::Member& member : group.members) {
    json::array held;
    for (const TopicPartition& one : member.partitions) {
      held.push_back(json::object{{"topic", one.topic}, {"partition", one.partition}});
      holders[one] = group.is_share() ? json::value() : json::value(member.id);
    }
    members.push_back(json::object{{"id", member.id},
                                   {"client_id", member.client_id},
                                   {"host", member.host},
                                   {"partitions", std::move(held)}});
  }
  std::vector<TopicPartition> on_page;
  for (const auto& one : holders)
    if (page.takes_next()) on_page.push_back(one.first);
  const Offsets ends = co_await known_offsets_at(*call.client, on_page, kEnd);
  json::array partitions;
  for (const TopicPartition& one : on_page)
    partitions.push_back(
        json::object{{"topic", one.topic},
                     {"partition", one.partition},
                     {"offset", number_json(group.offsets.contains(one) ? group.offsets.at(one).offset : -1)},
                     {"end", number_json(offset_in(ends, one))},
                     {"lag_messages", number_json(offset_in(lags, one))},
                     {"member", holders[one]}});
  const auto asking = history.ask(group.coordinator, json::object{{"group", name}});
  auto past = co_await asking;
  const QueueParts parts = co_await survey_queue_parts(call);
  const auto subscriptions = co_await kafka_client::find_subscriptions(*call.client, groups);
  const auto workers = co_await kafka_client::find_workers(*call.client, groups);
  json::object shown = group_json(group, sum_of(found[0]), parts, subscriptions[0], workers[0]);
  shown["members"] = std::move(members);
  shown["total"] = page.total;
  shown["partitions"] = sorting.cut(std::move(partitions), wanted);
  shown["history"] = past && (*past)["lags"].is_array() ? (*past)["lags"] : json::array();
  co_return Answer(shown);
}

Task<Answer> remove_group(Call& call) {
  const std::string name = co_await call.required("name");
  const bool is_forced = co_await call.flag("force");
  if (!is_forced) co_await kafka_client::refuse_loss_of_events(*call.client, name);
  const std::string warning =
      co_await kafka_client::group_warning(*call.client, name, kafka_client::GroupChange::kDelete);
  co_await delete_group(*call.client, name);
  co_return Answer(warned(json::object(), warning));
}

Task<Answer> rewind_group(Call& call) {
  const std::string name = co_await call.required("name");
  const json::value body = co_await call.json_body("topic to dry_run");
  std::string error;
  const JsonFields fields(body, error);
  const std::string topic_name(fields.text("topic"));
  const std::string to(fields.text("to"));
  call.is_dry_run = fields.flag("dry_run");
  co_await check_body(error);
  call.change = fmt::format("topic {} to {}", topic_name, to);
  const std::int64_t moment = co_await parse_moment("to", to, call.services.loop.clock.wall_ms());
  Group group = co_await describe_group(*call.client, name);
  const TopicRef topic = co_await call.client->topic(topic_name);
  const auto partitions = partitions_of(*topic);
  const Offsets targets = co_await offsets_at(*call.client, partitions, moment);
  const kafka_client::LogEnds ends = co_await kafka_client::ends_with_gaps(*call.client, partitions);
  std::int64_t repeated = 0, skipped = 0;
  GroupOffsets moved;
  json::array shown;
  for (const auto& [one, offset] : targets) {
    moved[one].offset = offset;
    if (const Offset before(group.offsets[one].offset); before >= Offset(0)) {
      repeated += ends.gaps_of(one).messages_in(Offset(offset), before);
      skipped += ends.gaps_of(one).messages_in(before, Offset(offset));
    }
    shown.push_back(json::object{{"partition", one.partition},
                                 {"offset", number_json(group.offsets[one].offset)},
                                 {"new_offset", offset}});
  }
  std::string warning;
  if (group.is_share())
    warning = co_await kafka_client::group_warning(*call.client, name, kafka_client::GroupChange::kMove);
  if (!call.is_dry_run) {
    if (!group.members.empty())
      co_await check(kafka::ErrorCode::kNonEmptyGroup, "move the offsets of the group");
    co_await move_offsets(*call.client, name, group.is_share(), moved);
  }
  json::object rewound{{"partitions", std::move(shown)}, {"repeated", repeated}, {"skipped", skipped}};
  co_return Answer(warned(std::move(rewound), warning));
}

}  // namespace

void add_group_routes(Routes& routes, History& history) {
  routes.add({"GET", "/api/groups", Effect::kReads,
              "filter skip limit sort topic without_members subscriptions", show_groups});
  routes.add({"GET", "/api/group", Effect::kReads, "name skip limit sort",
              [&history](Call& call) { return show_group(call, history); }});
  routes.add({"DELETE", "/api/group", Effect::kChanges, "name force", remove_group});
  routes.add({"POST", "/api/group/rewind", Effect::kChanges, "name", rewind_group});
}

}  // namespace kontiki::gateway
