#include "commands/groups/reset_offsets.h"

#include "commands/common/common_flags.h"
#include "commands/common/warn.h"
#include "kafka_client/groups.h"
#include "kafka_client/jobs/queues.h"

#include <fmt/format.h>

#include <algorithm>
#include <charconv>
#include <map>

namespace kontiki::commands {
namespace {

struct Reset {
  std::string topic;
  std::int32_t partition = 0;
  std::int64_t before = -1;  // -1: nothing committed
  std::int64_t after = 0;
};

// The partitions of a topic that are meant, all of which must have a leader.
Outcome<std::vector<std::int32_t>> choose(const TopicInfo& topic, const TopicPartitions& wanted) {
  auto chosen = choose_partitions(topic, wanted.partitions);
  if (!chosen) return chosen;
  for (const std::int32_t id : *chosen) {
    if (topic.partitions[static_cast<std::size_t>(id)].leader < 0)
      return unexpected(
          Failure{ExitCode::kRefused,
                  fmt::format("partition {} of topic '{}' has no leader, so its offsets are not known; see "
                              "`kontiki cluster`",
                              id, topic.name)});
  }
  return chosen;
}

Outcome<std::vector<Reset>> plan_topic(Session& session, const ResetOptions& options,
                                       const TopicPartitions& wanted,
                                       const kafka_client::GroupOffsets& committed) {
  const auto topic = session.topic(wanted.topic);
  if (!topic) return unexpected(topic.error());
  const auto partitions = choose(*topic, wanted);
  if (!partitions) return unexpected(partitions.error());
  auto ranges = log_ranges(session, topic->name, *partitions, kafka_client::Isolation::kCommitted);
  if (!ranges) return unexpected(ranges.error());
  Outcome<kafka_client::Offsets> at_time;
  if (options.to.kind == ResetTo::Kind::kTime)
    at_time = session.run(
        kafka_client::offsets_at(session.client(), partitions_in(topic->name, *partitions), options.to.value),
        fmt::format("look up offsets of topic '{}'", topic->name));
  if (!at_time) return unexpected(at_time.error());
  std::map<std::int32_t, std::int64_t> before;
  for (const auto& [at, one] : committed)
    if (at.topic == topic->name) before[at.partition] = one.offset;
  // A shift of a whole topic leaves out the partitions in which the group has no offset.
  const bool skips_unread =
      options.to.kind == ResetTo::Kind::kShift && wanted.partitions.empty() && !before.empty();
  std::vector<Reset> resets;
  for (const auto& [number, range] : *ranges) {
    Reset reset{topic->name, number, -1, 0};
    if (skips_unread && !before.contains(reset.partition)) continue;
    if (const auto found = before.find(reset.partition); found != before.end()) reset.before = found->second;
    const auto after = new_offset(options.to, reset.before,
                                  {range.begin, range.end, offset_in(*at_time, {topic->name, number})});
    if (!after)
      return unexpected(
          Failure{after.error().code, fmt::format("partition {} of topic '{}': {}", reset.partition,
                                                  reset.topic, after.error().message)});
    reset.after = *after;
    resets.push_back(std::move(reset));
  }
  return resets;
}

Outcome<kafka_client::Group> idle_group(Session& session, const std::string& group) {
  auto info = session.run(kafka_client::describe_group(session.client(), group),
                          fmt::format("describe group '{}'", group));
  // One that does not exist yet is made by its first offsets.
  if (!info && info.error().code == ExitCode::kNotFound) {
    // No coordinator knows the group of a mirrored queue before its first member.
    kafka_client::Group made{group, "", ""};
    if (session.wait(kafka_client::find_queue(session.client(), group))) made.type = "share";
    return made;
  }
  if (!info || info->members.empty()) return info;
  return unexpected(Failure{
      ExitCode::kRefused,
      fmt::format(
          "group '{}' is in use ({}, {}): its members would overwrite the new offsets; stop them first",
          group, info->state, count_of(info->members.size(), "member"))});
}

void print(Io& io, const ResetOptions& options, const std::vector<Reset>& resets) {
  if (options.json) {
    json::array all;
    for (const Reset& reset : resets)
      all.push_back({{"topic", reset.topic},
                     {"partition", reset.partition},
                     {"before", reset.before < 0 ? json::value(nullptr) : json::value(reset.before)},
                     {"after", reset.after}});
    const json::value told{
        {"group", options.group}, {"dry_run", options.dry_run}, {"partitions", std::move(all)}};
    print_json(io.out, told);
    return;
  }
  Table table({"topic", "partition", "before", "after"});
  for (const Reset& reset : resets)
    table.add({reset.topic, std::to_string(reset.partition),
               reset.before < 0 ? "-" : std::to_string(reset.before), std::to_string(reset.after)});
  table.print(io.out);
  if (options.dry_run) fmt::print(io.out, "nothing was changed (--dry-run)\n");
}

Outcome<void> run_reset_offsets(Io& io, Session& session, const ResetOptions& options) {
  const auto group = idle_group(session, options.group);
  if (!group) return unexpected(group.error());
  std::vector<Reset> resets;
  for (const TopicPartitions& wanted : options.topics) {
    auto planned = plan_topic(session, options, wanted, group->offsets);
    if (!planned) return unexpected(planned.error());
    for (Reset& reset : *planned) resets.push_back(std::move(reset));
  }
  if (group->is_share())
    print_warning(io, session.wait(kafka_client::group_warning(session.client(), options.group,
                                                               kafka_client::GroupChange::kMove)));
  if (!options.dry_run) {
    kafka_client::GroupOffsets offsets;
    for (const Reset& reset : resets) offsets[{reset.topic, reset.partition}].offset = reset.after;
    if (auto confirmed = confirm(io, "reset the offsets of group " + options.group); !confirmed)
      return confirmed;
    auto moved =
        session.run(kafka_client::move_offsets(session.client(), options.group, group->is_share(), offsets),
                    fmt::format("set the offsets of group '{}'", options.group));
    if (!moved) return moved;
  }
  print(io, options, resets);
  return {};
}

}  // namespace

Outcome<TopicPartitions> parse_topic_partitions(std::string_view text) {
  const auto bad = [&] {
    return unexpected(Failure{ExitCode::kUsage, fmt::format("must be NAME or NAME:0,1,..., not '{}'", text)});
  };
  const std::size_t colon = text.find(':');
  TopicPartitions parsed{std::string(text.substr(0, colon)), {}};
  if (parsed.topic.empty()) return bad();
  if (colon == std::string_view::npos) return parsed;
  for (std::size_t begin = colon + 1; begin <= text.size();) {
    const std::size_t end = std::min(text.find(',', begin), text.size());
    std::int32_t number = -1;
    const auto [stop, error] = std::from_chars(text.data() + begin, text.data() + end, number);
    if (error != std::errc{} || stop != text.data() + end || number < 0) return bad();
    parsed.partitions.push_back(number);
    begin = end + 1;
  }
  return parsed;
}

Outcome<std::int64_t> new_offset(const ResetTo& to, std::int64_t committed, const LogRange& log) {
  const auto within = [&](std::int64_t offset) { return std::clamp(offset, log.earliest, log.latest); };
  switch (to.kind) {
    case ResetTo::Kind::kEarliest:
      return log.earliest;
    case ResetTo::Kind::kLatest:
      return log.latest;
    case ResetTo::Kind::kOffset:
      return within(to.value);
    case ResetTo::Kind::kTime:
      return within(log.at_time);
    case ResetTo::Kind::kShift:
      break;
  }
  if (committed < 0)
    return unexpected(
        Failure{ExitCode::kUsage, "the group has committed nothing, so there is nothing to shift"});
  std::int64_t shifted = 0;
  if (__builtin_add_overflow(committed, to.value, &shifted)) shifted = to.value < 0 ? 0 : log.latest;
  return within(shifted);
}

void add_reset_offsets_command(Syntax group) {
  using Kind = ResetTo::Kind;
  const Syntax command = group.command(
      "reset-offsets", "Set the position of a group that has no members",
      "kontiki group reset-offsets billing -t orders --to-time -1h --dry-run\nkontiki group reset-offsets billing -t orders:0,1 --to-earliest");
  auto& options = runs_connected(command, run_reset_offsets);
  command.text("GROUP", options.group, "name of the group").required();
  const auto take_topic = [&options](const std::string& text) -> Syntax::Taken {
    const auto topic = parse_topic_partitions(text);
    if (!topic) return unexpected(topic.error().message);
    options.topics.push_back(*topic);
    return {};
  };
  command
      .on_value("-t,--topic TOPIC[:0,1,...]", take_topic, "topic, or some of its partitions; may be repeated")
      .repeated()
      .required();
  const auto to = [&options](Kind kind) {
    return [&options, kind](const std::string& text) -> Syntax::Taken {
      const auto value = kind == Kind::kTime ? parse_time(text) : std::stoll(text);
      if (!value) return unexpected(value.error().message);
      options.to = {kind, *value};
      return {};
    };
  };
  const auto to_end = [&options](Kind kind) {
    return [&options, kind](bool is_on) { options.to = {is_on ? kind : Kind::kShift, 0}; };
  };
  const Syntax where = command.choice("New position");
  where.on_switch("--to-earliest", to_end(Kind::kEarliest), "the oldest message");
  where.on_switch("--to-latest", to_end(Kind::kLatest), "the end, so that the group reads only new messages");
  where.on_value("--to-offset N", to(Kind::kOffset), "this offset, or the nearest one")
      .within(0, Syntax::kLongMax);
  where.on_value("--to-time TIME", to(Kind::kTime),
                 fmt::format("the first message of this time or later: {}", kTimeForms));
  where
      .on_value("--shift-by N", to(Kind::kShift),
                "this many offsets forward, or back if negative, in the partitions where the group has one")
      .within(-Syntax::kLongMax, Syntax::kLongMax);
  command.boolean("--dry-run", options.dry_run, "show the new offsets and change nothing");
  add_yes_flag(command);
  command.json(options.json);
}

}  // namespace kontiki::commands
