// `kontiki group lag`: how far each group is behind in each topic, worst first.
#include "commands/common/client_commands.h"
#include "commands/common/common_flags.h"
#include "commands/groups/group_command.h"
#include "commands/terminal/shared.h"

#include <algorithm>
#include <cstdint>
#include <set>
#include <string>
#include <tuple>
#include <vector>

namespace kontiki::commands {
namespace {

struct LagOptions {
  std::vector<std::string> groups;  // empty: all
  bool json = false;
};

struct Lag {
  std::string group;
  std::string topic;
  std::size_t members = 0;
  LagSum sum = {};

  // An unknown lag sorts as the worst, because its partition has no leader.
  auto severity() const { return std::tuple(sum.messages() < 0, sum.age_ms(), sum.messages()); }
};

Outcome<std::vector<Lag>> measure_lags(Session& session, const LagOptions& options) {
  kafka_client::Client& client = session.client();
  Outcome<std::vector<kafka_client::Group>> groups;
  if (options.groups.empty())
    groups = session.run(kafka_client::list_groups(client, "", false), "list the groups");
  if (!groups) return unexpected(groups.error());
  for (kafka_client::Group& group : *groups) {
    auto offsets = session.run(kafka_client::offsets_of_group(client, group.name, group.is_share()),
                               fmt::format("read the offsets of group '{}'", group.name));
    if (!offsets) return unexpected(offsets.error());
    group.offsets = std::move(*offsets);
  }
  for (const std::string& name : std::set(options.groups.begin(), options.groups.end())) {
    auto group =
        session.run(kafka_client::describe_group(client, name), fmt::format("describe group '{}'", name));
    if (!group) return unexpected(group.error());
    groups->push_back(std::move(*group));
  }
  std::vector<Lag> lags;
  for (const kafka_client::Group& group : *groups) {
    const auto positions = session.run(kafka_client::look_up_positions(client, group), "list the topics");
    if (!positions) return unexpected(positions.error());
    for (const GroupPosition& position : *positions) {
      if (!position.has_topic) continue;
      if (lags.empty() || lags.back().group != group.name || lags.back().topic != position.topic)
        lags.push_back({group.name, position.topic, group.members.size()});
      lags.back().sum.add(position.lag(), position.age_ms);
    }
  }
  std::sort(lags.begin(), lags.end(), [](const Lag& a, const Lag& b) {
    return a.severity() != b.severity() ? a.severity() > b.severity()
                                        : std::tie(a.group, a.topic) < std::tie(b.group, b.topic);
  });
  return lags;
}

Outcome<void> run_lag(Io& io, Session& session, const LagOptions& options) {
  const auto lags = measure_lags(session, options);
  if (!lags) return unexpected(lags.error());
  Table table({"group", "topic", "members", "messages", "seconds"});
  json::array all;
  for (const Lag& lag : *lags) {
    const std::int64_t seconds = lag.sum.age_ms() < 0 ? -1 : lag.sum.age_ms() / 1000;
    table.add({lag.group, lag.topic, std::to_string(lag.members), number_text(lag.sum.messages()),
               number_text(seconds)});
    all.push_back({{"group", lag.group},
                   {"topic", lag.topic},
                   {"members", lag.members},
                   {"messages", number_json(lag.sum.messages())},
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

}  // namespace kontiki::commands
