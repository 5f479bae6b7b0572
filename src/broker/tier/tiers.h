// Tiers: the work of one shard for the tiered partitions that it leads. It uploads their records, applies their retention,
// deletes their objects, and checks and rebuilds their rows. A part of the shard. See docs/design/storage.md.
//
// It has no timer while the broker has no bucket and the cluster has no tiered topic.
#pragma once

#include "broker/replicas/tier_events.h"
#include "broker/shard/metrics.h"
#include "broker/shard/timer.h"
#include "broker/tier/bucket_watch.h"
#include "broker/tier/inventory.h"
#include "broker/tier/object_expiry.h"
#include "broker/tier/tombstones.h"
#include "broker/tier/upload.h"
#include "broker/tier/upload_backlog.h"

#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <string>

namespace kontiki::broker {

class Tiers final : public TierEvents {
 public:
  struct Figures {
    std::int64_t bucket_bytes = 0;
    std::int64_t lag_messages = 0;
    // Only the leader knows it.
    std::optional<std::int64_t> lag_ms;
  };

  explicit Tiers(ShardContext& shard);

  // The metadata has changed, and is not that of the past.
  void follow_metadata();
  void applied(PartitionHost& host, std::span<const Entry> entries) override;
  // For shard 0.
  void bucket_failed(const std::string& message);
  void stop();

  // Requires that the partition is tiered.
  Figures figures_of(const PartitionHost& host) const;
  void count(TierMetrics& metrics) const;

 private:
  // It lasts for one term in which this broker leads. All times are monotonic.
  struct Lead {
    Term term;
    std::string folder;
    UploadBacklog backlog = {};
    ObjectExpiry expiry = {};
    std::int64_t upload_from_us = 0;
    std::int64_t ask_retention_from_us = 0;
    std::int64_t listing_from_us = 0;
    Offset swept_below{0};
    // None until the folder has been listed. A partition that has never had an object begins with an empty one.
    std::optional<Inventory> inventory = {};
    std::int64_t inventory_us = 0;
  };

  void tend();
  Lead* lead_of(PartitionHost& host);
  void expire(PartitionHost& host, Lead& lead);
  void doubt_endpoint();
  void report_objects(PartitionHost& host, Lead& lead, std::vector<Finding>& left_out);
  void begin_errands();
  bool is_upload_due(const PartitionHost& host, Lead& lead);
  void begin_upload(PartitionHost& host, const Lead& lead);
  void begin_listing(PartitionHost& host, const Lead& lead);
  bool is_inventory_due(const PartitionHost& host, const Lead& lead);
  void take_inventory(LogId log_id, Term term, Offset start, Inventory inventory);
  Lead* lead_in(LogId log_id, Term term);

  ShardContext& shard_;
  // The tiered replicas of the shard. Only those that it leads have a value.
  std::map<LogId, std::optional<Lead>> tiered_;
  // Each has a small bound. The partitions take turns.
  std::map<LogId, std::unique_ptr<Upload>> uploads_;
  std::map<LogId, std::unique_ptr<Errand>> listings_;
  LogId last_upload_;
  LogId last_listing_;
  // Most brokers may reach the bucket at another endpoint. Shard 0 tells the others.
  bool is_endpoint_doubted_ = true;
  // These two exist on shard 0, between follow_metadata() and stop().
  std::optional<BucketWatch> watch_;
  std::optional<Tombstones> tombstones_;
  Timer timer_;
};

}  // namespace kontiki::broker
