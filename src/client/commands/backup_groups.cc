#include "client/commands/backup_groups.h"

#include "client/requests/queue_admin.h"
#include "kafka/dead_letter.h"
#include "metadata/names.h"

#include <fmt/format.h>

#include <algorithm>
#include <map>
#include <optional>
#include <set>
#include <utility>

namespace kontiki::client {
namespace {

// The leader of each coordinator; -1 if it has none. None if no broker answers.
std::optional<std::vector<std::int32_t>> coordinator_leaders(Routes& routes) {
  if (!routes.load()) return std::nullopt;
  std::vector<std::int32_t> leaders;
  if (const TopicInfo* topic = routes.topic(std::string(metadata::kGroupsTopic)))
    for (const PartitionInfo& partition : topic->partitions) leaders.push_back(partition.leader);
  return leaders;
}

// A broker lists the groups of the coordinators that it leads, so a list that is made during an election lacks some.
Outcome<std::vector<GroupInfo>> list_every_group(Routes& routes) {
  Outcome<std::vector<GroupInfo>> groups;
  const auto settled = routes.insist("list the groups", [&]() -> Answered {
    const auto before = coordinator_leaders(routes);
    if (!before) return std::nullopt;
    if (std::ranges::count(*before, -1) > 0) return kafka::ErrorCode::kCoordinatorNotAvailable;
    groups = GroupAdmin(routes).list();
    return !groups || coordinator_leaders(routes) == before ? kafka::ErrorCode::kNone
                                                            : kafka::ErrorCode::kCoordinatorNotAvailable;
  });
  if (!settled) return unexpected(settled.error());
  return groups;
}

void add_partitions(const SavedTopic& topic, std::set<TopicPartition>& into) {
  for (std::int32_t number = 0; number < topic.partitions; ++number) into.insert({topic.name, number});
}

class GroupSaver {
 public:
  GroupSaver(Io& io, Routes& routes, Manifest& manifest, bool asks_leaders)
      : io_(io), routes_(routes), manifest_(manifest), asks_leaders_(asks_leaders) {
    for (const SavedTopic& topic : manifest.topics) add_partitions(topic, partitions_);
  }

  Outcome<void> run() {
    auto configured = groups_with_settings(routes_);
    if (!may_go_on(configured)) return unexpected(configured.error());
    configured_ = std::move(configured).value_or(std::set<std::string>{});
    const auto listed = list_every_group(routes_);
    if (!listed) return unexpected(listed.error());
    for (const GroupInfo& group : *listed)
      if (auto added = add_listed(group); !added) return added;
    // The coordinators know neither a group that has only settings, nor every position of a redrive.
    for (const std::string& name : configured_)
      if (auto added = add_unlisted(name, partitions_); !may_go_on(added)) return added;
    for (const SavedTopic& topic : manifest_.topics) {
      std::set<TopicPartition> own;
      add_partitions(topic, own);
      if (auto added = add_unlisted(kafka::redrive_group(topic.name), own);
          !added && !is_denied(added.error()))
        return added;
    }
    for (auto& [name, group] : found_)
      if (!group.offsets.empty() || !group.settings.empty()) manifest_.groups.push_back(std::move(group));
    return {};
  }

 private:
  static bool is_denied(const Failure& failure) { return failure.message.contains(kLacksPermission); }

  // A backup has what its user may see.
  template <class T>
  bool may_go_on(const Outcome<T>& step) const {
    if (step || !is_denied(step.error())) return step.has_value();
    fmt::print(io_.err, "kontiki: the backup may lack settings of groups: {}\n", step.error().message);
    return true;
  }

  // Kontiki's DescribeShareGroupOffsets passes over a partition without a leader, unless the request names it.
  Outcome<std::vector<GroupOffset>> ask_leaders(const std::string& group,
                                                const std::set<TopicPartition>& partitions) {
    const auto starts = share_starts(routes_, group, partitions);
    if (!starts) return unexpected(starts.error());
    std::vector<GroupOffset> offsets;
    for (const auto& [at, start] : *starts) offsets.push_back({at.topic, at.partition, start, ""});
    return offsets;
  }

  Outcome<void> add_listed(const GroupInfo& group) {
    auto offsets = group.is_share() && asks_leaders_ ? ask_leaders(group.name, partitions_)
                                                     : GroupAdmin(routes_).offsets(group);
    if (!offsets) return unexpected(offsets.error());
    std::erase_if(*offsets, [&](const GroupOffset& one) {
      return one.offset < 0 ||
             !std::ranges::binary_search(manifest_.topics, one.topic, {}, &SavedTopic::name);
    });
    const bool is_needed = group.is_share() && !offsets->empty();
    found_[group.name] = {group.name, group.is_share(), {}, std::move(*offsets)};
    if (!is_needed && !configured_.contains(group.name)) return {};
    const auto added = add_settings(group.name);
    return is_needed || !may_go_on(added) ? added : Outcome<void>{};
  }

  Outcome<void> add_unlisted(const std::string& name, const std::set<TopicPartition>& partitions) {
    if (found_.contains(name)) return {};
    auto offsets = asks_leaders_ ? ask_leaders(name, partitions) : std::vector<GroupOffset>{};
    if (!offsets) return unexpected(offsets.error());
    found_[name] = {name, true, {}, std::move(*offsets)};
    return configured_.contains(name) ? add_settings(name) : Outcome<void>{};
  }

  Outcome<void> add_settings(const std::string& name) {
    const auto settings = read_settings(routes_, SettingsOf::kGroup, name);
    if (!settings) return unexpected(settings.error());
    found_[name].settings = own_settings(*settings);
    return {};
  }

  Io& io_;
  Routes& routes_;
  Manifest& manifest_;
  const bool asks_leaders_;
  std::set<TopicPartition> partitions_;  // of all saved topics
  std::set<std::string> configured_;     // the groups that have settings
  std::map<std::string, SavedGroup> found_;
};

}  // namespace

Outcome<void> save_groups(Io& io, Routes& routes, Manifest& manifest) {
  const auto asks_leaders = has_queue_requests(routes);
  if (!asks_leaders) return unexpected(asks_leaders.error());
  return GroupSaver(io, routes, manifest, *asks_leaders).run();
}

}  // namespace kontiki::client
