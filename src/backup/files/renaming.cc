#include "backup/files/renaming.h"

#include "base/check.h"
#include "kafka/dead_letter.h"
#include "metadata/names.h"
#include "metadata/queues.h"
#include "metadata/settings/topic_configs.h"

#include <fmt/format.h>

#include <algorithm>
#include <ranges>
#include <utility>

namespace kontiki::backup {

Outcome<Renaming> Renaming::of(const Manifest& manifest, const std::vector<std::string>& chosen,
                               const std::string& name) {
  Renaming renaming;
  renaming.from_ = chosen.front();
  renaming.to_ = name;
  for (const std::string& saved : chosen) {
    // The name of a part is a prefix and the name of its queue.
    const std::string renamed = saved.substr(0, saved.size() - renaming.from_.size()) + name;
    if (!metadata::is_valid_topic_name(renamed) || metadata::is_internal_topic(renamed))
      return failed(
          ExitCode::kUsage,
          fmt::format(
              "--as must give a name of at most 249 letters, digits and ._- that is not internal, not '{}'",
              printable(renamed)));
    if (std::ranges::count(chosen, renamed) > 0)
      return failed(ExitCode::kUsage, fmt::format("--as must give a new name, not '{}'", renamed));
    renaming.topics_[saved] = renamed;
    renaming.groups_[kafka::redrive_group(saved)] = kafka::redrive_group(renamed);
  }
  for (const SavedTopic& one : manifest.topics)
    if (renaming.topics_.contains(one.name) && metadata::is_queue(one.settings))
      renaming.groups_[one.name] = renaming.topic(one.name);
  return renaming;
}

std::string Renaming::new_name(const Names& names, const std::string& saved) const {
  if (from_.empty()) return saved;
  const auto found = names.find(saved);
  return found == names.end() ? "" : found->second;
}

std::string Renaming::saved_topic(const std::string& renamed) const {
  for (const auto& [saved, name] : topics_)
    if (name == renamed) return saved;
  CHECK(from_.empty());
  return renamed;
}

// The copy writes to no topic that exists, and takes the results of no other queue.
void Renaming::detach(SavedTopic& topic) const {
  SettingValues& settings = topic.settings;
  if (topic.name == to_) settings.erase(std::string(metadata::kTakesResults));
  if (const auto letters = settings.find(std::string(metadata::kQueueDeadLetters));
      letters != settings.end() && !letters->second.empty())
    letters->second = metadata::own_dead_letter_topic(topic.name);
  if (topic.value_of(metadata::kDeliveryTopic).empty()) return;
  settings.erase(std::string(metadata::kDeliveryTopic));
  // Retention spares waiting messages only in a topic that delivers them.
  settings["retention.ms"] = settings["retention.bytes"] = "-1";
  topic.has_only_waiting = false;
}

void Renaming::apply(Manifest& manifest) const {
  const auto saved = std::views::keys(topics_);
  manifest.keep_only({saved.begin(), saved.end()});
  manifest.schedules.clear();
  for (SavedTopic& one : manifest.topics) {
    one.name = topic(one.name);
    detach(one);
  }
  for (BackupLack& lack : manifest.lacks) lack.topic = topic(lack.topic);
  std::erase_if(manifest.groups, [&](const SavedGroup& one) { return group(one.name).empty(); });
  for (SavedGroup& one : manifest.groups) {
    one.name = group(one.name);
    one.settings.erase(std::string(metadata::kDeadLetterTopic));
    for (auto& [at, offset] : std::exchange(one.offsets, {}))
      one.offsets[{topic(at.topic), at.partition}] = std::move(offset);
  }
}

void Renaming::apply(RecordView& record) const {
  if (from_.empty()) return;
  const auto names_queue = [&](const auto& header, std::string_view field) {
    return header.first.starts_with(kafka::kShareLetterPrefix) &&
           header.first.substr(kafka::kShareLetterPrefix.size()) == field && header.second == from_;
  };
  if (std::ranges::none_of(record.headers, [&](const auto& one) { return names_queue(one, "topic"); }))
    return;
  for (auto& header : record.headers)
    if (names_queue(header, "topic") || names_queue(header, "group")) header.second = to_;
}

}  // namespace kontiki::backup
