#include "client/requests/removal.h"

#include "client/requests/group_admin.h"
#include "client/requests/offsets.h"
#include "client/terminal/times.h"
#include "kafka/messages/describe_log_dirs.h"

#include <utility>
#include <vector>

namespace kontiki::client {
namespace {

using ByPartition = metadata::RemovalFacts::ByPartition;

// A partition without a record from that time on has its offset in `ends`.
ByPartition offsets_by_number(Routes& routes, const std::set<TopicPartition>& partitions,
                              std::int64_t time_ms, const ByPartition& ends = {}) {
  ByPartition offsets;
  for (const auto& [one, listed] : list_offsets(routes, partitions, time_ms))
    if (listed.error == kafka::ErrorCode::kNone)
      offsets[one.partition] =
          listed.offset < 0 && ends.contains(one.partition) ? ends.at(one.partition) : listed.offset;
  return offsets;
}

ByPartition sizes_at_leaders(Routes& routes, const std::set<TopicPartition>& partitions) {
  std::map<const BrokerInfo*, kafka::DescribeLogDirsRequest> requests;
  for (const TopicPartition& one : partitions) {
    auto& topics = *requests[routes.leader(one)].topics;
    if (topics.empty()) topics.push_back({one.topic, {}});
    topics.back().partitions.push_back(one.partition);
  }
  requests.erase(nullptr);
  ByPartition sizes;
  for (const auto& [leader, request] : requests)
    if (const auto answer = routes.to(*leader).call(request, 1))
      for (const auto& folder : answer->results)
        for (const auto& topic : folder.topics)
          for (const auto& one : topic.partitions) sizes[one.partition_index] = one.partition_size;
  return sizes;
}

Outcome<std::vector<ByPartition>> share_starts_in(Routes& routes, const std::string& topic) {
  GroupAdmin admin(routes);
  const auto groups = admin.list();
  if (!groups) return unexpected(groups.error());
  std::vector<ByPartition> all;
  for (const GroupInfo& group : *groups) {
    if (!group.is_share()) continue;
    const auto offsets = admin.offsets(group);
    if (!offsets) return unexpected(offsets.error());
    ByPartition starts;
    for (const GroupOffset& one : *offsets)
      if (one.topic == topic) starts[one.partition] = one.offset;
    if (!starts.empty()) all.push_back(std::move(starts));
  }
  return all;
}

}  // namespace

Outcome<metadata::Removal> preview_removal(Routes& routes, const std::string& topic,
                                           const SettingChanges& changes) {
  if (const auto loaded = routes.load(topic); !loaded) return unexpected(loaded.error());
  const auto settings = read_settings(routes, SettingsOf::kTopic, topic);
  if (!settings) return unexpected(settings.error());
  metadata::Configs values;
  metadata::Configs defaults;
  for (const auto& [name, setting] : *settings) {
    values[name] = setting.value;
    if (setting.default_value) defaults[name] = *setting.default_value;
  }
  const metadata::RemovalPreview preview(std::move(values), defaults, changes, wall_clock_ms());
  const std::set<TopicPartition> partitions = all_partitions(*routes.topic(topic));
  metadata::RemovalFacts facts{.partitions = static_cast<std::int32_t>(partitions.size()),
                               .starts = offsets_by_number(routes, partitions, kEarliestTime),
                               .ends = offsets_by_number(routes, partitions, kLatestTime)};
  for (const std::int64_t time_ms : preview.times_ms())
    facts.offsets_at[time_ms] = offsets_by_number(routes, partitions, time_ms, facts.ends);
  if (preview.needs_sizes()) facts.sizes = sizes_at_leaders(routes, partitions);
  if (preview.needs_share_starts()) {
    auto starts = share_starts_in(routes, topic);
    if (!starts) return unexpected(starts.error());
    facts.share_starts = std::move(*starts);
  }
  return preview.count(facts);
}

}  // namespace kontiki::client
