#include "broker/shard/metrics.h"

#include <algorithm>

namespace kontiki::broker {

LostRecords::Count& LostRecords::of(Series series) {
  if (counts.size() >= kSeriesMax && !counts.contains(series)) series.group = series.topic = "(other)";
  return counts[series];
}

void ShareMetrics::add(const ShareMetrics& other) {
  for (std::size_t type = 0; type < acknowledged.size(); ++type)
    acknowledged[type] += other.acknowledged[type];
  delivered += other.delivered;
  delivered_again += other.delivered_again;
  tries_succeeded += other.tries_succeeded;
  tries_failed += other.tries_failed;
  locks_expired += other.locks_expired;
  cancelled += other.cancelled;
  run_early += other.run_early;
  without_room += other.without_room;
  expired += other.expired;
  repeats += other.repeats;
  repeated_adds += other.repeated_adds;
  unique_ids += other.unique_ids;
  add_tokens += other.add_tokens;
  dead_letters += other.dead_letters;
  for (const auto& [series, count] : other.lost.counts) lost.of(series).records += count.records;
  delayed += other.delayed;
  moves_failed += other.moves_failed;
  locked += other.locked;
  backing_off += other.backing_off;
  dead_letters_pending += other.dead_letters_pending;
  results += other.results;
  results_pending += other.results_pending;
  result_index_bytes += other.result_index_bytes;
  waiting += other.waiting;
  lateness.add(other.lateness);
}

void ScheduleMetrics::add(const ScheduleMetrics& other) {
  running += other.running;
  skips += other.skips;
  jobs += other.jobs;
  outages += other.outages;
  failures += other.failures;
  lateness.add(other.lateness);
}

void TierMetrics::add(const TierMetrics& other) {
  is_shown |= other.is_shown;
  lag_ms = std::max(lag_ms, other.lag_ms);
  local_bytes += other.local_bytes;
  bucket_bytes += other.bucket_bytes;
  lag_messages += other.lag_messages;
  cache_bytes += other.cache_bytes;
  uploaded_bytes += other.uploaded_bytes;
  downloaded_bytes += other.downloaded_bytes;
  deleted_objects += other.deleted_objects;
  failures += other.failures;
}

void RunTimes::record(std::int64_t ms, std::uint64_t tries) {
  buckets.at(static_cast<std::size_t>(std::ranges::lower_bound(kBoundsMs, ms) - kBoundsMs.begin())) += tries;
  sum_ms += static_cast<std::uint64_t>(ms) * tries;
}

void RunTimes::add(const RunTimes& other) {
  for (std::size_t i = 0; i < buckets.size(); ++i) buckets[i] += other.buckets[i];
  sum_ms += other.sum_ms;
}

void TopicMetrics::add(const TopicMetrics& other) {
  produced_messages += other.produced_messages;
  produced_bytes += other.produced_bytes;
  refused_messages += other.refused_messages;
  fetched_bytes += other.fetched_bytes;
  size_bytes += other.size_bytes;
}

void GroupLag::add(std::int64_t more_messages, std::int64_t other_age_ms) {
  messages = std::max<std::int64_t>(messages, 0) + more_messages;
  age_ms = std::max(age_ms, other_age_ms);
}

void Metrics::add(const Metrics& other) {
  for (const auto& [key, api] : other.apis) {
    apis[key].requests += api.requests;
    apis[key].latency.add(api.latency);
  }
  for (const auto& [error, count] : other.errors) errors[error] += count;
  for (std::size_t kind = 0; kind < throttled_us.size(); ++kind)
    throttled_us[kind] += other.throttled_us[kind];
  using Counter = std::uint64_t Metrics::*;
  for (const Counter counter : {&Metrics::connections,
                                &Metrics::connections_throttled,
                                &Metrics::connections_accepted,
                                &Metrics::connections_refused,
                                &Metrics::connections_broken,
                                &Metrics::bytes_in,
                                &Metrics::bytes_out,
                                &Metrics::produce_bytes,
                                &Metrics::produce_batches,
                                &Metrics::produce_messages,
                                &Metrics::fetch_bytes,
                                &Metrics::follower_fetch_bytes,
                                &Metrics::request_bytes_in_service,
                                &Metrics::answer_bytes_unsent,
                                &Metrics::fetch_waiters,
                                &Metrics::fetch_sessions,
                                &Metrics::groups,
                                &Metrics::replicas_in_doubt,
                                &Metrics::consumer_groups,
                                &Metrics::partitions_led,
                                &Metrics::partitions_offline,
                                &Metrics::under_replicated,
                                &Metrics::wal_bytes,
                                &Metrics::wal_files,
                                &Metrics::kept_files,
                                &Metrics::kept_bytes,
                                &Metrics::wal_flushes,
                                &Metrics::wal_flushed_bytes,
                                &Metrics::open_files,
                                &Metrics::tail_bytes,
                                &Metrics::repairs_pending,
                                &Metrics::repairs,
                                &Metrics::repair_fetched_bytes,
                                &Metrics::scrubbed_bytes,
                                &Metrics::state_bytes,
                                &Metrics::state_budget_bytes,
                                &Metrics::job_memory_bytes,
                                &Metrics::job_memory_budget_bytes,
                                &Metrics::read_cache_bytes})
    this->*counter += other.*counter;
  if (other.scrub_completed_ms && (!scrub_completed_ms || other.scrub_completed_ms < scrub_completed_ms))
    scrub_completed_ms = other.scrub_completed_ms;
  share.add(other.share);
  schedules.add(other.schedules);
  tier.add(other.tier);
  schemas += other.schemas;
  schema_bytes += other.schema_bytes;
  flush_times.add(other.flush_times);
  commit_times.add(other.commit_times);
}

}  // namespace kontiki::broker
