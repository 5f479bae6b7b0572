// `kontiki group lag`: how far each group is behind in each topic, worst first.
#include "client/commands/client_commands.h"
#include "client/commands/common_flags.h"
#include "client/commands/group_command.h"
#include "client/connection/routes.h"
#include "client/records/batch_reader.h"
#include "client/requests/group_admin.h"
#include "client/terminal/json.h"
#include "client/terminal/table.h"
#include "client/terminal/times.h"

#include <algorithm>
#include <cstdint>
#include <set>
#include <string>
#include <tuple>
#include <vector>

namespace kontiki::client {
namespace {

struct LagOptions {
  std::vector<std::string> groups;  // empty: all
  bool json = false;
};

struct Lag {
  std::string group;
  std::string topic;
  std::size_t members = 0;
  std::int64_t messages = 0;  // -1: not known
  std::int64_t age_ms = 0;    // of the oldest first unread message of a partition; -1: not known

  // An unknown lag sorts as the worst, because its partition has no leader.
  auto severity() const { return std::tuple(messages < 0, age_ms, messages); }
};

void add_partition_lag(Routes& routes, const GroupPosition& position, Lag& lag) {
  if (position.lag() < 0) lag.messages = lag.age_ms = -1;
  if (lag.messages < 0 || position.lag() == 0) return;
  const TopicPartition from{position.topic, position.partition};
  const auto first =
      fetch_first(routes, from, {std::max(position.committed, position.earliest), position.end});
  if (first && first->records.empty()) return;  // only transaction markers are left
  lag.messages += position.lag();
  const std::int64_t timestamp_ms = first ? first->records.front().timestamp_ms : -1;
  lag.age_ms = timestamp_ms < 0 || lag.age_ms < 0 ? -1 : std::max(lag.age_ms, wall_clock_ms() - timestamp_ms);
}

Outcome<std::vector<Lag>> measure_lags(Routes& routes, const LagOptions& options) {
  GroupAdmin admin(routes);
  auto groups = options.groups.empty() ? admin.list() : std::vector<GroupInfo>{};
  if (!groups) return unexpected(groups.error());
  for (const std::string& name : std::set(options.groups.begin(), options.groups.end())) {
    auto group = admin.describe(name);
    if (!group) return unexpected(group.error());
    groups->push_back(std::move(*group));
  }
  if (const auto loaded = routes.load(); !loaded) return unexpected(loaded.error());
  std::vector<Lag> lags;
  for (const GroupInfo& group : *groups) {
    const auto positions = look_up_positions(routes, group, UnreadPartitions::kAdded);
    if (!positions) return unexpected(positions.error());
    for (const GroupPosition& position : *positions) {
      if (routes.topic(position.topic) == nullptr) continue;  // deleted
      if (lags.empty() || lags.back().group != group.name || lags.back().topic != position.topic)
        lags.push_back({group.name, position.topic, group.members.size()});
      add_partition_lag(routes, position, lags.back());
    }
  }
  std::sort(lags.begin(), lags.end(), [](const Lag& a, const Lag& b) {
    return a.severity() != b.severity() ? a.severity() > b.severity()
                                        : std::tie(a.group, a.topic) < std::tie(b.group, b.topic);
  });
  return lags;
}

Outcome<void> run_lag(Io& io, Routes& routes, const LagOptions& options) {
  const auto lags = measure_lags(routes, options);
  if (!lags) return unexpected(lags.error());
  Table table({"group", "topic", "members", "messages", "seconds"});
  json::array all;
  for (const Lag& lag : *lags) {
    const std::int64_t seconds = lag.age_ms < 0 ? -1 : lag.age_ms / 1000;
    table.add(
        {lag.group, lag.topic, std::to_string(lag.members), number_text(lag.messages), number_text(seconds)});
    all.push_back({{"group", lag.group},
                   {"topic", lag.topic},
                   {"members", lag.members},
                   {"messages", number_json(lag.messages)},
                   {"seconds", number_json(seconds)}});
  }
  print_rows(io.out, options.json, all, table, "no group reads a topic");
  return {};
}

}  // namespace

void add_lag_command(Syntax group) {
  const Syntax command =
      group.command("lag", "Show how far groups are behind, in messages and seconds, worst first",
                    "kontiki group lag\nkontiki group lag billing --json");
  auto& options = runs_connected(command, run_lag);
  command.texts("GROUP", options.groups, "names of groups (default: all)").greedy();
  command.json(options.json);
}

}  // namespace kontiki::client
