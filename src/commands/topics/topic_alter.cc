#include "commands/topics/topic_alter.h"

#include "cli/notice.h"
#include "commands/common/common_flags.h"
#include "commands/common/idle_warnings.h"
#include "commands/common/warn.h"
#include "kafka_client/jobs/key_order.h"
#include "kafka_client/removal.h"
#include "metadata/settings/key_partitioner.h"

#include <fmt/format.h>

#include <set>

namespace kontiki::commands {
namespace {

using kafka_client::SettingChanges;

SettingChanges changes_in(const AlterOptions& options) {
  SettingChanges changes(options.set.begin(), options.set.end());
  for (const std::string& name : options.unset) changes[name] = std::nullopt;
  return changes;
}

// Says on standard error what the change can cost. A count that fails stops no change.
metadata::Removal warn_of_effects(Io& io, Session& session, const AlterOptions& options) {
  const SettingChanges changes = changes_in(options);
  if (const auto rule = changes.find(std::string(metadata::kKeyPartitioner));
      rule != changes.end() && rule->second)
    cli::print_notice(
        io.err,
        "kontiki: with another {}, new messages of a key can go to another partition than its old ones\n",
        rule->first);
  print_warning(io, session.wait(kafka_client::fifo_warning(session.client(), options.topic, changes)));
  print_warning(io, session.wait(kafka_client::delivery_warning(session.client(), options.topic, changes)));
  if (!metadata::RemovalPreview::is_needed(changes)) return {-1, -1};
  const auto counted = session.run(kafka_client::preview_removal(session.client(), options.topic, changes),
                                   "count the messages");
  const metadata::Removal removal = counted.value_or(metadata::Removal{-1, -1});
  const auto messages = [](std::int64_t count) {
    return count_of(static_cast<std::size_t>(count), "message");
  };
  if (removal.removed > 0)
    cli::print_notice(io.err, "kontiki: with these settings, retention can delete up to {} at once\n",
                      messages(removal.removed));
  if (removal.compacted > 0)
    cli::print_notice(
        io.err,
        "kontiki: with these settings, compaction checks {}, and deletes each one whose key has a newer message\n",
        messages(removal.compacted));
  if (removal.removed < 0 && (counted || counted.error().code != ExitCode::kNotFound))
    cli::print_notice(io.err, "kontiki: these settings may delete messages, which cannot be counted: {}\n",
                      counted ? "a partition has no leader, or this user may not describe the cluster"
                              : counted.error().message);
  return removal;
}

Outcome<void> alter_configs(Session& session, const AlterOptions& options) {
  const auto changed =
      session.run(kafka_client::change_settings(session.client(), kafka_client::SettingsOf::kTopic,
                                                options.topic, changes_in(options), options.dry_run),
                  fmt::format("alter topic '{}'", options.topic),
                  fmt::format("the settings of topic '{}' may or may not have changed", options.topic));
  if (changed) return {};
  NamedValues named = options.set;
  for (const std::string& name : options.unset) named.emplace_back(name, "");
  return unexpected(with_setting_hint(changed.error(), named));
}

Outcome<void> add_partitions(Session& session, const AlterOptions& options, bool validate_only) {
  return session.run(
      kafka_client::grow_topic(session.client(), options.topic, *options.partitions, validate_only),
      fmt::format("alter topic '{}'", options.topic),
      "`kontiki topic describe` shows whether the partitions were added");
}

// Partitions that will be refused are noticed before the settings are changed: all or nothing, as far as it
// can be known beforehand.
Outcome<void> alter(Session& session, const AlterOptions& options) {
  const bool configs = !options.set.empty() || !options.unset.empty();
  if (configs && options.partitions)
    if (auto checked = add_partitions(session, options, true); !checked) return checked;
  if (configs)
    if (auto altered = alter_configs(session, options); !altered) return altered;
  return options.partitions ? add_partitions(session, options, options.dry_run) : Outcome<void>{};
}

void print(Io& io, const AlterOptions& options, const metadata::Removal& removal) {
  if (options.json) {
    json::object set;
    for (const auto& [name, value] : options.set) set[name] = value;
    json::object told{
        {"topic", options.topic},
        {"set", std::move(set)},
        {"unset", json::array(options.unset.begin(), options.unset.end())},
        {"partitions", options.partitions ? json::value(*options.partitions) : json::value(nullptr)}};
    if (options.dry_run) {
      told["removes_messages"] = number_json(removal.removed);
      told["compacts_messages"] = number_json(removal.compacted);
    }
    print_json(io.out, told);
    return;
  }
  fmt::print(io.out, "{} topic {}\n", options.dry_run ? "would alter" : "altered", options.topic);
  for (const auto& [name, value] : options.set) fmt::print(io.out, "  {}={}\n", name, value);
  for (const std::string& name : options.unset) fmt::print(io.out, "  {} as by default\n", name);
  if (options.partitions)
    fmt::print(io.out, "  {}\n", count_of(static_cast<std::size_t>(*options.partitions), "partition"));
}

Outcome<void> check(const AlterOptions& options) {
  std::set<std::string> seen;
  const auto twice = [&](const std::string& name) { return !seen.insert(name).second; };
  for (const auto& [name, value] : options.set)
    if (twice(name))
      return unexpected(Failure{ExitCode::kUsage, fmt::format("{} is given more than once", name)});
  for (const std::string& name : options.unset)
    if (twice(name))
      return unexpected(Failure{ExitCode::kUsage, fmt::format("{} is given more than once", name)});
  if (seen.empty() && !options.partitions)
    return unexpected(Failure{ExitCode::kUsage,
                              "nothing to change; give --set NAME=VALUE, --unset NAME or --partitions N"});
  return {};
}

}  // namespace

int run_topic_alter(Io& io, const AlterOptions& options) {
  if (auto checked = check(options); !checked) return fail(io, checked.error());
  return run_in_session(io, [&](Session& session) -> Outcome<void> {
    const SettingChanges changes = changes_in(options);
    const auto warning = session.run(kafka_client::guard_key_order(session.client(), options.topic, changes),
                                     fmt::format("alter topic '{}'", options.topic));
    if (!warning) return unexpected(warning.error());
    print_warning(io, *warning);
    const metadata::Removal removal = warn_of_effects(io, session, options);
    auto altered = options.dry_run ? Outcome<void>{} : confirm(io, "alter topic " + options.topic);
    if (altered) altered = alter(session, options);
    if (altered) warn_of_idle_settings(io, session, kafka_client::SettingsOf::kTopic, options.topic, changes);
    if (altered) print(io, options, removal);
    return altered;
  });
}

void add_alter_command(Syntax topic) {
  const Syntax command = topic.command(
      "alter", "Change settings of a topic, or add partitions to it",
      "kontiki topic alter orders --set retention.ms=30d\nkontiki topic alter orders --partitions 12");
  auto& options = runs_on_cluster(command, run_topic_alter);
  command.text("TOPIC", options.topic, "name of the topic").required();
  add_set_flag(command, options.set);
  command.texts("-u,--unset NAME", options.unset, "reset this setting to its default; may be repeated");
  command.number("-p,--partitions N", options.partitions, 1, Syntax::kIntMax,
                 "new number of partitions; it can only grow");
  command.boolean("--dry-run", options.dry_run,
                  "check the change and count the messages that it can delete; change nothing");
  add_yes_flag(command);
  command.json(options.json);
}

}  // namespace kontiki::commands
