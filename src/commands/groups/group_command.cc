#include "commands/groups/group_command.h"

#include "cli/notice.h"
#include "commands/common/client_commands.h"
#include "commands/common/common_flags.h"
#include "commands/common/warn.h"
#include "commands/groups/group_records.h"
#include "commands/groups/reset_offsets.h"
#include "kafka_client/jobs/group_workers.h"
#include "kafka_client/jobs/subscriptions.h"
#include "kafka_client/jobs/unfinished_work.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <map>
#include <optional>
#include <set>
#include <utility>

namespace kontiki::commands {
namespace {

struct GroupOptions {
  std::vector<std::string> names;
  bool json = false;
  bool names_only = false;
  std::int32_t ranges = 20;
  bool is_forced = false;
};

using MaybeSubscription = std::optional<kafka_client::Subscription>;

struct DescribedGroup {
  kafka_client::Group info;
  std::string coordinator_address;
  std::vector<GroupPosition> positions;
  kafka_client::ShareRecords records = {};  // empty unless it is a share group, and the cluster tells them
  MaybeSubscription subscription = {};
};

// Workers that take are no members, so their coordinator calls the group empty.
std::string state_text(const kafka_client::Group& group, const MaybeSubscription& subscription,
                       const kafka_client::Workers& workers) {
  if (!group.members.empty()) return group.state;
  if (subscription && !subscription->counts) return "Unknown";
  return workers.empty() ? group.state : "Working";
}

std::string workers_text(const kafka_client::Group& group, const MaybeSubscription& subscription,
                         const kafka_client::Workers& workers) {
  if (!group.members.empty() || (!subscription && workers.empty()))
    return count_of(group.members.size(), "member");
  return subscription && !subscription->counts ? "unknown workers" : count_of(workers.size(), "worker");
}

kafka_client::Workers workers_of(const DescribedGroup& group) {
  return group.info.members.empty() ? kafka_client::workers_in(group.records) : kafka_client::Workers();
}

void print_workers(Io& io, const kafka_client::Workers& workers) {
  if (workers.empty()) return;
  Table table({"worker", "locked"});
  for (const auto& [name, locked] : workers) table.add({name, std::to_string(locked)});
  table.print(io.out, "  ");
}

std::map<std::string, std::vector<std::int32_t>> by_topic(std::vector<TopicPartition> partitions) {
  std::ranges::sort(partitions);
  std::map<std::string, std::vector<std::int32_t>> numbers;
  for (const TopicPartition& one : partitions) numbers[one.topic].push_back(one.partition);
  return numbers;
}

void print_text(Io& io, const DescribedGroup& group) {
  const kafka_client::Group& info = group.info;
  const kafka_client::Workers workers = workers_of(group);
  fmt::print(io.out, "{}: {}{}, {}, coordinator {} ({})\n", printable(info.name),
             state_text(info, group.subscription, workers),
             info.is_share()         ? ", share group"
             : info.protocol.empty() ? ""
                                     : ", protocol " + printable(info.protocol),
             workers_text(info, group.subscription, workers), info.coordinator, group.coordinator_address);
  print_workers(io, workers);
  if (!info.members.empty()) {
    Table members({"member", "instance", "client", "host", "partitions"});
    for (const kafka_client::Group::Member& member : info.members)
      members.add({member.id, or_dash(member.instance_id.value_or("")), or_dash(member.client_id),
                   or_dash(member.host), text_of(by_topic(member.partitions))});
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

json::value members_json(const kafka_client::Group& info) {
  json::array members;
  for (const kafka_client::Group::Member& member : info.members) {
    members.push_back(
        {{"member", member.id},
         {"instance", member.instance_id ? json::value(*member.instance_id) : json::value(nullptr)},
         {"client", member.client_id},
         {"host", member.host},
         {"partitions", partitions_json(by_topic(member.partitions))}});
  }
  return members;
}

json::object summary_json(const kafka_client::Group& info) {
  return {{"group", info.name},
          {"state", info.state},
          {"protocol_type", info.protocol_type},
          {"protocol", info.protocol},
          {"coordinator", info.coordinator}};
}

std::set<TopicPartition> assigned_to(const kafka_client::Group& group) {
  std::set<TopicPartition> assigned;
  for (const kafka_client::Group::Member& member : group.members)
    assigned.insert(member.partitions.begin(), member.partitions.end());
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
  if (group.subscription) all["subscription"] = kafka_client::subscription_json(*group.subscription);
  if (const kafka_client::Workers workers = workers_of(group); !group.subscription && !workers.empty())
    all["workers"] = kafka_client::workers_json(workers);
  all["partitions"] = std::move(read);
  all["unread_partitions"] = std::move(unread);
  const auto lag = total_lag(group.positions);
  all["total_lag"] = lag ? json::value(*lag) : json::value(nullptr);
  return all;
}

}  // namespace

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

namespace {

// The offsets tell where a share group reads. A group stays in the list without them.
coro::Task<> add_share_offsets(kafka_client::Client& client, std::vector<kafka_client::Group>& groups) {
  std::map<std::int32_t, std::vector<std::string>> by_coordinator;
  for (const kafka_client::Group& group : groups)
    if (group.is_share() && group.members.empty()) by_coordinator[group.coordinator].push_back(group.name);
  for (const auto& one : by_coordinator) {
    const auto asking = kafka_client::offsets_of_groups(client, one.first, one.second, true);
    auto found = co_await attempt(asking);
    for (kafka_client::Group& group : groups)
      if (found && found->contains(group.name)) group.offsets = std::move(found->at(group.name));
  }
}

Outcome<void> list_groups(Io& io, Session& session, const GroupOptions& options) {
  auto groups = session.run(kafka_client::list_groups(session.client(), "", false), "list the groups");
  if (!groups) return unexpected(groups.error());
  if (options.names_only) {
    for (const kafka_client::Group& group : *groups) fmt::print(io.out, "{}\n", printable(group.name));
    return {};
  }
  if (auto added = session.run(add_share_offsets(session.client(), *groups), "list the groups"); !added)
    return added;
  const auto all_workers =
      session.run(kafka_client::find_workers(session.client(), *groups), "list the groups");
  if (!all_workers) return unexpected(all_workers.error());
  const auto subscriptions =
      session.run(kafka_client::find_subscriptions(session.client(), *groups), "list the groups");
  if (!subscriptions) return unexpected(subscriptions.error());
  json::array all;
  Table table({"group", "state", "protocol type", "members", "coordinator"});
  for (std::size_t i = 0; i < groups->size(); ++i) {
    const kafka_client::Group& group = (*groups)[i];
    const MaybeSubscription& subscription = (*subscriptions)[i];
    const kafka_client::Workers& workers =
        subscription && subscription->counts ? subscription->counts->workers : (*all_workers)[i];
    json::object one = summary_json(group);
    one["members"] = group.members.size();
    if (subscription) one["subscription"] = kafka_client::subscription_json(*subscription);
    if (!subscription && !workers.empty()) one["workers"] = kafka_client::workers_json(workers);
    all.push_back(std::move(one));
    table.add({group.name, state_text(group, subscription, workers), or_dash(group.protocol_type),
               subscription || !workers.empty() ? workers_text(group, subscription, workers)
                                                : std::to_string(group.members.size()),
               std::to_string(group.coordinator)});
  }
  print_rows(io.out, options.json, all, table, "no groups");
  return {};
}

coro::Task<> add_records(kafka_client::Client& client, DescribedGroup& group, std::int32_t ranges_max) {
  if (!group.info.is_share()) co_return;
  if (!co_await client.is_kontiki()) co_return;
  group.subscription = co_await kafka_client::find_subscription(client, group.info.name);
  std::vector<TopicPartition> partitions;
  for (const GroupPosition& position : group.positions)
    partitions.push_back({position.topic, position.partition});
  group.records =
      co_await kafka_client::describe_share_records(client, group.info.name, partitions, ranges_max);
}

Outcome<void> describe_groups(Io& io, Session& session, const GroupOptions& options) {
  json::array all;
  for (const std::string& name : options.names) {
    const std::string what = fmt::format("describe group '{}'", name);
    auto info = session.run(kafka_client::describe_group(session.client(), name), what);
    if (!info) return unexpected(info.error());
    auto positions = session.run(kafka_client::look_up_positions(session.client(), *info), what);
    if (!positions) return unexpected(positions.error());
    // An unread partition gets a row if a member has it, or if it adds to the lag.
    const std::set<TopicPartition> assigned = assigned_to(*info);
    std::erase_if(*positions, [&](const GroupPosition& one) {
      return one.committed < 0 && one.lag() == 0 && !assigned.contains({one.topic, one.partition});
    });
    DescribedGroup described{std::move(*info), "", std::move(*positions)};
    for (const BrokerInfo& broker : session.dialer().brokers())
      if (broker.id == described.info.coordinator) described.coordinator_address = broker.address;
    if (auto added = session.run(add_records(session.client(), described, options.ranges), what); !added)
      return added;
    if (options.json)
      all.push_back(to_json(described));
    else
      print_text(io, described);
  }
  if (options.json) print_json(io.out, all);
  return {};
}

Outcome<void> ask_after_warning(Io& io, Session& session, const std::string& group) {
  const auto warning =
      session.wait(kafka_client::group_warning(session.client(), group, kafka_client::GroupChange::kDelete));
  if (!print_warning(io, warning) || !may_ask(io)) return {};
  cli::print_notice(io.err, "delete it? [y/N] ");
  return await_yes(io);
}

Outcome<void> delete_groups(Io& io, Session& session, const GroupOptions& options) {
  for (const std::string& name : options.names) {
    if (options.is_forced) break;
    if (auto spared = session.run(kafka_client::refuse_loss_of_events(session.client(), name)); !spared)
      return spared;
  }
  for (const std::string& name : options.names)
    if (auto warned = ask_after_warning(io, session, name); !warned) return warned;
  Outcome<void> outcome = confirm(io, fmt::format("delete group {}", fmt::join(options.names, ", ")));
  if (!outcome) return outcome;
  for (const std::string& name : options.names) {
    if (const auto removed = session.run(kafka_client::delete_group(session.client(), name),
                                         fmt::format("delete group '{}'", name));
        !removed) {
      fail(io, removed.error());
      outcome = failed(removed.error().code, "");
    } else {
      fmt::print(io.out, "deleted group {}\n", printable(name));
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
  auto& removing = runs_connected(remove, delete_groups);
  remove.texts("GROUP", removing.names, "names of groups").greedy().required();
  remove.boolean("--force", removing.is_forced, "also delete a subscription that has unfinished events");
  add_yes_flag(remove);

  add_lag_command(group);
  add_group_create_command(group);
  add_group_alter_command(group);
  add_reset_offsets_command(group);
}

}  // namespace kontiki::commands
