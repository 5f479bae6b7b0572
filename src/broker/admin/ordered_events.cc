#include "broker/admin/ordered_events.h"

#include "broker/queue/share_offsets.h"
#include "broker/shard/gathered_list.h"
#include "broker/shard/shard_context.h"
#include "metadata/settings/queue_partitioners.h"
#include "metadata/subscriptions.h"

#include <fmt/format.h>

#include <algorithm>
#include <memory>
#include <string>
#include <utility>
#include <vector>

namespace kontiki::broker {
namespace {

AdminError objection_to_moved_keys(const std::vector<ShareOffset>& offsets, KeyMove cause) {
  std::int64_t events = 0;
  bool is_counted = true;
  for (const ShareOffset& one : offsets) {
    if (one.error == kafka::ErrorCode::kNone && one.lag >= 0)
      events += one.lag;
    else
      is_counted = false;
  }
  const bool grows = cause == KeyMove::kByPartitions;
  if (events > 0)
    return {
        grows ? kafka::ErrorCode::kInvalidPartitions : kafka::ErrorCode::kPolicyViolation,
        fmt::format(
            "The topic has an ordered subscription with unfinished events ({}), and {} would let new events "
            "overtake them. Stop the producers until `kontiki group lag` shows 0.",
            events, grows ? "more partitions" : "another partitioner")};
  if (is_counted) return {kafka::ErrorCode::kNone, {}};
  return {kafka::ErrorCode::kLeaderNotAvailable,
          "The unfinished events of the topic's ordered subscriptions cannot be counted now. Try again."};
}

}  // namespace

bool changes_partitioner(const metadata::Topic& topic, const metadata::Configs& after) {
  if (topic.partitions.size() < 2) return false;
  if (metadata::key_partitioner_of(topic.configs) != metadata::key_partitioner_of(after)) return true;
  const auto old_names = metadata::allowed_partitioners(topic.configs);
  const auto is_new = [&old_names](std::string_view name) { return !std::ranges::contains(old_names, name); };
  return !old_names.empty() && std::ranges::any_of(metadata::allowed_partitioners(after), is_new);
}

void check_ordered_events(ShardContext& shard, const metadata::Topic& topic, KeyMove cause,
                          std::move_only_function<void(AdminError)> done) {
  const std::vector<std::string> groups = metadata::ordered_subscriptions(shard.cluster(), topic);
  if (groups.empty()) return done({kafka::ErrorCode::kNone, {}});
  using Offsets = GatheredList<ShareOffset>;
  auto counted = [cause, then = std::move(done)](const std::vector<ShareOffset>& offsets) mutable {
    then(objection_to_moved_keys(offsets, cause));
  };
  const auto all = std::make_shared<Offsets>(Offsets{{}, groups.size(), std::move(counted)});
  ShareOffsetsCall call;
  for (const metadata::PartitionInfo& one : topic.partitions)
    call.partitions.push_back({.partition = one.log_id});
  for (const std::string& group : groups) {
    call.group = group;
    ask_share_offsets(shard, call, [all](std::vector<ShareOffset> offsets) { all->add(std::move(offsets)); });
  }
}

}  // namespace kontiki::broker
