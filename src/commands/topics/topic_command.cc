#include "commands/topics/topic_command.h"

#include "cli/notice.h"
#include "cli/units.h"
#include "commands/common/client_commands.h"
#include "commands/common/common_flags.h"
#include "commands/common/idle_warnings.h"
#include "commands/common/reassignments.h"
#include "commands/common/warn.h"
#include "commands/topics/topic_alter.h"
#include "kafka_client/jobs/unfinished_work.h"
#include "kafka_client/offsets.h"
#include "kafka_client/settings.h"
#include "kafka_client/tier_figures.h"
#include "metadata/tiering.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <chrono>
#include <cstdint>
#include <optional>
#include <thread>

namespace kontiki::commands {
namespace {

struct DescribedTopic {
  TopicInfo info;
  kafka_client::Offsets starts = {};
  kafka_client::Offsets ends = {};
  std::optional<kafka_client::SettingValues> configs = {};  // its own; none if the cluster does not say
  // It is empty unless the topic is tiered.
  kafka_client::TiersFigures tiers = {};

  // -1 if it is not known.
  std::int64_t earliest(std::int32_t partition) const { return offset_in(starts, {info.name, partition}); }
  std::int64_t latest(std::int32_t partition) const { return offset_in(ends, {info.name, partition}); }
};

std::string offset_text(std::int64_t offset) {
  return offset < 0 ? "?" : std::to_string(offset);
}

DescribedTopic describe_topic(Session& session, TopicInfo info) {
  const auto offsets = [&, partitions = partitions_in(info)](std::int64_t which) {
    return session
        .wait(kafka_client::known_offsets_at(session.client(), partitions, which,
                                             kafka_client::Isolation::kUncommitted))
        .value_or(kafka_client::Offsets());
  };
  DescribedTopic described{std::move(info), offsets(kafka_client::kBeginning), offsets(kafka_client::kEnd)};
  // A leader may have changed while its answer was awaited. The client has the newest that it knows at hand.
  if (const auto now = session.wait(session.client().topic(described.info.name)))
    described.info = info_of(**now);
  if (const auto settings = session.wait(kafka_client::read_settings(
          session.client(), kafka_client::SettingsOf::kTopic, described.info.name)))
    described.configs = kafka_client::own_values_of(*settings);
  if (!described.configs || !metadata::is_tiered(*described.configs)) return described;
  const std::vector<TopicPartition> partitions = partitions_in(described.info);
  described.tiers = session.wait(kafka_client::tier_figures(session.client(), partitions))
                        .value_or(kafka_client::TiersFigures());
  return described;
}

void print_tiers(Io& io, const kafka_client::TiersFigures& tiers) {
  const auto size = [](std::int64_t bytes) { return bytes < 0 ? "?" : cli::size_text(bytes); };
  Table table({"partition", "local", "in bucket", "not uploaded", "waiting for"});
  for (const auto& [at, one] : tiers)
    table.add({std::to_string(at.partition), size(one.local_bytes), size(one.bucket_bytes),
               one.lag_messages < 0 ? "?" : count_of(static_cast<std::size_t>(one.lag_messages), "message"),
               one.lag_ms < 0 ? "?"
               : one.lag_messages == 0
                   ? "-"
                   : cli::duration_text(one.lag_ms < 1000 ? one.lag_ms : one.lag_ms / 1000 * 1000)});
  table.print(io.out, "  ");
}

void print_text(Io& io, const DescribedTopic& topic) {
  fmt::print(io.out, "{}: {}, replication factor {}{}\n", topic.info.name,
             count_of(topic.info.partitions.size(), "partition"), topic.info.replication_factor(),
             topic.info.id ? ", id " + topic.info.id->text() : "");
  Table table({"partition", "leader", "replicas", "in step", "earliest", "latest"});
  for (const PartitionInfo& p : topic.info.partitions) {
    table.add({std::to_string(p.id), p.leader < 0 ? "none" : std::to_string(p.leader), join(p.replicas),
               join(p.in_sync), offset_text(topic.earliest(p.id)), offset_text(topic.latest(p.id))});
  }
  table.print(io.out, "  ");
  if (!topic.tiers.empty()) print_tiers(io, topic.tiers);
  if (!topic.configs) {
    fmt::print(io.out, "  settings: not available\n");
  } else if (topic.configs->empty()) {
    fmt::print(io.out, "  settings: all as by default\n");
  } else {
    for (const auto& [name, value] : *topic.configs) fmt::print(io.out, "  {}={}\n", name, printable(value));
  }
}

json::value to_json(const DescribedTopic& topic) {
  json::array partitions;
  for (const PartitionInfo& p : topic.info.partitions) {
    partitions.push_back({{"partition", p.id},
                          {"leader", p.leader},
                          {"replicas", json::array(p.replicas.begin(), p.replicas.end())},
                          {"in_step", json::array(p.in_sync.begin(), p.in_sync.end())},
                          {"earliest", number_json(topic.earliest(p.id))},
                          {"latest", number_json(topic.latest(p.id))}});
    const auto tier = topic.tiers.find({topic.info.name, p.id});
    if (tier == topic.tiers.end()) continue;
    partitions.back().as_object()["local_bytes"] = number_json(tier->second.local_bytes);
    kafka_client::add_tier_json(tier->second, partitions.back().as_object());
  }
  json::value configs(nullptr);
  if (topic.configs) {
    json::object& entries = configs.emplace_object();
    for (const auto& [name, value] : *topic.configs) entries[name] = value;
  }
  return {{"topic", topic.info.name},
          {"id", topic.info.id ? json::value(topic.info.id->text()) : json::value(nullptr)},
          {"replication_factor", topic.info.replication_factor()},
          {"partitions", std::move(partitions)},
          {"settings", std::move(configs)}};
}

// Until every partition of a new topic has a leader, or the time to wait for that is over. A refusal ends it at once.
Outcome<TopicInfo> wait_for_leaders(Session& session, const std::string& name) {
  constexpr std::chrono::milliseconds kTopicPause{50};
  const auto deadline = std::chrono::steady_clock::now() + kReachTimeout;
  while (true) {
    auto topic = session.topic(name);
    bool is_led = topic.has_value();
    if (topic) {
      for (const PartitionInfo& partition : topic->partitions) is_led = is_led && partition.leader >= 0;
    }
    const bool is_refused = !topic && topic.error().code == ExitCode::kRefused;
    if (is_led || is_refused || std::chrono::steady_clock::now() >= deadline) return topic;
    std::this_thread::sleep_for(kTopicPause);
  }
}

// The broker that has shown the new topic answers this too.
void print_retention(Io& io, Session& session, const std::string& topic) {
  const auto settings =
      session.run(kafka_client::read_settings(session.client(), kafka_client::SettingsOf::kTopic, topic),
                  fmt::format("read the settings of topic '{}'", topic));
  if (!settings)
    return cli::print_notice(io.err, "kontiki: its retention is not known: {}\n", settings.error().message);
  kafka_client::SettingValues values = kafka_client::values_of(*settings);
  constexpr std::int64_t kDayMs = 86'400'000;
  const std::int64_t ms = cli::parse_duration_ms(values["retention.ms"]).value_or(-1);
  if (ms < 0 || !values["cleanup.policy"].contains("delete")) return;
  const bool spares = values["retention.unfinished"] == "true";
  const std::string_view deleted = !spares ? "messages"
                                   : values["queue.enable"] == "true"
                                       ? "unfinished jobs stay, and finished jobs"
                                       : "messages that a share group still needs stay, and the others";
  fmt::print(
      io.out, "{} are deleted after {}; to keep them: kontiki topic alter {} --set retention.ms=-1\n",
      deleted,
      ms % kDayMs == 0 ? count_of(static_cast<std::size_t>(ms / kDayMs), "day") : cli::duration_text(ms),
      topic);
}

Outcome<void> run_topic_create(Io& io, Session& session, const TopicOptions& options) {
  const TopicToCreate& topic = options.created;
  if (auto created = create_topic(session, topic); !created)
    return unexpected(with_setting_hint(created.error(), topic.configs));
  warn_of_idle_settings(io, session, kafka_client::SettingsOf::kTopic, topic.name,
                        {topic.configs.begin(), topic.configs.end()});
  const auto info = wait_for_leaders(session, topic.name);
  // The right to create a topic does not include the right to describe it.
  if (!info && info.error().code != ExitCode::kRefused) return unexpected(info.error());
  const std::int64_t partitions = info ? std::ssize(info->partitions) : topic.partitions;
  const std::int64_t replicas =
      info ? static_cast<std::int64_t>(info->replication_factor()) : topic.replication_factor;
  if (options.json) {
    const json::value answer{{"topic", topic.name},
                             {"partitions", number_json(partitions)},
                             {"replication_factor", number_json(replicas)}};
    print_json(io.out, answer);
  } else if (info) {
    fmt::print(io.out, "created topic {} with {}, replication factor {}\n", topic.name,
               count_of(info->partitions.size(), "partition"), replicas);
    print_retention(io, session, topic.name);
  } else {
    fmt::print(io.out, "created topic {}\n", topic.name);
    cli::print_notice(io.err, "kontiki: its partitions and retention are not known: {}\n",
                      info.error().message);
  }
  return {};
}

Outcome<void> run_topic_delete(Io& io, Session& session, const TopicOptions& options) {
  // A refusal leaves all topics, since they may be the parts of one queue.
  for (const std::string& name : options.names) {
    if (options.is_forced) break;
    if (auto spared =
            session.run(kafka_client::refuse_loss_by_deletion(session.client(), name, options.names));
        !spared)
      return spared;
  }
  for (const std::string& name : options.names)
    print_warning(io, session.wait(kafka_client::topic_deletion_warning(session.client(), name)));
  print_warning(io, session.wait(kafka_client::readers_warning(session.client(), options.names)));
  Outcome<void> outcome = confirm(io, fmt::format("delete topic {}", fmt::join(options.names, ", ")));
  if (!outcome) return outcome;
  for (const std::string& name : options.names) {
    auto deleted = delete_topic(session, name);
    if (deleted) {
      fmt::print(io.out, "deleted topic {}\n", name);
      continue;
    }
    if (deleted.error().code == ExitCode::kUnreachable) return deleted;
    fail(io, deleted.error());
    outcome = failed(deleted.error().code, "");
  }
  return outcome;
}

}  // namespace

Outcome<void> delete_topic(Session& session, const std::string& name) {
  return session.run(kafka_client::delete_topic(session.client(), name),
                     fmt::format("delete topic '{}'", name),
                     "`kontiki topic list` shows which topics are left");
}

Outcome<void> describe_topics(Io& io, Session& session, const TopicOptions& options) {
  json::array all;
  for (const std::string& name : options.names) {
    auto info = session.topic(name);
    if (!info) return unexpected(info.error());
    const DescribedTopic described = describe_topic(session, std::move(*info));
    if (options.json)
      all.push_back(to_json(described));
    else
      print_text(io, described);
  }
  if (options.json) print_json(io.out, all);
  return {};
}

void add_topic_commands(Syntax kontiki) {
  const Syntax topic = kontiki.family("topic", "Create, list, describe, alter, trim, move and delete topics");
  const Syntax create = topic.command(
      "create", "Create a topic; by default its messages are deleted after seven days",
      "kontiki topic create orders -p 6\nkontiki topic create logs --set retention.ms=30d --set retention.bytes=10GiB");
  auto& creating = runs_connected(create, run_topic_create);
  create.text("NAME", creating.created.name, "name of the topic").required();
  create.number("-p,--partitions N", creating.created.partitions, 1, Syntax::kIntMax,
                "number of partitions (default: the brokers' default)");
  create.number("-r,--replication-factor N", creating.created.replication_factor, 1, Syntax::kIntMax,
                "replicas of each partition (default: the brokers' default)");
  add_set_flag(create, creating.created.configs);
  create.json(creating.json);

  const Syntax list = topic.command("list", "List all topics with their sizes",
                                    "kontiki topic list\nkontiki topic list --json --sizes");
  auto& listing = runs_connected(list, list_topics);
  list.json(listing.json);
  list.boolean("--sizes", listing.with_sizes, "add messages and bytes to the JSON");
  list.boolean("--names", listing.names_only, "write only the names");

  const Syntax show = topic.command("describe", "Show leaders, replicas, offsets and settings of topics",
                                    "kontiki topic describe orders");
  auto& showing = runs_connected(show, describe_topics);
  show.texts("TOPIC", showing.names, "names of topics").greedy().required();
  show.json(showing.json);

  const Syntax remove =
      topic.command("delete", "Delete topics and all their messages", "kontiki topic delete orders");
  auto& removing = runs_connected(remove, run_topic_delete);
  remove.texts("TOPIC", removing.names, "names of topics").greedy().required();
  remove.boolean("--force", removing.is_forced,
                 "also delete unfinished jobs and events, and open dead letters");
  add_yes_flag(remove);

  add_alter_command(topic);
  add_topic_settings_command(topic);
  add_trim_command(topic);
  add_reassign_command(topic);
  add_delayed_command(topic);
}

}  // namespace kontiki::commands
