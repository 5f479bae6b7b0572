#include "client/commands/group_command.h"

#include "client/commands/client_commands.h"
#include "client/commands/common_flags.h"
#include "client/commands/group_records.h"
#include "client/commands/reset_offsets.h"
#include "client/connection/client.h"
#include "client/records/batch_reader.h"
#include "client/requests/offsets.h"
#include "client/terminal/json.h"
#include "client/terminal/table.h"
#include "client/terminal/times.h"
#include "kafka/dead_letter.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <map>
#include <set>
#include <utility>

namespace kontiki::client {
namespace {

struct GroupOptions {
  std::vector<std::string> names;
  bool json = false;
  bool names_only = false;
  std::int32_t ranges = 20;
};

struct DescribedGroup {
  GroupInfo info;
  std::vector<GroupPosition> positions;
  ShareRecords records = {};  // empty unless it is a share group, and the cluster tells them
};

void print_text(Io& io, const DescribedGroup& group) {
  const GroupInfo& info = group.info;
  fmt::print(io.out, "{}: {}{}, {}, coordinator {} ({})\n", info.name, info.state,
             info.is_share()         ? ", share group"
             : info.protocol.empty() ? ""
                                     : ", protocol " + info.protocol,
             count_of(info.members.size(), "member"), info.coordinator.id, info.coordinator.address);
  if (!info.members.empty()) {
    Table members({"member", "instance", "client", "host", "partitions"});
    for (const GroupMember& member : info.members)
      members.add({member.id, or_dash(member.instance_id.value_or("")), or_dash(member.client_id),
                   or_dash(member.host), text_of(member.assigned)});
    members.print(io.out, "  ");
  }
  if (group.positions.empty()) {
    fmt::print(io.out, "  nothing committed\n");
    return;
  }
  Table table({"topic", "partition", info.is_share() ? "first unfinished" : "committed", "end", "lag",
               "member", "metadata"});
  for (const GroupPosition& p : group.positions)
    table.add({p.topic, std::to_string(p.partition), number_text(p.committed), number_text(p.end),
               number_text(p.lag()), or_dash(p.member), or_dash(p.metadata)});
  table.print(io.out, "  ");
  const auto lag = total_lag(group.positions);
  fmt::print(io.out, "total lag: {}\n",
             lag ? std::to_string(*lag) : "unknown, because a leader does not answer");
  if (!group.records.empty()) print_share_records(io.out, group.records);
}

json::value members_json(const GroupInfo& info) {
  json::array members;
  for (const GroupMember& member : info.members) {
    members.push_back(
        {{"member", member.id},
         {"instance", member.instance_id ? json::value(*member.instance_id) : json::value(nullptr)},
         {"client", member.client_id},
         {"host", member.host},
         {"partitions", partitions_json(member.assigned)}});
  }
  return members;
}

json::object summary_json(const GroupInfo& info) {
  return {{"group", info.name},
          {"state", info.state},
          {"protocol_type", info.protocol_type},
          {"protocol", info.protocol},
          {"coordinator", info.coordinator.id}};
}

std::set<TopicPartition> assigned_to(const GroupInfo& group) {
  std::set<TopicPartition> assigned;
  for (const GroupPosition& one : positions_of(group, {})) assigned.insert({one.topic, one.partition});
  return assigned;
}

// Programs expect an offset or a member in each of "partitions", so the others have a list of their own.
json::value to_json(const DescribedGroup& group) {
  const std::set<TopicPartition> assigned = assigned_to(group.info);
  json::array read, unread;
  for (const GroupPosition& p : group.positions) {
    json::array& positions = p.committed >= 0 || assigned.contains({p.topic, p.partition}) ? read : unread;
    positions.push_back({{"topic", p.topic},
                         {"partition", p.partition},
                         {"committed", number_json(p.committed)},
                         {"end", number_json(p.end)},
                         {"lag", number_json(p.lag())},
                         {"member", p.member.empty() ? json::value(nullptr) : json::value(p.member)},
                         {"metadata", p.metadata}});
    if (const auto records = group.records.find({p.topic, p.partition}); records != group.records.end())
      add_share_records(positions.back().as_object(), records->second);
  }
  json::object all = summary_json(group.info);
  all["members"] = members_json(group.info);
  all["partitions"] = std::move(read);
  all["unread_partitions"] = std::move(unread);
  const auto lag = total_lag(group.positions);
  all["total_lag"] = lag ? json::value(*lag) : json::value(nullptr);
  return all;
}

// A user who may not read the topic gets the lag in offsets, without an age.
void find_first_unread(Routes& routes, GroupPosition& position) {
  if (position.lag() == 0) position.age_ms = 0;
  if (position.lag() <= 0 || position.end < 0) return;
  const TopicPartition from{position.topic, position.partition};
  const auto first =
      fetch_first(routes, from, {std::max(position.committed, position.earliest), position.end});
  if (!first) return;
  position.first_unread = first->records.empty() ? position.end : first->records.front().offset;
  const std::int64_t timestamp_ms = first->records.empty() ? -1 : first->records.front().timestamp_ms;
  position.age_ms = timestamp_ms < 0 ? 0 : std::max<std::int64_t>(wall_clock_ms() - timestamp_ms, 0);
}

}  // namespace

std::vector<GroupPosition> positions_of(const GroupInfo& group, const std::vector<GroupOffset>& offsets) {
  std::map<std::pair<std::string, std::int32_t>, GroupPosition> all;
  const auto at = [&](const std::string& topic, std::int32_t partition) -> GroupPosition& {
    GroupPosition& position = all[{topic, partition}];
    position.topic = topic;
    position.partition = partition;
    return position;
  };
  for (const GroupOffset& offset : offsets) {
    GroupPosition& position = at(offset.topic, offset.partition);
    position.committed = offset.offset;
    position.metadata = offset.metadata;
    position.unfinished = offset.unfinished;
  }
  for (const GroupMember& member : group.members)
    for (const auto& [topic, partitions] : member.assigned)
      for (const std::int32_t partition : partitions)
        at(topic, partition).member = group.is_share() ? "" : member.id;
  std::vector<GroupPosition> sorted;
  for (auto& [key, position] : all) sorted.push_back(std::move(position));
  return sorted;
}

std::optional<std::int64_t> total_lag(const std::vector<GroupPosition>& positions) {
  LagSum total;
  for (const GroupPosition& position : positions) total.add(position.lag(), position.age_ms);
  return total.messages() < 0 ? std::nullopt : std::optional(total.messages());
}

std::string text_of(const std::map<std::string, std::vector<std::int32_t>>& partitions) {
  std::string text;
  for (const auto& [topic, numbers] : partitions)
    text += fmt::format("{}{}:{}", text.empty() ? "" : " ", topic, join(numbers));
  return text.empty() ? "none" : text;
}

json::object partitions_json(const std::map<std::string, std::vector<std::int32_t>>& partitions) {
  json::object all;
  for (const auto& [topic, numbers] : partitions) all[topic] = json::array(numbers.begin(), numbers.end());
  return all;
}

Outcome<std::vector<GroupPosition>> look_up_positions(Routes& routes, const GroupInfo& group) {
  const auto committed = GroupAdmin(routes).offsets(group);
  if (!committed) return unexpected(committed.error());
  std::vector<GroupOffset> offsets;
  std::set<std::string> topics;
  for (const GroupPosition& one : positions_of(group, *committed))
    if (topics.insert(one.topic).second && routes.topic(one.topic) != nullptr)
      for (const PartitionInfo& partition : routes.topic(one.topic)->partitions)
        offsets.push_back({one.topic, partition.id, -1, ""});
  offsets.insert(offsets.end(), committed->begin(), committed->end());
  std::vector<GroupPosition> positions = positions_of(group, offsets);
  std::set<TopicPartition> partitions;
  for (const GroupPosition& position : positions) partitions.insert({position.topic, position.partition});
  auto begins = list_offsets(routes, partitions, kEarliestTime);
  auto ends = list_offsets(routes, partitions, kLatestTime);
  for (GroupPosition& position : positions) {
    position.earliest = begins[{position.topic, position.partition}].offset;
    position.end = ends[{position.topic, position.partition}].offset;
    find_first_unread(routes, position);
  }
  return positions;
}

namespace {

Outcome<void> list_groups(Io& io, Routes& routes, const GroupOptions& options) {
  const auto groups = GroupAdmin(routes).list();
  if (!groups) return unexpected(groups.error());
  if (options.names_only) {
    for (const GroupInfo& group : *groups) fmt::print(io.out, "{}\n", printable(group.name));
    return {};
  }
  json::array all;
  Table table({"group", "state", "protocol type", "members", "coordinator"});
  for (const GroupInfo& group : *groups) {
    json::object one = summary_json(group);
    one["members"] = group.members.size();
    all.push_back(std::move(one));
    table.add({group.name, group.state, or_dash(group.protocol_type), std::to_string(group.members.size()),
               std::to_string(group.coordinator.id)});
  }
  print_rows(io.out, options.json, all, table, "no groups");
  return {};
}

Outcome<void> describe_groups(Io& io, Routes& routes, const GroupOptions& options) {
  json::array all;
  for (const std::string& name : options.names) {
    auto info = GroupAdmin(routes).describe(name);
    if (!info) return unexpected(info.error());
    if (auto loaded = routes.load(); !loaded) return loaded;
    auto positions = look_up_positions(routes, *info);
    if (!positions) return unexpected(positions.error());
    // An unread partition gets a row if a member has it, or if it adds to the lag.
    const std::set<TopicPartition> assigned = assigned_to(*info);
    std::erase_if(*positions, [&](const GroupPosition& one) {
      return one.committed < 0 && one.lag() == 0 && !assigned.contains({one.topic, one.partition});
    });
    DescribedGroup described{std::move(*info), std::move(*positions)};
    const auto has_records = described.info.is_share() ? has_queue_requests(routes) : false;
    if (!has_records) return unexpected(has_records.error());
    std::set<TopicPartition> partitions;
    for (const GroupPosition& position : described.positions)
      partitions.insert({position.topic, position.partition});
    if (*has_records) described.records = describe_share_records(routes, name, partitions, options.ranges);
    if (options.json)
      all.push_back(to_json(described));
    else
      print_text(io, described);
  }
  if (options.json) print_json(io.out, all);
  return {};
}

// The group of a redrive is the only record of which letters are done.
Outcome<void> warn_of_returning_letters(Io& io, Routes& routes, const std::string& group) {
  const std::string topic = group.substr(kafka::kRedriveGroupPrefix.size());
  if (const auto exists = routes.load(topic); !exists && exists.error().code == ExitCode::kNotFound)
    return {};
  fmt::print(
      io.err,
      "kontiki: warning: without the group {}, all dead letters of topic '{}' that were sent back or dropped wait again, "
      "and the next `kontiki dlq redrive` sends them a second time\n",
      printable(group), printable(topic));
  if (!may_ask(io)) return {};
  fmt::print(io.err, "delete it? [y/N] ");
  return await_yes(io);
}

Outcome<void> delete_groups(Io& io, Routes& routes, const GroupOptions& options) {
  for (const std::string& name : options.names)
    if (name.starts_with(kafka::kRedriveGroupPrefix))
      if (auto warned = warn_of_returning_letters(io, routes, name); !warned) return warned;
  Outcome<void> outcome = confirm(io, fmt::format("delete group {}", fmt::join(options.names, ", ")));
  if (!outcome) return outcome;
  for (const std::string& name : options.names) {
    if (const auto removed = GroupAdmin(routes).remove(name); !removed) {
      fail(io, removed.error());
      outcome = failed(removed.error().code, "");
    } else {
      fmt::print(io.out, "deleted group {}\n", name);
    }
  }
  return outcome;
}

}  // namespace

void add_group_commands(Syntax kontiki) {
  const Syntax group =
      kontiki.family("group", "List, describe, rewind and delete consumer groups and share groups");
  const Syntax list = group.command("list", "List all groups", "kontiki group list");
  auto& listing = runs_connected(list, list_groups);
  list.json(listing.json);
  list.boolean("--names", listing.names_only, "write only the names");

  const Syntax show = group.command("describe", "Show members, offsets, lag and locks of groups",
                                    "kontiki group describe billing");
  auto& showing = runs_connected(show, describe_groups);
  show.texts("GROUP", showing.names, "names of groups").greedy().required();
  show.number("--ranges N", showing.ranges, 0, 65'536,
              "share groups: show this many ranges of unfinished messages for each partition (default 20)");
  show.json(showing.json);

  const Syntax remove =
      group.command("delete", "Delete groups and their offsets", "kontiki group delete billing");
  remove.texts("GROUP", runs_connected(remove, delete_groups).names, "names of groups").greedy().required();
  add_yes_flag(remove);

  add_lag_command(group);
  add_group_alter_command(group);
  add_reset_offsets_command(group);
}

}  // namespace kontiki::client
