// Metrics: the counters of a broker. Plain numbers, one copy per shard, written on that shard only; added up
// by Broker::collect. A value.
#pragma once

#include "base/histogram.h"
#include "kafka/messages/mirror_progress.h"
#include "model/finding.h"
#include "model/ids.h"

#include <array>
#include <compare>
#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <vector>

namespace kontiki::broker {

struct ApiMetrics {
  std::uint64_t requests = 0;
  Histogram latency;  // from the whole request read to its answer handed to the connection
};

// Records that a share group has neither accepted nor kept as dead letters.
struct LostRecords {
  static constexpr std::size_t kSeriesMax = 1000;  // beyond, group and topic are "(other)"
  struct Series {
    std::string group;
    std::string topic;
    std::string cause;
    friend auto operator<=>(const Series&, const Series&) = default;
  };
  struct Count {
    std::uint64_t records = 0;
    std::uint64_t logged = 0;         // of these, how many the log has told of
    std::int64_t quiet_until_us = 0;  // monotonic; for the log
  };
  std::map<Series, Count> counts = {};

  Count& of(Series series);
};

// Of share groups and delayed records, counted in records.
struct ShareMetrics {
  std::array<std::uint64_t, 5> acknowledged{};  // by share::AcknowledgeType
  std::uint64_t delivered = 0;                  // for the first time
  std::uint64_t delivered_again = 0;
  std::uint64_t tries_succeeded = 0;  // of all queues, also of deleted ones
  std::uint64_t tries_failed = 0;
  std::uint64_t locks_expired = 0;
  std::uint64_t without_room = 0;   // requests that got less than there was: limits::kShareRangesMax
  std::uint64_t expired = 0;        // by their ttl
  std::uint64_t repeats = 0;        // that a queue has not stored
  std::uint64_t repeated_adds = 0;  // jobs whose token was known
  std::uint64_t unique_ids = 0;     // that the leaders have now
  std::uint64_t add_tokens = 0;     // likewise
  std::uint64_t dead_letters = 0;
  std::uint64_t results = 0;
  std::uint64_t cancelled = 0;  // by an operator, as are the next
  std::uint64_t run_early = 0;
  LostRecords lost;
  std::uint64_t delayed = 0;       // copied to their delivery.topic
  std::uint64_t moves_failed = 0;  // attempts
  Histogram lateness;              // from the due time of a delayed record to the commit of its copy
  // Now, in the partitions that this broker leads; filled in by collect().
  std::uint64_t locked = 0;
  std::uint64_t backing_off = 0;
  std::uint64_t dead_letters_pending = 0;
  std::uint64_t results_pending = 0;
  std::uint64_t result_index_bytes = 0;
  std::uint64_t waiting = 0;

  void add(const ShareMetrics& other);
};

// Of the schedules whose partitions this broker leads.
struct ScheduleMetrics {
  std::uint64_t running = 0;  // now; they are not paused
  std::uint64_t jobs = 0;
  std::uint64_t skips = 0;
  std::uint64_t outages = 0;   // jobs before which planned times were left out
  std::uint64_t failures = 0;  // attempts
  Histogram lateness;          // from the planned time to the commit of the job

  void add(const ScheduleMetrics& other);
};

struct TierMetrics {
  // The broker has a bucket or a tiered replica.
  bool is_shown = false;
  // These four are of the partitions that this broker leads. The time is the longest one.
  std::uint64_t local_bytes = 0;
  std::uint64_t bucket_bytes = 0;
  std::uint64_t lag_messages = 0;
  std::int64_t lag_ms = 0;
  std::uint64_t cache_bytes = 0;
  // These are counters.
  std::uint64_t uploaded_bytes = 0;
  std::uint64_t downloaded_bytes = 0;
  std::uint64_t deleted_objects = 0;
  std::uint64_t failures = 0;

  void add(const TierMetrics& other);
};

struct TopicMetrics {
  std::uint64_t produced_messages = 0;  // acknowledged
  std::uint64_t produced_bytes = 0;
  std::uint64_t refused_messages = 0;
  std::uint64_t fetched_bytes = 0;
  std::uint64_t size_bytes = 0;  // of this broker's replicas; filled in by report_usage()

  void add(const TopicMetrics& other);
};

// All but the first are those of the metadata's leader.
struct HealingMetrics {
  std::uint64_t gone_brokers = 0;
  std::uint64_t pending_replicas = 0;  // on lost brokers
  std::uint64_t stuck_partitions = 0;
  std::uint64_t running_moves = 0;
  std::uint64_t healing_moves = 0;  // started; this and the next two are counters
  std::uint64_t balancing_moves = 0;
  std::uint64_t withdrawn = 0;
};

// The run times of tries. They have a wider range than a Histogram.
struct RunTimes {
  // The last bucket has no upper bound.
  static constexpr std::array<std::int64_t, 14> kBoundsMs{
      10, 25, 100, 250, 500, 1'000, 2'500, 5'000, 10'000, 30'000, 60'000, 300'000, 900'000, 3'600'000};
  std::array<std::uint64_t, kBoundsMs.size() + 1> buckets{};
  std::uint64_t sum_ms = 0;

  void record(std::int64_t ms, std::uint64_t tries);
  void add(const RunTimes& other);
};

// The jobs of a queue in the partitions that this broker leads.
struct QueueMetrics {
  std::optional<TopicId> id;  // none: this is the sum of the queues without a series
  std::int32_t all_partitions = 0;
  RunTimes run_times;  // since this broker's start
  std::int64_t ready = 0;
  std::int64_t locked = 0;
  std::int64_t waiting = 0;
  std::int64_t retrying = 0;  // a part of `waiting`
  // These parts of `waiting` wait in a step.
  std::int64_t sleeping = 0;
  std::int64_t awaiting_signal = 0;
  std::int64_t awaiting_children = 0;
  std::int64_t dead = 0;
  std::int64_t oldest_ready_ms = 0;
  std::int64_t written = 0;    // the sum of the end offsets
  std::int64_t succeeded = 0;  // tries while this broker led, since its start
  std::int64_t failed = 0;
  std::int32_t partitions = 0;
  bool is_paused = false;
  bool is_limited = false;  // its rate or its concurrency holds ready jobs back
};

// The lag of a consumer group in a topic. -1: no leader has answered.
struct GroupLag {
  std::string group;
  std::string topic;
  std::int64_t messages = -1;  // the sum over the partitions
  std::int64_t age_ms = -1;    // the largest

  void add(std::int64_t more_messages, std::int64_t other_age_ms);
};

// The result of report_usage().
struct Usage {
  std::map<std::string, TopicMetrics> topics;         // bounded by metrics.topics.max, and one for the rest
  std::map<std::string, QueueMetrics> queues;         // likewise
  std::map<std::string, QueueMetrics> subscriptions;  // bounded by metrics.groups.max, likewise
  std::vector<GroupLag> lags;                         // bounded by metrics.groups.max, likewise
  std::uint64_t unknown_lags = 0;                     // committed offsets whose lag is missing from `lags`
  std::int64_t oldest_transaction_ms = 0;
};

// The findings of one kind at one broker.
struct FindingCount {
  std::string kind;
  Severity severity = Severity::kNote;
  NodeId broker = kNoNode;
  std::uint64_t count = 0;
};

using MirrorsProgress = std::vector<kafka::MirrorProgressResponse::Mirror>;

struct Metrics {
  // Counted by the Kafka side.
  std::map<std::int16_t, ApiMetrics> apis;       // by API key; bounded by the number of APIs
  std::map<std::int16_t, std::uint64_t> errors;  // answered error codes other than 0
  std::uint64_t connections = 0;                 // open now
  std::uint64_t connections_accepted = 0;
  std::uint64_t connections_refused = 0;  // above the limit
  std::uint64_t connections_broken = 0;   // closed by us for what they sent
  std::uint64_t bytes_in = 0;             // requests, with their frames
  std::uint64_t bytes_out = 0;
  std::uint64_t produce_bytes = 0;  // record batches appended
  std::uint64_t produce_batches = 0;
  std::uint64_t produce_messages = 0;           // acknowledged
  std::uint64_t fetch_bytes = 0;                // record batches sent
  std::uint64_t follower_fetch_bytes = 0;       // of these, by followers
  std::uint64_t request_bytes_in_service = 0;   // now, as they may take in memory
  std::uint64_t answer_bytes_unsent = 0;        // now; of large ones
  std::uint64_t fetch_waiters = 0;              // now
  std::uint64_t fetch_sessions = 0;             // now
  std::uint64_t connections_throttled = 0;      // now
  std::array<std::uint64_t, 3> throttled_us{};  // of all connections, by metadata::QuotaKind
  ShareMetrics share;
  ScheduleMetrics schedules;
  TierMetrics tier;
  std::uint64_t schemas = 0;  // of the cluster; shard 0 fills these two
  std::uint64_t schema_bytes = 0;

  // Of the groups; filled in by collect().
  std::uint64_t groups = 0;              // members of raft logs on this broker
  std::uint64_t replicas_in_doubt = 0;   // of these: damaged or lost here, and not repaired yet
  std::uint64_t partitions_led = 0;      // by this broker
  std::uint64_t consumer_groups = 0;     // coordinated by this broker
  std::uint64_t partitions_offline = 0;  // hosted here, without a known leader
  std::uint64_t under_replicated = 0;    // led by this broker, with a replica out of step
  std::uint64_t wal_bytes = 0;           // backlog
  std::uint64_t wal_files = 0;
  std::uint64_t kept_files = 0;  // of the WAL, emptied, to which segments point
  std::uint64_t kept_bytes = 0;  // that they take
  std::uint64_t wal_flushes = 0;
  std::uint64_t wal_flushed_bytes = 0;
  std::uint64_t open_files = 0;
  std::uint64_t tail_bytes = 0;  // of entries held in memory
  std::uint64_t read_cache_bytes = 0;
  std::uint64_t state_bytes = 0;
  std::uint64_t state_budget_bytes = 0;
  std::uint64_t job_memory_bytes = 0;
  std::uint64_t job_memory_budget_bytes = 0;
  std::uint64_t repairs_pending = 0;
  std::uint64_t repairs = 0;
  std::uint64_t repair_fetched_bytes = 0;
  std::uint64_t scrubbed_bytes = 0;
  std::optional<std::int64_t> scrub_completed_ms;  // the earliest of all shards, by the wall clock; 0: never
  Histogram flush_times;
  Histogram commit_times;

  // Of the whole cluster, as this broker knows it.
  std::uint64_t nodes_known = 0;
  std::uint64_t nodes_alive = 0;
  std::uint64_t topics = 0;
  std::uint64_t partitions = 0;
  std::uint64_t feature_level = 0;
  std::uint64_t feature_level_offered = 0;  // by this broker
  std::vector<NodeId> level_holders;
  std::vector<FindingCount> findings;  // as `kontiki cluster health` has them; only for /metrics
  HealingMetrics healing;
  MirrorsProgress mirrors;  // of this broker's puller; only for /metrics, and bounded by metrics.topics.max

  // Of this broker's disk.
  bool is_disk_full = false;           // it takes no more messages
  std::uint64_t disk_floor_bytes = 0;  // with less that is free it does not
  std::int64_t clock_offset_ms = 0;    // of the machine, against the majority's time

  Usage usage;

  void add(const Metrics& other);  // all but the last three groups
};

}  // namespace kontiki::broker
