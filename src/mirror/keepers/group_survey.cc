#include "mirror/keepers/group_survey.h"

#include "base/check.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

namespace kontiki::mirror {
namespace {

using GroupsOffsets = std::map<std::string, kafka_client::GroupOffsets>;

// Of the groups that are no share groups. The others are noted in `survey`.
Task<GroupsOffsets> read_committed(Client& client, const std::vector<kafka_client::Group>& groups,
                                   GroupSurvey& survey) {
  constexpr std::size_t kGroupsAtOnce = 200;
  std::map<std::int32_t, std::vector<std::vector<std::string>>> by_coordinator;
  for (const kafka_client::Group& group : groups) {
    if (group.is_share()) continue;
    auto& requests = by_coordinator[group.coordinator];
    if (requests.empty() || requests.back().size() == kGroupsAtOnce) requests.emplace_back();
    requests.back().push_back(group.name);
  }
  GroupsOffsets all;
  std::vector<std::string> missing;
  for (const auto& of_broker : by_coordinator)
    for (const std::vector<std::string>& names : of_broker.second) {
      GroupsOffsets found = co_await kafka_client::offsets_of_groups(client, of_broker.first, names, false);
      for (const std::string& name : names)
        if (!found.contains(name)) missing.push_back(name);
      all.merge(found);
    }
  // A coordinator has moved, or it is a Kafka that takes one group in a request.
  const std::function<Task<>(std::size_t)> ask_alone = [&](std::size_t i) -> Task<> {
    const auto asking = kafka_client::offsets_of_group(client, missing[i], false);
    auto offsets = co_await attempt(asking);
    if (offsets)
      all[missing[i]] = std::move(*offsets);
    else if (offsets.error().code == Code::kForbidden)
      survey.hidden.insert(missing[i]);
    else if (offsets.error().code != Code::kNoGroup)
      survey.failed.emplace(missing[i], offsets.error());
  };
  co_await run_each(missing.size(), ask_alone);
  co_return all;
}

std::set<std::string> assigned_topics(const kafka_client::Group& group) {
  std::set<std::string> names;
  for (const auto& member : group.members)
    for (const TopicPartition& at : member.partitions) names.insert(at.topic);
  return names;
}

void note_local_group(const kafka_client::Group& local, SurveyedGroup& into) {
  into.is_share_here = local.is_share();
  const std::set<std::string> assigned = assigned_topics(local);
  for (const auto& [at, one] : into.wanted)
    if (local.is_share() || assigned.contains(at.topic)) into.held.insert(at.topic);
}

void judge_group(const std::string& name, const SurveyedGroup& group, Checklist& into) {
  if (group.is_share_here)
    return into.blocks(
        "group", name,
        fmt::format(
            "The group '{}' is a share group in this cluster, so it cannot get its offsets. Give its consumers another group at the source.",
            name));
  std::size_t ahead = 0, behind = 0, copied = 0;
  for (const auto& [at, one] : group.wanted) {
    const auto here = group.present.find(at);
    const bool is_held = group.held.contains(at.topic);
    if (here == group.present.end() && is_held)
      return into.blocks(
          "group", name,
          fmt::format(
              "The group '{}' has members in this cluster, but no offset in partition {} of the topic '{}'. They may "
              "skip messages. Stop them until the offset is copied.",
              name, at.partition, at.topic));
    if (here == group.present.end()) continue;
    if (here->second.offset == one.offset) ++copied;
    if (here->second.offset > one.offset) ++ahead;
    if (here->second.offset < one.offset && is_held) ++behind;
  }
  const std::size_t all = group.wanted.size();
  into.brings(
      "group", name,
      fmt::format("The group '{}' has the source's offset in {} of {} partitions now.", name, copied, all));
  if (ahead > 0)
    into.warns(
        "group", name,
        fmt::format(
            "The group '{}' is further here than at the source in {} of {} partitions. Offsets that were committed here stay.",
            name, ahead, all));
  if (behind > 0)
    into.warns(
        "group", name,
        fmt::format(
            "The group '{}' is in use here, and behind the source in {} of {} partitions. It gets some messages again.",
            name, behind, all));
  if (group.has_members_there)
    into.warns(
        "group", name,
        fmt::format(
            "The group '{}' still reads at the source. Stop its members, or it gets some messages again.",
            name));
}

}  // namespace

void GroupSurvey::check_invariants(const FollowedTopics& topics) const {
  for (const auto& [name, group] : groups) {
    CHECK(!group.wanted.empty() && !failed.contains(name), "both sides of a surveyed group are known");
    for (const auto& [at, one] : group.wanted)
      CHECK(topics.at(at.topic).follows(at.partition), "offsets are copied only for followed partitions");
  }
}

Task<GroupSurvey> survey_groups(Work& work, const FollowedTopics& topics,
                                const std::vector<kafka_client::Group>& groups) {
  GroupSurvey survey;
  if (groups.empty()) co_return survey;
  GroupsOffsets theirs = co_await read_committed(work.source.client(), groups, survey);
  const auto is_followed = [&topics](const std::string& name) { return topics.contains(name); };
  for (const kafka_client::Group& group : groups) {
    kafka_client::GroupOffsets& offsets = theirs[group.name];
    std::erase_if(offsets, [&](const auto& one) {
      return !is_followed(one.first.topic) || !topics.at(one.first.topic).follows(one.first.partition);
    });
    if (offsets.empty()) continue;
    survey.groups[group.name] = {
        .wanted = std::move(offsets),
        .has_members_there = std::ranges::any_of(assigned_topics(group), is_followed)};
  }

  const std::string any;
  const auto listing = at_home(kafka_client::list_groups(work.home.client(), any, false));
  std::vector<kafka_client::Group> local = co_await listing;
  for (const kafka_client::Group& group : local)
    if (!group.members.empty() || (group.is_share() && survey.groups.contains(group.name)))
      survey.in_use.insert(group.name);
  std::erase_if(local,
                [&survey](const kafka_client::Group& group) { return !survey.groups.contains(group.name); });
  const auto reading = at_home(read_committed(work.home.client(), local, survey));
  GroupsOffsets ours = co_await reading;
  for (const kafka_client::Group& group : local) {
    SurveyedGroup& one = survey.groups.at(group.name);
    one.present = std::move(ours[group.name]);
    note_local_group(group, one);
  }
  for (const auto& [name, problem] : survey.failed) survey.groups.erase(name);
  survey.check_invariants(topics);
  co_return survey;
}

void judge_groups(const GroupSurvey& survey, Checklist& into) {
  for (const auto& [name, group] : survey.groups) judge_group(name, group, into);
  for (const std::string& name : survey.hidden)
    into.warns(
        "group", name,
        fmt::format(
            "The mirror's user may not describe the group '{}' at the source. If it reads these topics, its offsets stay behind.",
            name));
  for (const auto& [name, problem] : survey.failed)
    into.blocks("group", name,
                fmt::format("The offsets of the group '{}' are unknown. {}", name, problem.message));
}

}  // namespace kontiki::mirror
