// The series of tiered topics on /metrics.
#pragma once

#include "broker/shard/metrics.h"
#include "http/metrics_page.h"

namespace kontiki::http {

inline void show_tier(Page& page, const broker::TierMetrics& tier) {
  if (!tier.is_shown) return;
  page.gauge("kontiki_tier_local_bytes",
             "Bytes on this disk of the tiered partitions that this broker leads.", tier.local_bytes);
  page.gauge("kontiki_tier_bucket_bytes", "Bytes in the bucket of the partitions that this broker leads.",
             tier.bucket_bytes);
  page.gauge("kontiki_tier_upload_lag_messages",
             "Messages of the tiered partitions that this broker leads that no object has yet.",
             tier.lag_messages);
  page.gauge("kontiki_tier_upload_lag_seconds",
             "How long the oldest of those messages has waited at this broker.", seconds(tier.lag_ms * 1000));
  page.gauge("kontiki_tier_cache_bytes", "Memory of the downloads from the bucket.", tier.cache_bytes);
  page.counter("kontiki_tier_uploaded_bytes_total", "Bytes that this broker has put into the bucket.",
               tier.uploaded_bytes);
  page.counter("kontiki_tier_downloaded_bytes_total", "Bytes that this broker has read from the bucket.",
               tier.downloaded_bytes);
  page.counter("kontiki_tier_deleted_objects_total", "Objects that this broker has deleted.",
               tier.deleted_objects);
  page.counter("kontiki_tier_failures_total",
               "Requests to the bucket that have failed, and reads that it has kept waiting.", tier.failures);
}

}  // namespace kontiki::http
