// QueueRules: the settings of a topic that make it a queue. Each share group that reads the topic obeys them, whatever
// its own settings say. A value.
#pragma once

#include "model/job_limits.h"

#include <cstdint>
#include <string>
#include <string_view>

namespace kontiki::metadata {

inline constexpr std::string_view kQueueEnable = "queue.enable";
inline constexpr std::string_view kQueueTries = "queue.tries";
inline constexpr std::string_view kQueueBackoff = "queue.backoff.ms";
inline constexpr std::string_view kQueueBackoffMax = "queue.backoff.max.ms";
inline constexpr std::string_view kQueueLock = "queue.lock.ms";
inline constexpr std::string_view kQueueOrdered = "queue.ordered";
inline constexpr std::string_view kQueueUnique = "queue.unique.ms";
inline constexpr std::string_view kQueueUniqueUntil = "queue.unique.until";
inline constexpr std::string_view kQueuePaused = "queue.paused";
inline constexpr std::string_view kQueueDeadLetters = "queue.dead.letters";
inline constexpr std::string_view kQueueResults = "queue.results.ms";
inline constexpr std::string_view kQueueRate = "queue.rate";
inline constexpr std::string_view kQueueConcurrency = "queue.concurrency";
inline constexpr std::string_view kQueueKeyRate = "queue.key.rate";
inline constexpr std::string_view kQueueKeyConcurrency = "queue.key.concurrency";
inline constexpr std::string_view kQueueFair = "queue.fair";
inline constexpr std::string_view kQueuePriorities = "queue.priorities";
inline constexpr std::string_view kQueueBatches = "queue.batches";

// It tells the topic results.QUEUE from a user's own topic of that name.
inline constexpr std::string_view kTakesResults = "queue.takes.results";

inline constexpr std::int32_t kUnlimitedTries = -1;
// With this value of kQueueResults a queue keeps all results but null, for kAutoResultsKeptMs. Its first such result creates
// their topic.
inline constexpr std::int64_t kAutoResults = -1;
inline constexpr std::int64_t kAutoResultsKeptMs = 86'400'000;

// The topic for the dead letters of a queue that names no other.
inline std::string own_dead_letter_topic(std::string_view queue) {
  return "dlq." + std::string(queue);
}

struct QueueRules {
  std::int32_t tries = 5;           // or kUnlimitedTries
  std::int32_t backoff_ms = 1'000;  // after the first failed try; 0: no wait
  std::int32_t backoff_max_ms = 300'000;
  std::int32_t lock_ms = 30'000;
  bool is_ordered = false;
  std::int32_t unique_ms = 0;  // 0: off
  bool is_paused = false;
  std::string dead_letter_topic = {};  // empty: none
  JobRate rate = {};
  std::int32_t concurrency = kNoJobLimit;
  JobRate key_rate = {};
  std::int32_t key_concurrency = kNoJobLimit;
  bool is_fair = false;
  bool has_priorities = false;
  std::string unique_until = "off";  // or "finished", or "started"
  std::int64_t results_ms = 0;       // 0: results are dropped; or kAutoResults
  bool has_batches = false;
  // The features for which the topic stores no setting. See metadata/first_use.h.
  struct Unset {
    bool priorities = true;
    bool unique_ids = true;
    bool batches = true;
    friend bool operator==(const Unset&, const Unset&) = default;
  };
  Unset unset = {};

  bool has_auto_results() const { return results_ms == kAutoResults; }
  std::int64_t results_kept_ms() const { return has_auto_results() ? kAutoResultsKeptMs : results_ms; }
  bool drops_repeats() const { return unique_ms > 0 || unique_until != "off"; }
  std::string_view unique_setting() const { return unique_ms > 0 ? kQueueUnique : kQueueUniqueUntil; }
  JobLimits limits() const { return {rate, concurrency, key_rate, key_concurrency, is_fair, has_priorities}; }
  // The first of its limits that is set; empty: none. One leader keeps them, so they need one partition.
  std::string_view first_limit() const {
    if (rate.is_set()) return kQueueRate;
    if (concurrency != kNoJobLimit) return kQueueConcurrency;
    if (key_rate.is_set()) return kQueueKeyRate;
    return key_concurrency != kNoJobLimit ? kQueueKeyConcurrency : std::string_view();
  }
  friend bool operator==(const QueueRules&, const QueueRules&) = default;
};

}  // namespace kontiki::metadata
