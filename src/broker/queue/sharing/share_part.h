// SharePart: the base of a ShareHost's parts. It gives them the shard, the partition, the ShareLog and the settings of groups.
// It has no state. A part lives as long as its ShareHost, and is used only on the partition's shard.
#pragma once

#include "broker/queue/sharing/share_log.h"
#include "metadata/settings/group_configs.h"
#include "share/settings.h"

#include <cstdint>
#include <string>

namespace kontiki::broker {

class SharePart {
 public:
  SharePart(ShardContext& shard, PartitionHost& host, ShareLog& share_log)
      : shard_(shard), host_(host), log_(share_log) {}

  ShardContext& shard() const { return shard_; }
  PartitionHost& host() const { return host_; }
  std::int64_t now_ms() const;  // monotonic
  metadata::GroupSettings settings_of(const std::string& group) const;
  share::Settings rules_of(const metadata::GroupSettings& settings);
  bool grants_own_tries() const;  // by the header kontiki-tries
  bool keeps_results(const std::string& group) const;
  // The parents of some of the group's jobs need their ends.
  bool has_children(const std::string& group) const;
  // Whether the group keeps results, and the take expected none.
  bool is_early_take(const std::string& group, const Taker& taker) const;
  bool awaits_results(
      const std::string& group) const;  // so many wait for their move that no job is handed out
  // Behind the committed records that may be handed out.
  Offset end_for(const metadata::GroupSettings& settings) const;

 protected:
  ShardContext& shard_;
  PartitionHost& host_;
  ShareLog& log_;
};

}  // namespace kontiki::broker
