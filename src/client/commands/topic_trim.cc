// `kontiki topic trim`: deletes the oldest messages of a topic.
#include "client/commands/client_commands.h"
#include "client/commands/common_flags.h"
#include "client/connection/client.h"
#include "client/connection/routes.h"
#include "client/requests/offsets.h"
#include "client/terminal/json.h"
#include "client/terminal/table.h"
#include "client/terminal/times.h"
#include "kafka/messages/delete_records.h"

#include <fmt/format.h>

#include <algorithm>
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <vector>

namespace kontiki::client {
namespace {

struct TrimOptions {
  std::string topic;
  std::vector<std::int32_t> partitions;  // empty: all
  std::optional<std::int64_t> before_ms;
  std::int64_t before_offset = -1;
  bool all = false;
  bool dry_run = false;
  bool json = false;
};

// The offsets to delete in each partition.
Outcome<OffsetRanges> plan_trim(Routes& routes, const TrimOptions& options) {
  if (!options.all && !options.before_ms && options.before_offset < 0)
    return failed(ExitCode::kUsage, "give --before, --before-offset or --all");
  auto ranges = log_ranges(routes, options.topic, options.partitions);
  if (!ranges || options.all) return ranges;
  std::vector<std::int32_t> partitions;
  for (const auto& [partition, range] : *ranges) partitions.push_back(partition);
  const auto kept = options.before_ms
                        ? query_offsets_at(routes.client(), options.topic, partitions, *options.before_ms)
                        : std::vector(partitions.size(), options.before_offset);
  if (!kept) return unexpected(kept.error());
  for (std::size_t i = 0; i < partitions.size(); ++i) {
    OffsetRange& range = (*ranges)[partitions[i]];
    if (options.before_offset > range.end)
      return failed(
          ExitCode::kNotFound,
          fmt::format(
              "partition {} of topic '{}' ends at offset {}, before {}; choose partitions with --partition, or use --all",
              partitions[i], options.topic, range.end, options.before_offset));
    if ((*kept)[i] >= 0) range.end = std::max(range.begin, std::min((*kept)[i], range.end));
  }
  return ranges;
}

Answered delete_records(Routes& routes, const std::string& topic, const OffsetRanges& ranges) {
  if (!routes.load(topic)) return std::nullopt;
  std::map<const BrokerInfo*, std::vector<kafka::DeleteRecordsRequest::Partition>> by_leader;
  for (const auto& [partition, range] : ranges)
    if (range.begin < range.end)
      by_leader[routes.leader({topic, partition})].push_back({partition, range.end});
  if (by_leader.contains(nullptr)) return kafka::ErrorCode::kLeaderNotAvailable;
  for (const auto& [leader, partitions] : by_leader) {
    const auto answer = routes.to(*leader).call(kafka::DeleteRecordsRequest{{{topic, partitions}}, 4000}, 1);
    if (!answer || answer->topics.empty()) return std::nullopt;
    for (const auto& one : answer->topics.front().partitions)
      if (one.error_code != kafka::ErrorCode::kNone) return one.error_code;
  }
  return kafka::ErrorCode::kNone;
}

Outcome<void> run_trim(Io& io, Routes& routes, const TrimOptions& options) {
  const auto ranges = plan_trim(routes, options);
  if (!ranges) return unexpected(ranges.error());
  Table table({"partition", "earliest before", "earliest after"});
  json::array partitions;
  std::size_t total = 0;
  for (const auto& [partition, range] : *ranges) {
    total += static_cast<std::size_t>(range.end - range.begin);
    table.add({std::to_string(partition), std::to_string(range.begin), std::to_string(range.end)});
    partitions.push_back({{"partition", partition}, {"before", range.begin}, {"after", range.end}});
  }
  const std::string messages = fmt::format("{} of topic {}", count_of(total, "message"), options.topic);
  if (!options.dry_run) {
    if (auto confirmed = confirm(io, "delete " + messages); !confirmed) return confirmed;
    Answered last;
    auto done = routes.insist("delete " + messages,
                              [&] { return last = delete_records(routes, options.topic, *ranges); });
    if (last == kafka::ErrorCode::kPolicyViolation)
      return unexpected(
          refused("delete " + messages, *last, "its cleanup.policy does not include \"delete\""));
    if (!done) return done;
  }
  if (options.json) {
    print_json(io.out, {{"topic", options.topic},
                        {"dry_run", options.dry_run},
                        {"messages", total},
                        {"partitions", partitions}});
    return {};
  }
  table.print(io.out);
  fmt::print(io.out, "{} {}\n", options.dry_run ? "would delete" : "deleted", messages);
  return {};
}

}  // namespace

void add_trim_command(Syntax topic) {
  const Syntax command = topic.command(
      "trim", "Delete the oldest messages of a topic",
      "kontiki topic trim orders --before -30d --dry-run\nkontiki topic trim orders -p 0 --before-offset 1000");
  auto& options = runs_connected(command, run_trim);
  command.name("TOPIC", options.topic, "name of the topic").required();
  command.ids("-p,--partition N", options.partitions, "only this partition; may be repeated");
  const Syntax which = command.choice("Messages to delete");
  which.on_value("--before TIME", take_time(options.before_ms),
                 fmt::format("those before the first message of this time: {}", kTimeForms));
  which.number("--before-offset N", options.before_offset, 0, Syntax::kLongMax, "those before this offset");
  which.boolean("--all", options.all, "all of them; the topic and its settings stay");
  command.boolean("--dry-run", options.dry_run, "show the result and delete nothing");
  add_yes_flag(command);
  command.json(options.json);
}

}  // namespace kontiki::client
