// Consumer groups and share groups: their lag, their members, and moving their offsets.
#include "gateway/admin/handlers.h"
#include "gateway/admin/history.h"
#include "gateway/admin/previews.h"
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
#include <ranges>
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
  call.is_dry_run = co_await call.flag("dry_run");
  if (!is_forced && !call.is_dry_run) co_await kafka_client::refuse_loss_of_events(*call.client, name);
  const std::string warning =
      co_await kafka_client::group_warning(*call.client, name, kafka_client::GroupChange::kDelete);
  if (call.is_dry_run) {
    const Group group = co_await describe_group(*call.client, name);
    if (!group.members.empty()) co_await check(kafka::ErrorCode::kNonEmptyGroup, "delete the group");
    const auto previewing =
        deletion_preview(kafka_client::refuse_loss_of_events(*call.client, name), warning);
    const json::object preview = co_await previewing;
    co_return Answer(preview);
  }
  co_await delete_group(*call.client, name);
  co_return Answer(warned(json::object(), warning));
}

struct MoveEffect {
  std::int64_t repeated = 0;
  std::int64_t skipped = 0;
};

// As in its lag, a group has not read a partition in which it has no offset. A share group finishes messages in any order.
Task<MoveEffect> effect_of_move(Client& client, const Group& group,
                                const std::vector<TopicPartition>& partitions, const Offsets& targets) {
  const Offsets starts = co_await offsets_at(client, partitions, kBeginning);
  const kafka_client::LogEnds ends = co_await kafka_client::ends_with_gaps(client, partitions);
  MoveEffect effect;
  for (const TopicPartition& one : partitions) {
    const OffsetGaps& gaps = ends.gaps_of(one);
    const auto known = group.offsets.find(one);
    const std::int64_t now =
        std::max(known == group.offsets.end() ? -1 : known->second.offset, starts.at(one));
    const std::int64_t target = std::max(targets.at(one), starts.at(one)), end = ends.offsets.at(one);
    if (!group.is_share() || known == group.offsets.end()) {
      effect.repeated += gaps.messages_in(Offset(target), Offset(now));
      effect.skipped += gaps.messages_in(Offset(now), Offset(target));
      continue;
    }
    const auto before = co_await kafka_client::unfinished_ranges(client, group.name, one, now, target, gaps);
    const auto behind = co_await kafka_client::unfinished_ranges(client, group.name, one, target, end, gaps);
    effect.skipped += kafka_client::count_offsets(before);
    effect.repeated += gaps.messages_in(Offset(target), Offset(end)) - kafka_client::count_offsets(behind);
  }
  co_return effect;
}

// The offsets of a dry run take the place of those at `moment`, which may have moved on since.
Task<Offsets> targets_of_move(Client& client, const std::vector<TopicPartition>& partitions,
                              std::int64_t moment, const std::vector<std::int64_t>& previewed) {
  const Offsets found = co_await offsets_at(client, partitions, previewed.empty() ? moment : kEnd);
  if (previewed.empty()) co_return found;
  Offsets targets;
  for (const auto& [one, offset] : std::views::zip(partitions, previewed))
    if (offset <= found.at(one)) targets[one] = offset;
  if (targets.size() != partitions.size() || previewed.size() != partitions.size())
    co_await refuse(Code::kConflict, "The topic has changed since the preview. Preview the rewind again.");
  co_return targets;
}

Task<Answer> rewind_group(Call& call) {
  const std::string name = co_await call.required("name");
  const json::value body = co_await call.json_body("topic to dry_run new_offsets repeated_max skipped_max");
  std::string error;
  const JsonFields fields(body, error);
  const std::string topic_name(fields.text("topic"));
  const std::string to(fields.text("to"));
  call.is_dry_run = fields.flag("dry_run");
  std::vector<std::int64_t> previewed;
  if (fields.has("new_offsets")) previewed = offsets_in(fields, "new_offsets");
  const auto bound = [&fields](std::string_view field) {
    return fields.has(field) ? fields.number(field, 0, INT64_MAX) : INT64_MAX;
  };
  const MoveEffect most{bound("repeated_max"), bound("skipped_max")};
  co_await check_body(error);
  call.change = fmt::format("topic {} to {}", topic_name, to);
  const std::int64_t moment = co_await parse_moment("to", to, call.services.loop.clock.wall_ms());
  Group group = co_await describe_group(*call.client, name);
  const TopicRef topic = co_await call.client->topic(topic_name);
  const auto partitions = partitions_of(*topic);
  const Offsets targets = co_await targets_of_move(*call.client, partitions, moment, previewed);
  const MoveEffect effect = co_await effect_of_move(*call.client, group, partitions, targets);
  if (effect.repeated > most.repeated || effect.skipped > most.skipped)
    co_await refuse(
        Code::kConflict,
        fmt::format("The group has moved since the preview: it would now read {} messages again, and "
                    "skip {}. Stop its consumers or workers, and preview the rewind again.",
                    effect.repeated, effect.skipped));
  GroupOffsets moved;
  json::array shown;
  for (const auto& [one, offset] : targets) {
    moved[one].offset = offset;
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
  json::object rewound{
      {"partitions", std::move(shown)}, {"repeated", effect.repeated}, {"skipped", effect.skipped}};
  co_return Answer(warned(std::move(rewound), warning));
}

}  // namespace

void add_group_routes(Routes& routes, History& history) {
  routes.add({"GET", "/api/groups", Effect::kReads,
              "filter skip limit sort topic without_members subscriptions", show_groups});
  routes.add({"GET", "/api/group", Effect::kReads, "name skip limit sort",
              [&history](Call& call) { return show_group(call, history); }});
  routes.add({"DELETE", "/api/group", Effect::kChanges, "name force dry_run", remove_group});
  routes.add({"POST", "/api/group/rewind", Effect::kChanges, "name", rewind_group});
}

}  // namespace kontiki::gateway
