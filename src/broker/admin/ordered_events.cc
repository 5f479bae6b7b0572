#include "broker/admin/ordered_events.h"

#include "broker/queue/share_offsets.h"
#include "broker/shard/gathered_list.h"
#include "broker/shard/shard_context.h"
#include "metadata/subscriptions.h"

#include <fmt/format.h>

#include <memory>
#include <string>
#include <utility>
#include <vector>

namespace kontiki::broker {
namespace {

AdminError objection_to_growth(const std::vector<ShareOffset>& offsets) {
  std::int64_t events = 0;
  bool is_counted = true;
  for (const ShareOffset& one : offsets) {
    if (one.error == kafka::ErrorCode::kNone && one.lag >= 0)
      events += one.lag;
    else
      is_counted = false;
  }
  if (events > 0)
    return {
        kafka::ErrorCode::kInvalidPartitions,
        fmt::format(
            "The topic has an ordered subscription with unfinished events ({}), and more partitions would "
            "let new events overtake them. Stop the producers until `kontiki group lag` shows 0.",
            events)};
  if (is_counted) return {kafka::ErrorCode::kNone, {}};
  return {kafka::ErrorCode::kLeaderNotAvailable,
          "The unfinished events of the topic's ordered subscriptions cannot be counted now. Try again."};
}

}  // namespace

void check_ordered_events(ShardContext& shard, const metadata::Topic& topic,
                          std::move_only_function<void(AdminError)> done) {
  const std::vector<std::string> groups = metadata::ordered_subscriptions(shard.cluster(), topic);
  if (groups.empty()) return done({kafka::ErrorCode::kNone, {}});
  using Offsets = GatheredList<ShareOffset>;
  auto counted = [then = std::move(done)](const std::vector<ShareOffset>& offsets) mutable {
    then(objection_to_growth(offsets));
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
