// `kontiki topic trim`: deletes the oldest messages of a topic.
#include "cli/notice.h"
#include "commands/common/client_commands.h"
#include "commands/common/common_flags.h"
#include "commands/terminal/shared.h"
#include "kafka/messages/list_delayed.h"
#include "kafka_client/jobs/share_records.h"
#include "kafka_client/jobs/unfinished_work.h"
#include "metadata/mirrors.h"

#include <fmt/format.h>

#include <algorithm>
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <vector>

namespace kontiki::commands {
namespace {

struct TrimOptions {
  std::string topic;
  std::vector<std::int32_t> partitions;  // empty: all
  std::optional<std::int64_t> before_ms;
  std::int64_t before_offset = -1;
  bool all = false;
  bool is_forced = false;
  bool dry_run = false;
  bool json = false;
};

// The offsets to delete in each partition.
Outcome<OffsetRanges> plan_trim(Session& session, const TrimOptions& options) {
  if (!options.all && !options.before_ms && options.before_offset < 0)
    return failed(ExitCode::kUsage, "give --before, --before-offset or --all");
  auto ranges = log_ranges(session, options.topic, options.partitions);
  if (!ranges || options.all) return ranges;
  std::vector<TopicPartition> partitions;
  for (const auto& [partition, range] : *ranges) partitions.push_back({options.topic, partition});
  Outcome<kafka_client::Offsets> kept;
  if (options.before_ms)
    kept = session.run(kafka_client::offsets_at(session.client(), partitions, *options.before_ms,
                                                kafka_client::Isolation::kUncommitted),
                       fmt::format("look up offsets of topic '{}'", options.topic));
  if (!kept) return unexpected(kept.error());
  for (const TopicPartition& one : partitions) {
    OffsetRange& range = (*ranges)[one.partition];
    if (options.before_offset > range.end)
      return failed(
          ExitCode::kNotFound,
          fmt::format(
              "partition {} of topic '{}' ends at offset {}, before {}; choose partitions with --partition, or use --all",
              one.partition, options.topic, range.end, options.before_offset));
    range.end =
        std::max(range.begin, std::min(options.before_ms ? (*kept)[one] : options.before_offset, range.end));
  }
  return ranges;
}

Outcome<std::size_t> messages_among(Session& session, const std::string& topic, const OffsetRanges& ranges) {
  std::vector<TopicPartition> partitions;
  for (const auto& [partition, range] : ranges) partitions.push_back({topic, partition});
  const auto ends = session.run(kafka_client::known_ends(session.client(), partitions),
                                fmt::format("count the messages of topic '{}'", topic));
  if (!ends) return unexpected(ends.error());
  std::int64_t messages = 0;
  for (const auto& [partition, range] : ranges)
    messages += ends->gaps_of({topic, partition}).messages_in(Offset(range.begin), Offset(range.end));
  return static_cast<std::size_t>(messages);
}

// How many of the messages may still wait for their due time, at most. A user who may not read the topic is told 0.
Outcome<std::size_t> waiting_among(Session& session, const std::string& topic, const OffsetRanges& ranges) {
  const std::string what = fmt::format("count the waiting messages of topic '{}'", topic);
  const auto is_offered = session.is_kontiki();
  if (!is_offered) return unexpected(is_offered.error());
  std::size_t waiting = 0;
  for (const auto& [partition, range] : ranges) {
    if (!*is_offered || range.begin == range.end) continue;
    const kafka::ListDelayedRequest request{.topic = topic, .partition = partition, .records_max = 0};
    const auto page = session.wait(session.client().ask_leader({topic, partition}, request, what), what);
    if (!page && page.error().code == coro::Code::kForbidden) break;
    if (!page) return unexpected(session.failure(page.error(), what));
    waiting += static_cast<std::size_t>(
        std::min(page->waiting + page->unread - page->unread_gaps, range.end - range.begin));
  }
  return waiting;
}

kafka_client::Offsets ends_of_trim(const std::string& topic, const OffsetRanges& ranges) {
  kafka_client::Offsets ends;
  for (const auto& [partition, range] : ranges)
    if (range.begin < range.end) ends[{topic, partition}] = range.end;
  return ends;
}

Outcome<void> delete_before(Session& session, const kafka_client::Offsets& ends, const std::string& what) {
  const auto deleted = session.wait(kafka_client::delete_records(session.client(), ends, what), what);
  if (deleted) return {};
  return unexpected(session.failure(deleted.error(), what));
}

// A mirror's copy refuses each trim, so the advice to force one would mislead.
Outcome<void> spare_unfinished_work(Session& session, const std::string& topic,
                                    const kafka_client::Offsets& ends) {
  auto spared = session.run(kafka_client::refuse_loss_by_trim(session.client(), topic, ends));
  if (spared || spared.error().code != ExitCode::kRefused) return spared;
  const std::vector<kafka_client::TopicPartition> first(1, ends.begin()->first);
  const auto found = session.wait(kafka_client::describe_share_records(session.client(), topic, first, 0));
  if (found && !found->empty() && found->begin()->second.is_copy)
    return failed(ExitCode::kRefused, metadata::copy_refusal(topic));
  return spared;
}

Outcome<void> run_trim(Io& io, Session& session, const TrimOptions& options) {
  const auto ranges = plan_trim(session, options);
  if (!ranges) return unexpected(ranges.error());
  Table table({"partition", "earliest before", "earliest after"});
  json::array partitions;
  const auto counted = messages_among(session, options.topic, *ranges);
  if (!counted) return unexpected(counted.error());
  const std::size_t total = *counted;
  for (const auto& [partition, range] : *ranges) {
    table.add({std::to_string(partition), std::to_string(range.begin), std::to_string(range.end)});
    partitions.push_back({{"partition", partition}, {"before", range.begin}, {"after", range.end}});
  }
  std::string messages = fmt::format("{} of topic {}", count_of(total, "message"), options.topic);
  const auto waiting = waiting_among(session, options.topic, *ranges);
  if (!waiting) return unexpected(waiting.error());
  if (*waiting > 0) messages += fmt::format(", up to {} of them not yet due", *waiting);
  const kafka_client::Offsets ends = ends_of_trim(options.topic, *ranges);
  if (!ends.empty() && !options.is_forced) {
    auto spared = spare_unfinished_work(session, options.topic, ends);
    if (!spared && !options.dry_run) return spared;
    if (!spared)
      cli::print_notice(io.err, "kontiki: the trim would be refused: {}\n",
                        printable(spared.error().message));
  }
  if (!options.dry_run) {
    if (auto confirmed = confirm(io, "delete " + messages); !confirmed) return confirmed;
    if (auto done = delete_before(session, ends, "delete " + messages); !done) return done;
  }
  if (options.json) {
    print_json(io.out, {{"topic", options.topic},
                        {"dry_run", options.dry_run},
                        {"messages", total},
                        {"waiting_max", *waiting},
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
  command.boolean("--force", options.is_forced,
                  "also delete unfinished jobs and events, and open dead letters");
  command.boolean("--dry-run", options.dry_run, "show the result and delete nothing");
  add_yes_flag(command);
  command.json(options.json);
}

}  // namespace kontiki::commands
