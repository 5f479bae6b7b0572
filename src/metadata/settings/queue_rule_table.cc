// The settings that a user chooses for a queue. docs/develop/hacking.md says how to add one.
#include "metadata/settings/group_configs.h"
#include "metadata/settings/queue_configs.h"

#include <algorithm>
#include <iterator>
#include <limits>
#include <vector>

namespace kontiki::metadata {
namespace {

TopicConfig number_config(std::string_view name, std::string_view value, std::int64_t min, std::int64_t max,
                          std::string_view text) {
  const bool is_long = max > std::numeric_limits<std::int32_t>::max();
  return {name, is_long ? ConfigType::kLong : ConfigType::kInt, value, text, min, max};
}

TopicConfig switch_config(std::string_view name, std::string_view text) {
  return {name, ConfigType::kBoolean, "false", text};
}

using RuleForm = QueueRule::Form;

std::vector<QueueRule> rules_of_a_job() {
  return {
      {.config =
           number_config(kQueueTries, "5", kUnlimitedTries, 1'000,
                         "How often a job is handed out before it becomes a dead letter. -1: unlimited."),
       .form = RuleForm::kCount,
       .field = &QueueRules::tries,
       .json = "tries",
       .flag = "--tries N",
       .help = "tries before a job becomes a dead letter: 1 to 1000, or unlimited",
       .no_limit = "unlimited"},
      {.config = number_config(
           kQueueBackoff, "1000", 0, kHalfADayMs,
           "The wait after a job's first failed try. It grows with each further try. 0: no wait."),
       .form = RuleForm::kWaits,
       .field = &QueueRules::backoff_ms,
       .json = "backoff_ms",
       .flag = "--backoff FIRST..LAST",
       .help = "waits between tries; one duration is a fixed wait, and 0 is none",
       .state = "none"},
      {.config = number_config(
           kQueueBackoffMax, "300000", 0, kHalfADayMs,
           "The longest wait between two tries of a job. The wait before the last try is this long."),
       .form = RuleForm::kDuration,
       .field = &QueueRules::backoff_max_ms,
       .json = "backoff_max_ms"},
      {.config = number_config(kQueueLock, "30000", 0, kHalfADayMs,
                               "How long a worker may work on a job before another worker gets it."),
       .form = RuleForm::kDuration,
       .field = &QueueRules::lock_ms,
       .json = "lock_ms",
       .flag = "--lock DURATION",
       .help = "time for a job before another worker gets it",
       .flag_min_ms = 1'000},
      {.config = number_config(
           kRetentionFinished, "-1", -1, std::numeric_limits<std::int64_t>::max(),
           "Like retention.ms, for records that all share groups have finished. In a queue it counts from the "
           "end of a job. -1: not sooner."),
       .form = RuleForm::kDuration,
       .json = "keep_ms",
       .flag = "--keep DURATION",
       .help = "how long a job stays after its end, or forever",
       .no_limit = "forever",
       .initial = "1m"},
      {.config = number_config(
           kQueueResults, "0", kAutoResults, 3'650 * 86'400'000LL,
           "How long the topic results.NAME keeps the result of an accepted job. 0: results are dropped. A new "
           "queue has -1, which keeps all results but null for a day."),
       .form = RuleForm::kDuration,
       .field = &QueueRules::results_ms,
       .json = "results_ms",
       .flag = "--results DURATION",
       .help = "how long a job's result stays; auto keeps all but null for a day",
       .no_limit = "auto",
       .initial = "auto"},
      {.config = switch_config(
           kQueueBatches,
           "Whether jobs may join and follow batches, by their headers x-opt-batch and x-opt-after. "
           "If it is not set, the first add of such a job sets it."),
       .form = RuleForm::kSwitch,
       .field = &QueueRules::has_batches,
       .json = "batches",
       .flag = "--batches",
       .help = "let jobs join batches, and run after them",
       .off_flag = "--no-batches",
       .off_help = "refuse new members and followers",
       .state = "jobs may run after others"},
      {.config =
           {kQueueDeadLetters, ConfigType::kString, "",
            "The topic or queue for copies of the jobs that were rejected, expired or tried too often. A queue "
            "without this setting gets dlq.NAME. Empty: such jobs are dropped."},
       .form = RuleForm::kTopic,
       .field = &QueueRules::dead_letter_topic,
       .json = "dead_letters",
       .flag = "--dead-letters TOPIC",
       .help = "topic or queue for dead letters",
       .off_flag = "--no-dead-letters",
       .off_help = "drop a job after its last try",
       .initial = "dlq.NAME",
       .state = "none: failed jobs are dropped"},
  };
}

std::vector<QueueRule> rules_of_keys_and_ids() {
  return {
      {.config = switch_config(
           kQueueOrdered, "Whether a job is handed out only when every earlier job of its key is finished."),
       .form = RuleForm::kSwitch,
       .field = &QueueRules::is_ordered,
       .json = "ordered",
       .flag = "--ordered",
       .help = "hand out a job only when every earlier job of its key is finished",
       .off_flag = "--unordered",
       .off_help = "hand out jobs whatever their keys, as a new queue does",
       .state = "by key"},
      {.config = number_config(
           kQueueUnique, "0", 0, kHalfADayMs,
           "A job is not stored if a job with its id came within this time. 0: repeats are stored."),
       .form = RuleForm::kDuration,
       .field = &QueueRules::unique_ms,
       .json = "unique_ms",
       .flag = "--unique-for DURATION",
       .help = "drop a job whose id came within this time",
       .initial = "0"},
      {.config =
           {.name = kQueueUniqueUntil,
            .type = ConfigType::kString,
            .default_value = "off",
            .documentation =
                "A job is not stored until the job before it with its id has finished, or has started. "
                "If neither it nor queue.unique.ms is set, the first add with a unique id sets it to finished.",
            .allowed = {"finished", "started", "off"}},
       .form = RuleForm::kChoice,
       .field = &QueueRules::unique_until,
       .json = "unique_until",
       .flag = "--unique-until WHEN",
       .help = "drop the repeats of a job until it has finished or started",
       .no_limit = "off",
       .initial = "finished, from its first unique id on"},
  };
}

std::vector<QueueRule> rules_of_pace() {
  return {
      {.config =
           {kQueueRate, ConfigType::kString, "unlimited",
            "How many jobs all workers together get in a period, as in 100/s, 5/m, 2/h, 1000/d or 5/10s."},
       .form = RuleForm::kRate,
       .field = &QueueRules::rate,
       .json = "rate",
       .flag = "--rate N/s",
       .help = "deliveries to all workers, as in 9/s, 5/10m, 1/d, or unlimited",
       .no_limit = "unlimited"},
      {.config = number_config(kQueueConcurrency, "-1", kNoJobLimit, kJobLimitMax,
                               "How many jobs may be locked at the same time. -1: unlimited."),
       .form = RuleForm::kCount,
       .field = &QueueRules::concurrency,
       .json = "concurrency",
       .flag = "--concurrency N",
       .help = "jobs that all workers hold at the same time, or unlimited",
       .no_limit = "unlimited"},
      {.config = {kQueueKeyRate, ConfigType::kString, "unlimited",
                  "Like queue.rate, for the jobs of each key."},
       .form = RuleForm::kRate,
       .field = &QueueRules::key_rate,
       .json = "key_rate",
       .flag = "--key-rate N/s",
       .help = "deliveries of each key, as in 9/s, 5/10m, 1/d, or unlimited",
       .no_limit = "unlimited"},
      {.config = number_config(kQueueKeyConcurrency, "-1", kNoJobLimit, kJobLimitMax,
                               "Like queue.concurrency, for the jobs of each key."),
       .form = RuleForm::kCount,
       .field = &QueueRules::key_concurrency,
       .json = "key_concurrency",
       .flag = "--key-concurrency N",
       .help = "jobs of each key that workers hold at the same time, or unlimited",
       .no_limit = "unlimited"},
      {.config = switch_config(kQueueFair, "Whether the keys with ready jobs take turns."),
       .form = RuleForm::kSwitch,
       .field = &QueueRules::is_fair,
       .json = "fair",
       .flag = "--fair",
       .help = "let the keys with ready jobs take turns",
       .off_flag = "--no-fair",
       .off_help = "hand out the oldest jobs first, as a new queue does",
       .state = "keys take turns"},
      {.config = switch_config(kQueuePriorities,
                               "Whether jobs of a higher level go first, by their header x-opt-priority. "
                               "If it is not set, the first add with a priority sets it."),
       .form = RuleForm::kSwitch,
       .field = &QueueRules::has_priorities,
       .json = "priorities",
       .flag = "--priorities",
       .help = "hand out the jobs of a higher priority first",
       .off_flag = "--no-priorities",
       .off_help = "refuse an add with a priority, and hand out jobs whatever theirs is",
       .state = "higher levels go first"},
      {.config = switch_config(kQueuePaused,
                               "Whether workers get no jobs. The queue still takes new jobs and verdicts."),
       .form = RuleForm::kSwitch,
       .field = &QueueRules::is_paused,
       .json = "paused",
       .state = "until `kontiki queue resume {}`"},
  };
}

}  // namespace

std::span<const QueueRule> queue_rule_table() {
  static const std::vector<QueueRule> kRules = [] {
    std::vector<QueueRule> rules = rules_of_a_job();
    std::ranges::move(rules_of_keys_and_ids(), std::back_inserter(rules));
    std::ranges::move(rules_of_pace(), std::back_inserter(rules));
    return rules;
  }();
  return kRules;
}

}  // namespace kontiki::metadata
