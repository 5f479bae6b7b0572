#include "backup/contents/queue_parts.h"

#include "cli/notice.h"
#include "kafka_client/jobs/subscriptions.h"
#include "metadata/queues.h"
#include "metadata/result_topics.h"
#include "metadata/settings/topic_configs.h"
#include "metadata/settings/unfinished_restore.h"
#include "metadata/subscriptions.h"

#include <fmt/format.h>

#include <algorithm>
#include <set>

namespace kontiki::backup {
namespace {

Outcome<std::vector<kafka_client::Setting>> read_topic_settings(Session& session, const std::string& name) {
  return session.run(kafka_client::read_settings(session.client(), kafka_client::SettingsOf::kTopic, name),
                     fmt::format("read the settings of topic '{}'", name));
}

Outcome<void> try_reading_part(Session& session, const std::string& part, bool with_records) {
  if (const auto settings = read_topic_settings(session, part); !settings)
    return unexpected(settings.error());
  if (!with_records) return {};
  const auto ranges = log_ranges(session, part, {}, kafka_client::Isolation::kCommitted);
  if (!ranges) return unexpected(ranges.error());
  const auto read = read_ranges(session, part, *ranges, [](const RecordView&) { return false; });
  if (!read) return unexpected(read.error());
  return {};
}

// Only the first value creates the topic of automatic results.
bool may_lack_part(const std::string& queue, const SettingValues& settings, const std::string& part) {
  return metadata::has_auto_results(settings) && part == metadata::results_topic(queue);
}

void tell_left_out_part(std::FILE* err, const std::string& part, std::string_view why,
                        std::string_view owner) {
  cli::print_notice(err, "kontiki: the {}'s topic '{}' is left out: {}\n", owner, part, why);
}

// A dead-letter topic with another name may serve others, too. It is a part all the same, because the backup counts the
// subscription's failed events as finished.
Outcome<std::vector<std::string>> letters_of_subscriptions(Session& session, const std::string& topic) {
  return session.run(kafka_client::letter_topics_of_subscriptions(session.client(), topic),
                     fmt::format("find the subscriptions of topic '{}'", topic));
}

std::vector<std::string> letters_of_subscriptions(const Manifest& manifest, const std::string& topic) {
  std::vector<std::string> parts;
  for (const SavedGroup& group : manifest.groups) {
    const auto letters = group.settings.find(std::string(metadata::kDeadLetterTopic));
    const bool reads =
        std::ranges::any_of(group.offsets, [&](const auto& one) { return one.first.topic == topic; });
    if (reads && metadata::is_subscription_name(group.name, topic) && letters != group.settings.end() &&
        !letters->second.empty())
      parts.push_back(letters->second);
  }
  return parts;
}

void add_saved_parts(std::FILE* err, const Manifest& manifest, const std::vector<std::string>& parts,
                     std::string_view owner, std::vector<std::string>& all) {
  for (const std::string& part : parts)
    if (std::ranges::count(manifest.topics, part, &SavedTopic::name) == 0)
      tell_left_out_part(err, part, "the backup does not have it", owner);
    else if (std::ranges::count(all, part) == 0)
      all.push_back(part);
}

}  // namespace

std::vector<std::string> parts_of_queue(const std::string& name, const SettingValues& settings) {
  std::vector<std::string> parts;
  if (!metadata::is_queue(settings)) return parts;
  if (metadata::topic_config_value(settings, metadata::kQueueDeadLetters) ==
      metadata::own_dead_letter_topic(name))
    parts.push_back(metadata::own_dead_letter_topic(name));
  if (metadata::results_ms_of(settings) > 0) parts.push_back(metadata::results_topic(name));
  return parts;
}

Outcome<bool> is_hidden_topic(Session& session, const std::string& name) {
  const auto found = session.wait(session.client().current_topic(name));
  if (found || found.error().code == coro::Code::kNoTopic) return false;
  if (found.error().code == coro::Code::kForbidden) return true;
  return unexpected(session.failure(found.error(), fmt::format("look up topic '{}'", name)));
}

Outcome<void> add_parts_to_backup(Session& session, std::FILE* err, bool with_records,
                                  std::vector<std::string>& chosen, std::vector<BackupLack>& lacks) {
  if (chosen.empty()) return {};
  const auto cluster = session.cluster();
  if (!cluster) return unexpected(cluster.error());
  for (const std::string& name : std::set(chosen.begin(), chosen.end())) {
    const auto settings = read_topic_settings(session, name);
    if (!settings) return unexpected(settings.error());
    const SettingValues values = kafka_client::own_values_of(*settings);
    const bool is_queue = metadata::is_queue(values);
    const std::string_view owner = is_queue ? "queue" : "subscription";
    Outcome<std::vector<std::string>> parts = parts_of_queue(name, values);
    if (!is_queue) parts = letters_of_subscriptions(session, name);
    if (!parts) return unexpected(parts.error());
    for (const std::string& part : *parts) {
      if (std::ranges::count(chosen, part) > 0) continue;
      const auto lack = [&](std::string_view why) {
        lacks.push_back({"permission", name,
                         fmt::format("the {}'s topic '{}' is left out: {}; --only-named does without it",
                                     owner, part, why)});
      };
      if (cluster->topic(part) == nullptr) {
        const auto is_hidden = is_hidden_topic(session, part);
        if (!is_hidden) return unexpected(is_hidden.error());
        if (*is_hidden)
          lack("this user may not describe it");
        else if (!may_lack_part(name, values, part))
          tell_left_out_part(err, part, "it does not exist", owner);
        continue;
      }
      // Any other failure comes again when the topic is saved, unless that step can deal with it.
      const auto tried = try_reading_part(session, part, with_records);
      if (!tried && tried.error().is_denied)
        lack(tried.error().message);
      else
        chosen.push_back(part);
    }
  }
  return {};
}

std::vector<std::string> with_saved_parts(std::FILE* err, const Manifest& manifest,
                                          const std::vector<std::string>& chosen) {
  std::vector<std::string> all = chosen;
  for (const SavedTopic& topic : manifest.topics)
    if (std::ranges::count(chosen, topic.name) > 0) {
      std::vector<std::string> parts = parts_of_queue(topic.name, topic.settings);
      std::erase_if(parts, [&](const std::string& part) {
        return may_lack_part(topic.name, topic.settings, part) &&
               std::ranges::count(manifest.topics, part, &SavedTopic::name) == 0;
      });
      add_saved_parts(err, manifest, parts, "queue", all);
    }
  return all;
}

Outcome<void> add_parts_to_restore(Session& session, std::FILE* err, const Manifest& manifest,
                                   std::vector<std::string>& chosen) {
  std::vector<std::string> all = with_saved_parts(err, manifest, chosen);
  const std::size_t of_queues = all.size();
  for (const SavedTopic& topic : manifest.topics)
    if (std::ranges::count(chosen, topic.name) > 0 && !metadata::is_queue(topic.settings))
      add_saved_parts(err, manifest, letters_of_subscriptions(manifest, topic.name), "subscription", all);
  if (all.size() == chosen.size()) return {};
  const auto cluster = session.cluster();
  if (!cluster) return unexpected(cluster.error());
  Manifest whole = manifest;
  whole.keep_only(all);
  // An interrupted restore of the whole queues may have finished some parts. Then it has left its mark.
  bool is_marked = false;
  std::set<std::string> in_use;
  for (const std::string& name : all) {
    if (cluster->topic(name) == nullptr) continue;
    const auto settings = read_topic_settings(session, name);
    if (!settings) return unexpected(settings.error());
    SettingValues values = kafka_client::values_of(*settings);
    if (!metadata::has_loading_settings(values)) in_use.insert(name);
    is_marked |= values[metadata::kRestoreMarkSetting] == restore_mark(whole);
  }
  for (std::size_t next = chosen.size(); next < all.size(); ++next)
    if (!is_marked && in_use.contains(all[next]))
      tell_left_out_part(err, all[next], "the cluster has it already, and it stays as it is",
                         next < of_queues ? "queue" : "subscription");
    else
      chosen.push_back(all[next]);
  return {};
}

}  // namespace kontiki::backup
