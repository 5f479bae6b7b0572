// The alert rules. Each cluster is one job of Prometheus. A script of tests/deploy makes each rule fire.
#include "server/monitoring.h"

#include <yaml-cpp/yaml.h>

namespace kontiki::server {
namespace {

struct AlertRule {
  const char* name;
  const char* severity;
  const char* held_for;
  const char* query;
  const char* summary;
};

constexpr AlertRule kAlertRules[] = {
    {"KontikiUnreachable", "critical", "2m",
     "up == 0 and on (job, instance) last_over_time(kontiki_build_info[7d])",
     "Prometheus cannot reach the broker {{ $labels.instance }}."},
    // A broker that is cut off calls the cluster unavailable, so the best view counts.
    {"KontikiUnavailable", "critical", "1m", "min by (job) (kontiki_health) == 2",
     "Partitions take or serve no messages. `kontiki cluster health` says which, and what to do."},
    // The kinds that are left out have alerts of their own.
    {"KontikiFinding", "warning", "5m",
     "max by (job, kind, broker) (kontiki_findings{severity=~\"degraded|warning\", "
     "kind!~\"broker_down|replica_behind|disk_full|disk_low|certificate_expires\"}) > 0",
     "The cluster has the finding {{ $labels.kind }}{{ with $labels.broker }} at broker {{ . }}{{ end }}. "
     "`kontiki cluster health` says what to do."},
    {"KontikiBrokerDown", "warning", "5m",
     "max by (job, broker) (kontiki_findings{kind=\"broker_down\"}) > 0",
     "Broker {{ $labels.broker }} is down. Stop no other broker. `kontiki cluster health` says what to do."},
    {"KontikiNotReady", "warning", "10m", "kontiki_ready == 0",
     "{{ $labels.instance }} is not ready. Its page /ready says why."},
    {"KontikiPartitionsOffline", "critical", "1m",
     "max by (job) (kontiki_partitions_offline) > 0 unless min by (job) (kontiki_health) < 2",
     "Partitions have no leader. `kontiki cluster health` says why, and what to do."},
    {"KontikiUnderReplicated", "warning", "10m", "sum by (job) (kontiki_partitions_under_replicated) > 0",
     "{{ $value }} partitions have a replica that is down or behind. Do not stop another broker."},
    {"KontikiDataNotRepaired", "warning", "30m", "kontiki_groups_in_doubt > 0",
     "{{ $labels.instance }} has damaged or lost replicas. Their repair needs the other brokers."},
    {"KontikiDiskLow", "warning", "5m",
     "kontiki_disk_free_bytes - kontiki_disk_floor_bytes < 0.1 * kontiki_disk_total_bytes",
     "{{ $labels.instance }} has less than 10% of its disk left for messages."},
    {"KontikiDiskFull", "critical", "1m", "kontiki_disk_full == 1",
     "{{ $labels.instance }} takes no messages. `kontiki cluster health` says how to make room on its disk."},
    {"KontikiCertificateExpires", "warning", "1h", "kontiki_certificate_days < 14",
     "A certificate or CA of {{ $labels.instance }} expires in {{ $value }} days. Replace its file."},
    {"KontikiProviderKeysFail", "warning", "10m", "kontiki_oauth_keys_failures > 0",
     "{{ $labels.instance }} cannot fetch the keys of {{ $labels.issuer }}. Its log says why."},
    {"KontikiConsumerBehind", "warning", "10m",
     "max by (job, group, topic) (kontiki_consumer_lag_seconds{group!~\"kontiki-dlq[.].+\"}) > 900"
     " unless on (job, group) label_replace(kontiki_queue_paused, \"group\", \"$1\", \"queue\", \"(.+)\")",
     "The group {{ $labels.group }} is {{ $value | humanizeDuration }} behind in {{ $labels.topic }}."},
    {"KontikiQueueBehind", "warning", "10m",
     "max by (job, queue) (kontiki_queue_oldest_ready_seconds unless kontiki_queue_paused == 1) > 900",
     "A job of the queue {{ $labels.queue }} has been ready for {{ $value | humanizeDuration }}. Start more workers."},
    {"KontikiQueuePaused", "warning", "1h",
     "sum by (job, queue) (kontiki_queue_ready_jobs and kontiki_queue_paused == 1) > 0",
     "The queue {{ $labels.queue }} is paused with {{ $value }} ready jobs. `kontiki queue resume` ends that."},
    {"KontikiJobsFailing", "warning", "2m",
     "(sum by (job, queue) (increase(kontiki_queue_tries_total{result=\"failed\"}[5m])) >= 3)"
     " / sum by (job, queue) (increase(kontiki_queue_tries_total[5m])) >= 0.25",
     "{{ $value | humanizePercentage }} of the tries in the queue {{ $labels.queue }} fail. "
     "`kontiki queue job count {{ $labels.queue }} --state retrying` shows the errors."},
    // During a long back-off no try fails. The last condition leaves out a queue whose jobs only snooze.
    {"KontikiRetriesWaiting", "warning", "15m",
     "sum by (job, queue) (kontiki_queue_retrying_jobs)"
     " > sum by (job, queue) (increase(kontiki_queue_tries_total{result=\"succeeded\"}[5m]))"
     " and sum by (job, queue) (increase(kontiki_queue_tries_total{result=\"failed\"}[1d])) > 0",
     "{{ $value }} jobs of the queue {{ $labels.queue }} wait for a retry, and few succeed. "
     "`kontiki queue job count {{ $labels.queue }} --state retrying` shows the errors."},
    {"KontikiWorkersStuck", "warning", "1h",
     "sum by (job, queue) (kontiki_queue_locked_jobs) > 0"
     " and sum by (job, queue) (increase(kontiki_queue_tries_total[5m])) == 0",
     "Workers hold jobs of the queue {{ $labels.queue }}, and have finished none for an hour. "
     "`kontiki queue stats {{ $labels.queue }}` names the workers."},
    {"KontikiSchedulesFailing", "warning", "10m", "increase(kontiki_schedule_failures_total[5m]) > 0",
     "{{ $labels.instance }} cannot add the jobs of a schedule. Its log says why."},
    {"KontikiMovesFailing", "warning", "10m", "increase(kontiki_move_failures_total[5m]) > 0",
     "{{ $labels.instance }} cannot write dead letters or delayed messages to their topic. Its log says why."},
    {"KontikiDeadLetters", "warning", "5m", "sum by (job, queue) (kontiki_queue_dead_jobs) > 0",
     "The queue {{ $labels.queue }} has {{ $value }} dead letters. `kontiki dlq` lists, redrives or drops them."},
    // These four are the alerts of queues, for subscriptions. KontikiConsumerBehind covers their backlog.
    {"KontikiDeadEvents", "warning", "5m",
     "sum by (job, subscription) (kontiki_subscription_dead_events) > 0",
     "The subscription {{ $labels.subscription }} has {{ $value }} dead letters. "
     "`kontiki dlq list dlq.{{ $labels.subscription }}` shows the errors."},
    {"KontikiEventsFailing", "warning", "2m",
     "(sum by (job, subscription) (increase(kontiki_subscription_tries_total{result=\"failed\"}[5m])) >= 3)"
     " / sum by (job, subscription) (increase(kontiki_subscription_tries_total[5m])) >= 0.25",
     "{{ $value | humanizePercentage }} of the tries in the subscription {{ $labels.subscription }} fail. "
     "The logs of its workers have the errors."},
    {"KontikiEventRetriesWaiting", "warning", "15m",
     "sum by (job, subscription) (kontiki_subscription_retrying_events)"
     " > sum by (job, subscription) (increase(kontiki_subscription_tries_total{result=\"succeeded\"}[5m]))"
     " and sum by (job, subscription) (increase(kontiki_subscription_tries_total{result=\"failed\"}[1d])) > 0",
     "{{ $value }} events of the subscription {{ $labels.subscription }} wait for a retry, and few succeed. "
     "The logs of its workers have the errors."},
    {"KontikiSubscribersStuck", "warning", "1h",
     "sum by (job, subscription) (kontiki_subscription_locked_events) > 0"
     " and sum by (job, subscription) (increase(kontiki_subscription_tries_total[5m])) == 0",
     "Workers hold events of the subscription {{ $labels.subscription }}, and have finished none for an hour. "
     "`kontiki group describe {{ $labels.subscription }}` names the workers."},
    // A series begins with its first loss, which increase() does not see.
    {"KontikiJobsLost", "warning", "1m",
     "sum by (job, group, topic, cause) (increase(kontiki_share_lost_records_total{cause!=\"deleted\"}[15m]) > 0 or "
     "(kontiki_share_lost_records_total{cause!=\"deleted\"} unless kontiki_share_lost_records_total offset 15m))",
     "The group {{ $labels.group }} has lost jobs of {{ $labels.topic }} ({{ $labels.cause }}). The broker's log says more."},
    {"KontikiMessagesRefused", "warning", "1m",
     "sum by (job, topic) (increase(kontiki_topic_refused_messages_total[5m])) > 0",
     "Brokers refuse messages for {{ $labels.topic }}. kontiki_request_errors_total has the reasons."},
    {"KontikiMirrorStopped", "warning", "5m",
     "max by (job, mirror, topic, state) (kontiki_mirror_state{state!~\"copying|starting\"}) > 0",
     "The mirror {{ $labels.mirror }} has the state {{ $labels.state }}{{ with $labels.topic }} in {{ . }}{{ end }}. "
     "`kontiki mirror status` says what to do."},
    {"KontikiMirrorBehind", "warning", "10m",
     "max by (job, mirror, topic) (kontiki_mirror_lag_seconds) > 300",
     "The mirror {{ $labels.mirror }} is {{ $value | humanizeDuration }} behind in {{ $labels.topic }}. A failover "
     "would lose that."},
    {"KontikiMirrorOvertaken", "warning", "1m",
     "sum by (job, mirror, topic) (increase(kontiki_mirror_lost_offsets_total[15m])) > 0",
     "The source of the mirror {{ $labels.mirror }} has deleted messages of {{ $labels.topic }} before they were copied."},
    // KontikiFinding covers backups that fail, and a cluster that has none.
    {"KontikiBackupOld", "critical", "5m",
     "max by (job) (kontiki_backup_age_seconds) > 2 * max by (job) (kontiki_backup_interval_seconds)",
     "The newest whole backup is {{ $value | humanizeDuration }} old. `kontiki cluster health` says why."},
    // KontikiFinding covers a bucket that fails. By default a message waits up to an hour for its upload.
    {"KontikiUploadBehind", "warning", "10m", "kontiki_tier_upload_lag_seconds > 7200",
     "A message of a tiered topic has waited {{ $value | humanizeDuration }} for its upload. `kontiki topic describe` "
     "shows each partition."},
    {"KontikiTransactionOpen", "warning", "1m", "kontiki_oldest_open_transaction_seconds > 120",
     "A transaction has been open for {{ $value | humanizeDuration }}. It blocks read_committed consumers."},
};

}  // namespace

std::string alert_rules() {
  YAML::Emitter out;
  out << YAML::BeginMap << "groups" << YAML::BeginSeq << YAML::BeginMap;
  out << "name" << "kontiki" << "rules" << YAML::BeginSeq;
  for (const AlertRule& rule : kAlertRules) {
    out << YAML::BeginMap << "alert" << rule.name << "expr" << rule.query << "for" << rule.held_for;
    out << "labels" << YAML::BeginMap << "severity" << rule.severity << YAML::EndMap;
    out << "annotations" << YAML::BeginMap << "summary" << rule.summary << YAML::EndMap << YAML::EndMap;
  }
  out << YAML::EndSeq << YAML::EndMap << YAML::EndSeq << YAML::EndMap;
  return out.c_str();
}

}  // namespace kontiki::server
