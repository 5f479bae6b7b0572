#include "http/metrics_text.h"

#include "base/histogram.h"
#include "base/printable.h"
#include "broker/shard/metric_names.h"
#include "http/metrics_page.h"
#include "http/tier_metrics.h"

#include <algorithm>
#include <limits>
#include <utility>
#include <vector>

namespace kontiki::http {
namespace {

// Under the names that Prometheus's own client libraries use.
void show_process(Page& page, const ProcessFacts& process) {
  page.counter("process_cpu_seconds_total", "CPU time that the process has used.", process.cpu_seconds);
  page.gauge("process_resident_memory_bytes", "Memory of the process that is in RAM.",
             process.resident_bytes);
  page.gauge("process_virtual_memory_bytes", "Address space of the process.", process.virtual_bytes);
  page.gauge("process_open_fds", "Open file descriptors.", process.open_files);
  page.gauge("process_max_fds", "The limit on open file descriptors.", process.open_files_max);
  page.gauge("process_start_time_seconds", "Unix time at which the process started.",
             seconds(process.started_ms * 1000));
}

void show_topics(Page& page, const broker::Usage& usage) {
  using broker::TopicMetrics;
  const auto show = [&](const char* name, const char* help, MetricType type,
                        std::uint64_t TopicMetrics::* field) {
    if (!usage.topics.empty()) page.family(name, help, type);
    for (const auto& [topic, counted] : usage.topics)
      page.series({{"topic", topic}}, static_cast<double>(counted.*field));
  };
  show("kontiki_topic_produced_messages_total", "Messages that this broker has acknowledged.",
       MetricType::Counter, &TopicMetrics::produced_messages);
  show("kontiki_topic_produced_bytes_total", "Bytes of the batches that this broker has acknowledged.",
       MetricType::Counter, &TopicMetrics::produced_bytes);
  show("kontiki_topic_refused_messages_total", "Messages that this broker has refused.", MetricType::Counter,
       &TopicMetrics::refused_messages);
  show("kontiki_topic_fetched_bytes_total", "Bytes of the batches that this broker has sent to consumers.",
       MetricType::Counter, &TopicMetrics::fetched_bytes);
  show("kontiki_topic_size_bytes", "Bytes of the logs of this broker's replicas.", MetricType::Gauge,
       &TopicMetrics::size_bytes);
}

void show_run_times(Page& page, const broker::Usage& usage) {
  if (usage.queues.empty()) return;
  MetricFamily& family =
      page.family("kontiki_queue_run_seconds", "Time from the delivery of a job to the end of that try.",
                  MetricType::Histogram);
  for (const auto& [queue, counted] : usage.queues) {
    ClientMetric::Histogram shown;
    const auto& bounds_ms = broker::RunTimes::kBoundsMs;
    for (std::size_t i = 0; i <= bounds_ms.size(); ++i) {
      shown.sample_count += counted.run_times.buckets.at(i);
      shown.bucket.push_back({shown.sample_count, i < bounds_ms.size()
                                                      ? seconds(bounds_ms.at(i) * 1000)
                                                      : std::numeric_limits<double>::infinity()});
    }
    shown.sample_sum = static_cast<double>(counted.run_times.sum_ms) / 1000;
    if (counted.partitions == 0 && shown.sample_count == 0) continue;
    ClientMetric& metric = family.metric.emplace_back();
    metric.label.push_back({"queue", queue});
    metric.histogram = std::move(shown);
  }
}

void show_queues(Page& page, const broker::Usage& usage) {
  using broker::QueueMetrics;
  const auto show = [&](const char* name, const char* help, auto QueueMetrics::* field, double per_unit = 1) {
    if (!usage.queues.empty()) page.family(name, help, MetricType::Gauge);
    for (const auto& [queue, counted] : usage.queues)
      page.series({{"queue", queue}}, static_cast<double>(counted.*field) / per_unit);
  };
  show("kontiki_queue_ready_jobs", "Jobs that wait for a worker, in the partitions that this broker leads.",
       &QueueMetrics::ready);
  show("kontiki_queue_locked_jobs", "Jobs that workers hold, in the partitions that this broker leads.",
       &QueueMetrics::locked);
  show(
      "kontiki_queue_waiting_jobs",
      "Jobs that are delayed, between two tries, behind their key or in a step's wait, in the partitions that this broker leads.",
      &QueueMetrics::waiting);
  show("kontiki_queue_retrying_jobs",
       "Waiting jobs that are between two tries, in the partitions that this broker leads.",
       &QueueMetrics::retrying);
  if (!usage.queues.empty())
    page.family("kontiki_queue_step_waiting_jobs",
                "Waiting jobs that wait in a step, by reason, in the partitions that this broker leads.",
                MetricType::Gauge);
  for (const auto& [queue, counted] : usage.queues) {
    page.series({{"queue", queue}, {"why", "sleep"}}, static_cast<double>(counted.sleeping));
    page.series({{"queue", queue}, {"why", "signal"}}, static_cast<double>(counted.awaiting_signal));
    page.series({{"queue", queue}, {"why", "children"}}, static_cast<double>(counted.awaiting_children));
  }
  show("kontiki_queue_dead_jobs",
       "Dead letters that nobody has handled, in the partitions that this broker leads.",
       &QueueMetrics::dead);
  show("kontiki_queue_oldest_ready_seconds",
       "Age of the oldest ready job in the partitions that this broker leads, or 0.",
       &QueueMetrics::oldest_ready_ms, 1000);
  if (!usage.queues.empty())
    page.family("kontiki_queue_tries_total",
                "Tries of jobs that have ended while this broker led, by result.", MetricType::Counter);
  for (const auto& [queue, counted] : usage.queues) {
    page.series({{"queue", queue}, {"result", "succeeded"}}, static_cast<double>(counted.succeeded));
    page.series({{"queue", queue}, {"result", "failed"}}, static_cast<double>(counted.failed));
  }
  show_run_times(page, usage);
  show("kontiki_queue_paused", "1 if the queue hands out no jobs, else 0.", &QueueMetrics::is_paused);
  show("kontiki_queue_limited",
       "1 if the rate or the concurrency of the queue holds ready jobs back, else 0.",
       &QueueMetrics::is_limited);
}

void show_consumers(Page& page, const broker::Usage& usage) {
  const auto show = [&](const char* name, const char* help, std::int64_t broker::GroupLag::* field,
                        double per_unit) {
    if (!usage.lags.empty()) page.family(name, help, MetricType::Gauge);
    // Prometheus drops the whole page if one label is not UTF-8.
    for (const broker::GroupLag& lag : usage.lags)
      if (lag.*field >= 0)
        page.series({{"group", printable(lag.group)}, {"topic", lag.topic}},
                    static_cast<double>(lag.*field) / per_unit);
  };
  show("kontiki_consumer_lag_messages",
       "Messages that a consumer group or share group of this coordinator has not finished.",
       &broker::GroupLag::messages, 1);
  show("kontiki_consumer_lag_seconds", "Age of the oldest message that the group has to read next.",
       &broker::GroupLag::age_ms, 1000);
  page.gauge("kontiki_consumer_lag_unknown_partitions",
             "Partitions in which a group's lag could not be found in time.", usage.unknown_lags);
  page.gauge("kontiki_oldest_open_transaction_seconds",
             "Age of the oldest open transaction that this broker coordinates, or 0.",
             seconds(usage.oldest_transaction_ms * 1000));
}

void show_providers(Page& page, const std::vector<ProcessFacts::Provider>& providers) {
  if (providers.empty()) return;
  page.family("kontiki_oauth_keys",
              "Keys of the identity provider that this broker has. With 0, no token logs in.",
              MetricType::Gauge);
  for (const auto& one : providers) page.series({{"issuer", one.issuer}}, static_cast<double>(one.keys));
  page.family("kontiki_oauth_keys_failures",
              "Fetches of the identity provider's keys that have failed in a row.", MetricType::Gauge);
  for (const auto& one : providers) page.series({{"issuer", one.issuer}}, static_cast<double>(one.failures));
}

void show_backups(Page& page, const ProcessFacts::Backups& backups) {
  page.gauge("kontiki_backup_interval_seconds", "The value of --backup-every.",
             static_cast<double>(backups.every_ms) / 1000);
  if (backups.age_ms)
    page.gauge(
        "kontiki_backup_age_seconds",
        "Time since the newest whole backup began. Only the leader of the metadata shows it, once there is one.",
        static_cast<double>(*backups.age_ms) / 1000);
}

void show_vitals(Page& page, const Vitals& vitals) {
  page.gauge("kontiki_ready", "1 if this broker can serve clients, else 0; /ready says what is missing.",
             vitals.ready ? 1.0 : 0.0);
  page.gauge("kontiki_uptime_seconds", "Time since this broker started.", seconds(vitals.uptime_us));
  if (!vitals.process) return;
  show_process(page, *vitals.process);
  page.gauge("kontiki_process_resident_memory_bytes", "Memory of the process that is in RAM.",
             vitals.process->resident_bytes);
  page.gauge("kontiki_process_open_fds", "File descriptors of the process, sockets included.",
             vitals.process->open_files);
  page.counter("kontiki_process_cpu_seconds_total", "CPU time that the process has used.",
               vitals.process->cpu_seconds);
  page.gauge("kontiki_disk_total_bytes", "Size of the file system that has the data.",
             vitals.process->disk_total_bytes);
  page.gauge("kontiki_disk_free_bytes", "Free space on the file system that has the data.",
             vitals.process->disk_free_bytes);
  if (vitals.process->certificate_days)
    page.gauge("kontiki_certificate_days",
               "Until the first of this broker's certificates, their chains and their authorities expires.",
               static_cast<double>(*vitals.process->certificate_days));
  show_providers(page, vitals.process->providers);
  if (const auto& backups = vitals.process->backups) show_backups(page, *backups);
  auto& build = page.family("kontiki_build_info", "Always 1. The label has the version of this broker.",
                            MetricType::Gauge);
  ClientMetric metric;
  metric.label = {{"version", vitals.process->version}};
  metric.gauge.value = 1;
  build.metric.push_back(std::move(metric));
}

void show_disk(Page& page, const broker::Metrics& metrics) {
  page.gauge("kontiki_disk_full",
             "1 if this broker refuses messages because its disk is nearly full, else 0.",
             metrics.is_disk_full ? 1.0 : 0.0);
  page.gauge("kontiki_disk_floor_bytes", "Free space below which this broker refuses messages.",
             metrics.disk_floor_bytes);
}

void show_clock(Page& page, const broker::Metrics& metrics) {
  page.gauge(
      "kontiki_clock_offset_seconds",
      "How far this machine's clock is ahead of the majority's time; 0 while they agree within a second.",
      static_cast<double>(metrics.clock_offset_ms) / 1000);
}

void show_health(Page& page, const std::vector<broker::FindingCount>& findings) {
  Severity worst = Severity::kWarning;
  for (const broker::FindingCount& one : findings) worst = std::min(worst, one.severity);
  page.gauge("kontiki_health",
             "The result of `kontiki cluster health`: 0 healthy, 1 degraded, 2 unavailable.",
             static_cast<double>(std::to_underlying(Severity::kWarning) - std::to_underlying(worst)));
  page.family("kontiki_findings", "Findings of `kontiki cluster health`, by the broker that has the fault.",
              MetricType::Gauge);
  for (const broker::FindingCount& one : findings)
    page.series({{"kind", one.kind},
                 {"severity", std::string(name_of(one.severity))},
                 {"broker", one.broker == kNoNode ? "" : std::to_string(one.broker.value)}},
                static_cast<double>(one.count));
}

void show_level(Page& page, const broker::Metrics& metrics) {
  page.gauge("kontiki_feature_level", "The feature level of the cluster.", metrics.feature_level);
  page.gauge("kontiki_feature_level_offered", "The highest feature level that this broker offers.",
             metrics.feature_level_offered);
  page.family("kontiki_feature_level_held_back",
              "1 for each broker that keeps the cluster from the next feature level.", MetricType::Gauge);
  for (const NodeId holder : metrics.level_holders)
    page.series({{"broker", std::to_string(holder.value)}}, 1);
}

void show_healing(Page& page, const broker::HealingMetrics& healing) {
  page.gauge("kontiki_nodes_gone", "Registered brokers that are dead, and hold no replica and no vote.",
             healing.gone_brokers);
  page.gauge(
      "kontiki_healing_pending_replicas",
      "Replicas on brokers that have been silent for heal.after.ms. Only the metadata's leader counts them.",
      healing.pending_replicas);
  page.gauge("kontiki_healing_stuck_partitions",
             "Partitions that healing cannot bring back to full strength now.", healing.stuck_partitions);
  page.gauge("kontiki_automatic_moves", "Running moves of healing and balancing.", healing.running_moves);
  page.family("kontiki_automatic_decisions_total",
              "Moves that this broker has started or withdrawn as the metadata's leader.",
              MetricType::Counter);
  page.series({{"decision", "heal"}}, static_cast<double>(healing.healing_moves));
  page.series({{"decision", "balance"}}, static_cast<double>(healing.balancing_moves));
  page.series({{"decision", "withdraw"}}, static_cast<double>(healing.withdrawn));
}

void show_cluster(Page& page, const broker::Metrics& metrics) {
  page.gauge("kontiki_nodes", "Brokers that are registered in the cluster.", metrics.nodes_known);
  page.gauge("kontiki_nodes_alive", "Brokers that answer this one, itself included.", metrics.nodes_alive);
  show_healing(page, metrics.healing);
  page.gauge("kontiki_topics", "Topics of the cluster.", metrics.topics);
  page.gauge("kontiki_partitions", "Partitions of the cluster.", metrics.partitions);
  page.gauge("kontiki_groups", "Raft groups that this broker is a member of.", metrics.groups);
  page.gauge("kontiki_groups_in_doubt",
             "Raft groups whose data on this broker was damaged or lost, and is not repaired yet.",
             metrics.replicas_in_doubt);
  page.gauge("kontiki_consumer_groups", "Consumer groups that this broker coordinates.",
             metrics.consumer_groups);
  page.gauge("kontiki_partitions_led", "Partitions that this broker leads.", metrics.partitions_led);
  page.gauge("kontiki_partitions_offline",
             "Partitions with a replica on this broker that are unavailable, because they have no "
             "known leader.",
             metrics.partitions_offline);
  page.gauge("kontiki_partitions_under_replicated",
             "Partitions that this broker leads and that have a replica out of sync.",
             metrics.under_replicated);
}

void show_shares(Page& page, const broker::ShareMetrics& share) {
  auto& acknowledged =
      page.family("kontiki_share_acknowledgements_total",
                  "Records that members of share groups have acknowledged, by the type of acknowledgement.",
                  MetricType::Counter);
  static constexpr const char* kTypes[] = {"gap", "accept", "release", "reject", "renew"};
  for (std::size_t type = 0; type < share.acknowledged.size(); ++type) {
    ClientMetric metric;
    metric.label = {{"type", kTypes[type]}};
    metric.counter.value = static_cast<double>(share.acknowledged[type]);
    acknowledged.metric.push_back(std::move(metric));
  }
  page.counter("kontiki_share_delivered_total", "Records given to a share group for the first time.",
               share.delivered);
  page.counter("kontiki_share_delivered_again_total", "Records delivered to a share group again.",
               share.delivered_again);
  page.counter("kontiki_share_locks_expired_total",
               "Records of share groups whose lock ended before an acknowledgement.", share.locks_expired);
  page.counter("kontiki_share_without_room_total",
               "Requests of share groups that got fewer records, because the partition tracks too many "
               "unfinished ranges.",
               share.without_room);
  page.gauge("kontiki_share_locked_records", "Records that members of share groups hold.", share.locked);
  page.gauge("kontiki_share_backing_off_records", "Records that wait for their next delivery.",
             share.backing_off);
  page.counter("kontiki_share_expired_records_total", "Records that a share group skipped for their ttl.",
               share.expired);
  page.counter("kontiki_queue_repeats_total", "Jobs that were not stored, because their id had come before.",
               share.repeats);
  page.counter("kontiki_queue_repeated_adds_total",
               "Jobs that were not stored again, because their token was known.", share.repeated_adds);
  page.gauge("kontiki_queue_unique_ids", "Ids that are taken in the queues that this broker leads.",
             share.unique_ids);
  page.gauge("kontiki_queue_add_tokens", "Tokens of adds in the queues that this broker leads.",
             share.add_tokens);
  if (!share.lost.counts.empty())
    page.family("kontiki_share_lost_records_total",
                "Records that a share group has neither accepted nor kept as dead letters.",
                MetricType::Counter);
  for (const auto& [series, count] : share.lost.counts)
    page.series({{"group", printable(series.group)}, {"topic", series.topic}, {"cause", series.cause}},
                static_cast<double>(count.records));
  page.counter("kontiki_jobs_cancelled_total", "Jobs of queues that an operator has cancelled.",
               share.cancelled);
  page.counter("kontiki_jobs_run_early_total", "Waiting jobs that an operator has made due at once.",
               share.run_early);
  page.counter("kontiki_dead_letters_total", "Dead letters that were written.", share.dead_letters);
  page.gauge("kontiki_dead_letters_pending", "Dead letters that are not written yet.",
             share.dead_letters_pending);
  page.counter("kontiki_results_total", "Results of jobs that were written.", share.results);
  page.gauge("kontiki_results_pending", "Results that are not in their topic yet.", share.results_pending);
  page.gauge("kontiki_result_index_bytes", "Memory of the indexes of kept results.",
             share.result_index_bytes);
  page.counter("kontiki_delayed_records_total", "Records copied to their delivery.topic.", share.delayed);
  page.gauge("kontiki_delayed_records_waiting", "Records not yet copied to their delivery.topic.",
             share.waiting);
  page.times("kontiki_delayed_lateness_seconds", "Time from a record's due time to the commit of its copy.",
             share.lateness);
  page.counter("kontiki_move_failures_total",
               "Failed attempts to write dead letters or due records; each is repeated.", share.moves_failed);
}

void show_schedules(Page& page, const broker::ScheduleMetrics& schedules) {
  page.gauge("kontiki_schedules_running",
             "Schedules that are not paused, in the partitions that this broker leads.", schedules.running);
  page.counter("kontiki_schedule_jobs_total", "Jobs that schedules have made.", schedules.jobs);
  page.counter("kontiki_schedule_skips_total",
               "Times that a schedule made no job, because its last job was unfinished.", schedules.skips);
  page.counter("kontiki_schedule_outages_total",
               "Jobs of schedules before which planned times were left out.", schedules.outages);
  page.counter("kontiki_schedule_failures_total",
               "Failed attempts to make the job of a schedule; each is repeated.", schedules.failures);
  page.times("kontiki_schedule_lateness_seconds", "Time from a planned time to the commit of its job.",
             schedules.lateness);
}

void show_requests(Page& page, const broker::Metrics& metrics) {
  auto& requests =
      page.family("kontiki_requests_total", "Kafka requests received, by API.", MetricType::Counter);
  for (const auto& [key, api] : metrics.apis) {
    ClientMetric metric;
    metric.label = {{"api", broker::api_name(key)}};
    metric.counter.value = static_cast<double>(api.requests);
    requests.metric.push_back(std::move(metric));
  }
  auto& latency =
      page.family("kontiki_request_duration_seconds",
                  "Time from reading a request to sending its answer, by API. It includes the time for "
                  "which a Fetch waits for data.",
                  MetricType::Histogram);
  for (const auto& [key, api] : metrics.apis) {
    ClientMetric metric;
    metric.label = {{"api", broker::api_name(key)}};
    metric.histogram = histogram(api.latency);
    latency.metric.push_back(std::move(metric));
  }
  show_shares(page, metrics.share);
  show_schedules(page, metrics.schedules);
  page.gauge("kontiki_schemas", "Schemas in the cluster's registry.", metrics.schemas);
  page.gauge("kontiki_schema_bytes", "Size of the schema registry, which holds 32 MiB at most.",
             metrics.schema_bytes);
  auto& errors = page.family("kontiki_request_errors_total",
                             "Errors in answers, by Kafka's name of the error.", MetricType::Counter);
  for (const auto& [code, count] : metrics.errors) {
    ClientMetric metric;
    metric.label = {{"error", broker::error_name(code)}};
    metric.counter.value = static_cast<double>(count);
    errors.metric.push_back(std::move(metric));
  }
}

void show_traffic(Page& page, const broker::Metrics& metrics) {
  page.gauge("kontiki_connections", "Kafka connections that are open.", metrics.connections);
  page.counter("kontiki_connections_accepted_total", "Kafka connections accepted.",
               metrics.connections_accepted);
  page.counter("kontiki_connections_refused_total",
               "Kafka connections that were closed because the limit of connections was reached.",
               metrics.connections_refused);
  page.counter("kontiki_connections_broken_total",
               "Kafka connections that were closed because they sent an invalid request. The log has the "
               "reasons.",
               metrics.connections_broken);
  page.gauge("kontiki_connections_throttled", "Connections that a quota has slowed in the last five seconds.",
             metrics.connections_throttled);
  page.family("kontiki_throttled_seconds_total",
              "Time for which connections have waited for a quota, or were told to pause.",
              MetricType::Counter);
  for (std::size_t kind = 0; kind < metrics.throttled_us.size(); ++kind)
    page.series({{"quota", broker::quota_name(kind)}},
                seconds(static_cast<std::int64_t>(metrics.throttled_us[kind])));
  page.counter("kontiki_received_bytes_total", "Bytes of Kafka requests received.", metrics.bytes_in);
  page.counter("kontiki_sent_bytes_total", "Bytes of Kafka answers sent.", metrics.bytes_out);
  page.counter("kontiki_produced_bytes_total", "Bytes of record batches appended to led partitions.",
               metrics.produce_bytes);
  page.counter("kontiki_produced_batches_total", "Record batches appended to led partitions.",
               metrics.produce_batches);
  page.counter("kontiki_fetched_bytes_total", "Bytes of record batches sent to consumers.",
               metrics.fetch_bytes);
  page.counter("kontiki_follower_fetched_bytes_total",
               "Bytes of record batches that this broker has sent as a follower to consumers in its rack.",
               metrics.follower_fetch_bytes);
  page.gauge("kontiki_requests_in_service_bytes", "Memory that is reserved for the requests in service.",
             metrics.request_bytes_in_service);
  page.gauge("kontiki_answers_unsent_bytes", "Bytes of large answers that clients have not taken yet.",
             metrics.answer_bytes_unsent);
  page.gauge("kontiki_fetch_waiters", "Fetch requests that wait for data.", metrics.fetch_waiters);
  page.gauge("kontiki_fetch_sessions", "Incremental fetch sessions remembered.", metrics.fetch_sessions);
}

void show_storage(Page& page, const broker::Metrics& metrics) {
  page.times("kontiki_commit_duration_seconds",
             "Time from proposing an entry on this broker until it is committed and applied.",
             metrics.commit_times);
  page.times("kontiki_wal_flush_duration_seconds", "Duration of the write-ahead log's flushes (fsync).",
             metrics.flush_times);
  page.counter("kontiki_wal_flushes_total", "Flushes of the write-ahead log.", metrics.wal_flushes);
  page.counter("kontiki_wal_flushed_bytes_total", "Bytes made durable by the write-ahead log.",
               metrics.wal_flushed_bytes);
  page.gauge("kontiki_wal_backlog_bytes", "Bytes of the write-ahead log that are not in segments yet.",
             metrics.wal_bytes);
  page.gauge("kontiki_wal_files", "Files of the write-ahead log.", metrics.wal_files);
  page.gauge("kontiki_kept_files",
             "Files of the write-ahead log that are kept because segments point to large entries in "
             "them.",
             metrics.kept_files);
  page.gauge("kontiki_kept_bytes",
             "Bytes of large entries in kept files of the write-ahead log, including deleted entries.",
             metrics.kept_bytes);
  page.gauge("kontiki_repairs_pending",
             "Damaged segments, other files and replicas that wait for their repair.",
             metrics.repairs_pending);
  page.counter("kontiki_repairs_total", "Damaged segments and indexes that were written anew.",
               metrics.repairs);
  page.counter("kontiki_repair_fetched_bytes_total", "Bytes of entries that were fetched to repair segments.",
               metrics.repair_fetched_bytes);
  page.counter("kontiki_scrub_bytes_total",
               "Bytes that the scrub has verified. A file counts at least 16 KiB.", metrics.scrubbed_bytes);
  page.gauge("kontiki_scrub_completed_timestamp_seconds",
             "When the last complete scrub of this broker ended, since 1970. 0 means that none has.",
             seconds(metrics.scrub_completed_ms.value_or(0) * 1000));
  page.gauge("kontiki_storage_open_files", "Files that the storage has open.", metrics.open_files);
  page.gauge("kontiki_tail_cache_bytes", "Bytes of recent entries held in memory.", metrics.tail_bytes);
  page.gauge("kontiki_read_cache_bytes",
             "Bytes of older batches held in memory for consumers that are behind.",
             metrics.read_cache_bytes);
  page.gauge("kontiki_state_bytes", "Estimated memory of the state of partitions, such as unique ids.",
             metrics.state_bytes);
  page.gauge("kontiki_state_budget_bytes", "The setting state.memory.bytes.", metrics.state_budget_bytes);
  page.gauge("kontiki_job_memory_bytes", "Memory for the tries, errors and traces of jobs, as an estimate.",
             metrics.job_memory_bytes);
  page.gauge("kontiki_job_memory_budget_bytes", "Above this memory, the broker forgets old traces and tries.",
             metrics.job_memory_budget_bytes);
}

}  // namespace

std::string metrics_text(const broker::Metrics& metrics, const Vitals& vitals) {
  Page page;
  show_vitals(page, vitals);
  show_health(page, metrics.findings);
  show_disk(page, metrics);
  show_clock(page, metrics);
  show_cluster(page, metrics);
  show_level(page, metrics);
  show_requests(page, metrics);
  show_traffic(page, metrics);
  show_storage(page, metrics);
  show_tier(page, metrics.tier);
  show_topics(page, metrics.usage);
  show_queues(page, metrics.usage);
  show_subscriptions(page, metrics.usage);
  show_consumers(page, metrics.usage);
  show_mirrors(page, metrics.mirrors);
  return page.text();
}

}  // namespace kontiki::http
