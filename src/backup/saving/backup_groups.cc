#include "backup/saving/backup_groups.h"

#include "kafka_client/jobs/share_records.h"
#include "kafka_client/mirrors/copied_state.h"
#include "kafka_client/mirrors/queue_state.h"
#include "metadata/queues.h"

#include <fmt/format.h>

#include <algorithm>
#include <map>
#include <optional>
#include <set>
#include <utility>

namespace kontiki::backup {
namespace {

void add_partitions(const SavedTopic& topic, std::vector<TopicPartition>& into) {
  std::ranges::move(topic.all_partitions(), std::back_inserter(into));
}

class GroupSaver {
 public:
  GroupSaver(Session& session, Manifest& manifest, bool asks_leaders)
      : session_(session), manifest_(manifest), asks_leaders_(asks_leaders) {
    for (const SavedTopic& topic : manifest.topics) add_partitions(topic, partitions_);
  }

  Outcome<void> run(bool has_all_topics) {
    if (auto read = read_ties(); !read) return read;
    auto configured = session_.run(kafka_client::groups_with_settings(session_.client()),
                                   "list the groups that have settings");
    // That list takes a permission on the cluster. A backup of some topics can ask their groups one by one instead.
    const bool asks_each = !configured && !has_all_topics && configured.error().is_denied;
    if (!asks_each && !may_go_on(configured)) return unexpected(configured.error());
    configured_ = std::move(configured).value_or(std::set<std::string>{});
    const auto listed = session_.run(kafka_client::list_every_group(session_.client()), "list the groups");
    if (!listed) return unexpected(listed.error());
    for (const kafka_client::Group& group : *listed)
      if (auto added = add_listed(group); !added) return added;
    // The coordinators know neither a group that has only settings, nor every group of a queue or a redrive.
    for (const std::string& name : configured_)
      if (auto added = add_unlisted(name, partitions_for(name)); !may_go_on(added)) return added;
    for (const SavedTopic& topic : manifest_.topics) {
      std::vector<TopicPartition> own;
      add_partitions(topic, own);
      const bool is_queue = metadata::is_queue(topic.settings);
      auto added = add_unlisted(kafka_client::own_share_group(topic.name, topic.settings), own);
      if (!added && (is_queue || !added.error().is_denied)) return added;
    }
    for (const auto& [name, group] : found_)
      if (asks_each && !group.offsets.empty())
        if (auto added = add_settings(name); !may_go_on(added)) return added;
    for (auto& [name, group] : found_)
      if (!group.offsets.empty() || !group.settings.empty()) manifest_.groups.push_back(std::move(group));
    return {};
  }

 private:
  static std::string reading_offsets(const std::string& group) {
    return fmt::format("read the offsets of group '{}'", group);
  }

  // A backup has what its user may see.
  template <class T>
  bool may_go_on(const Outcome<T>& step) const {
    if (step || !step.error().is_denied) return step.has_value();
    manifest_.lacks.push_back(
        {"permission", "", "the backup may lack settings of groups: " + step.error().message});
    return true;
  }

  Outcome<void> read_ties() {
    if (!asks_leaders_) return {};
    std::vector<std::string> names;
    for (const SavedTopic& topic : manifest_.topics) names.push_back(topic.name);
    auto ties = session_.run(kafka_client::describe_ties(session_.client(), names),
                             "find the share groups of the topics");
    if (!ties) return unexpected(ties.error());
    for (SavedTopic& topic : manifest_.topics) {
      topic.earlier_ids = (*ties)[topic.name].earlier_ids;
      for (const std::string& group : (*ties)[topic.name].readers) add_partitions(topic, held_[group]);
    }
    return {};
  }

  // A group that holds no topic may have begun anywhere, before the cluster knew holds.
  const std::vector<TopicPartition>& partitions_for(const std::string& group) const {
    const auto held = held_.find(group);
    return held == held_.end() ? partitions_ : held->second;
  }

  // Kontiki's DescribeShareGroupOffsets passes over a partition without a leader, unless the request names it.
  Outcome<kafka_client::GroupOffsets> ask_leaders(const std::string& group,
                                                  const std::vector<TopicPartition>& partitions) {
    const auto starts = session_.run(kafka_client::share_starts(session_.client(), group, partitions),
                                     reading_offsets(group));
    if (!starts) return unexpected(starts.error());
    kafka_client::GroupOffsets offsets;
    for (const auto& [at, start] : *starts) offsets[at].offset = start;
    return offsets;
  }

  Outcome<void> add_listed(const kafka_client::Group& group) {
    auto offsets =
        group.is_share() && asks_leaders_
            ? ask_leaders(group.name, partitions_for(group.name))
            : session_.run(kafka_client::offsets_of_group(session_.client(), group.name, group.is_share()),
                           reading_offsets(group.name));
    if (!offsets) return unexpected(offsets.error());
    std::erase_if(*offsets, [&](const auto& one) {
      return !std::ranges::binary_search(manifest_.topics, one.first.topic, {}, &SavedTopic::name);
    });
    const bool is_needed = group.is_share() && !offsets->empty();
    found_[group.name] = {group.name, group.is_share(), {}, std::move(*offsets)};
    if (!is_needed && !configured_.contains(group.name)) return {};
    const auto added = add_settings(group.name);
    return is_needed || !may_go_on(added) ? added : Outcome<void>{};
  }

  Outcome<void> add_unlisted(const std::string& name, const std::vector<TopicPartition>& partitions) {
    if (found_.contains(name)) return {};
    auto offsets = asks_leaders_ ? ask_leaders(name, partitions) : kafka_client::GroupOffsets{};
    if (!offsets) return unexpected(offsets.error());
    found_[name] = {name, true, {}, std::move(*offsets)};
    return configured_.contains(name) ? add_settings(name) : Outcome<void>{};
  }

  Outcome<void> add_settings(const std::string& name) {
    const auto settings =
        session_.run(kafka_client::read_settings(session_.client(), kafka_client::SettingsOf::kGroup, name),
                     fmt::format("read the settings of group '{}'", name));
    if (!settings) return unexpected(settings.error());
    found_[name].settings = kafka_client::own_values_of(*settings);
    return {};
  }

  Session& session_;
  Manifest& manifest_;
  const bool asks_leaders_;
  std::vector<TopicPartition> partitions_;  // of all saved topics
  std::set<std::string> configured_;        // the groups that have settings
  std::map<std::string, SavedGroup> found_;
  std::map<std::string, std::vector<TopicPartition>> held_;  // by share group
};

}  // namespace

Outcome<void> save_groups(Session& session, Manifest& manifest, bool has_all_topics) {
  const auto asks_leaders = session.is_kontiki();
  if (!asks_leaders) return unexpected(asks_leaders.error());
  return GroupSaver(session, manifest, *asks_leaders).run(has_all_topics);
}

}  // namespace kontiki::backup
