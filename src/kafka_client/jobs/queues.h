// Creates, finds, counts, changes and deletes queues, for the commands and the HTTP API alike. Arguments outlive the
// Tasks.
#pragma once

#include "kafka_client/settings.h"
#include "metadata/settings/queue_rules.h"

#include <cstdint>
#include <map>
#include <optional>
#include <span>
#include <string>
#include <vector>

namespace kontiki::kafka_client {

struct Queue {
  std::string name = {};
  std::int32_t partitions = 0;
  metadata::QueueRules rules = {};
};

// What a user chooses. A rule that is left out keeps its default, or stays as it is.
struct QueueChange {
  SettingChanges rules = {};  // settings of metadata::queue_rule_table()
  std::optional<std::int32_t> partitions = {};
  SettingChanges settings = {};  // further settings of the topic
  bool is_dry_run = false;       // it only checks the change
};

struct NewQueue {
  std::string name = {};
  QueueChange change = {};
  std::int16_t replication_factor = -1;  // -1: the broker's default
  bool adopts = false;                   // the topic exists, and becomes a queue
};

// The change as settings of the topic. Fails if `rules` and `settings` name the same one.
Outcome<SettingChanges> settings_of(const QueueChange& change);
// Code::kTopicExists if there is a topic or queue of that name; Code::kConflict if a consumer group has it.
Task<Queue> create_queue(Client& client, const NewQueue& wanted);
Task<Queue> alter_queue(Client& client, const std::string& name, const QueueChange& change);
Task<Queue> set_paused(Client& client, const std::string& name, bool is_paused);

// Both take only the right to describe the topic. Code::kNoTopic if there is none, or if it is not a queue.
Task<Queue> find_queue(Client& client, const std::string& name);
Task<std::vector<Queue>> find_queues(Client& client);  // by name

// -1: a partition has no leader, or the user may not describe the queue's group or its dead letters.
struct JobCounts {
  struct BlockingKey {
    std::string key = {};
    std::int32_t partition = 0;
    std::int64_t jobs = 0;  // that wait behind its first job
  };
  std::int64_t ready = 0;
  std::int64_t locked = 0;
  std::int64_t waiting = 0;     // between two tries, delayed, behind their key or its limit, or followers
  std::int64_t delayed = 0;     // a part of `waiting`
  std::int64_t behind_key = 0;  // likewise
  // This part of `waiting` waits for a batch. It is no part of `delayed`.
  std::int64_t followers = 0;
  // These parts of `waiting` wait in a step. They are no part of `delayed` either.
  std::int64_t sleeping = 0;
  std::int64_t awaiting_signal = 0;
  std::int64_t awaiting_children = 0;
  std::int64_t dead = 0;     // its own letters that nobody has redriven or dropped
  std::int64_t leaving = 0;  // jobs whose letters have not arrived in their topic yet
  std::int64_t oldest_ready_ms = 0;
  std::int64_t written = 0;              // offsets since the queue began; it tells the rate of new jobs
  std::optional<bool> has_workers = {};  // one holds a job, or has asked for one in the last minute
  std::optional<BlockingKey> blocking_key = {};  // the one that holds up most jobs
  BindingLimit limited_by = BindingLimit::kNone;
  bool is_copy = false;         // of a mirror, so it hands out no job
  std::int64_t succeeded = -1;  // tries of the last minute
  std::int64_t failed = -1;
  // Only a subscription has these two. The workers have the numbers of their locked events.
  std::optional<std::string> letter_topic = {};
  std::map<std::string, std::int64_t> workers = {};

  std::int64_t in_steps() const { return sleeping + awaiting_signal + awaiting_children; }
  std::int64_t retrying() const {
    return waiting < 0 ? -1 : waiting - delayed - behind_key - followers - in_steps();
  }  // between two tries
};
// Waits for missing leaders, and fails if `ready`, `locked` and `waiting` stay unknown.
Task<JobCounts> count_jobs(Client& client, const Queue& queue);
// The counts of each of `queues`. It waits for missing leaders only briefly.
Task<std::vector<JobCounts>> count_jobs(Client& client, std::span<const Queue> queues);
// Asks once, for any share group of a topic. Of the rules in `topic`, only the dead-letter topic counts.
Task<JobCounts> count_jobs_of_group(Client& client, const Queue& topic, const std::string& group);

struct QueueReport {
  Queue queue = {};
  JobCounts counts = {};
  // None: the user may not describe the topic's settings. -1: no limit.
  std::optional<std::int64_t> keep_ms = {};  // of finished jobs
  // With retention.unfinished=false, retention deletes unfinished jobs beyond this age, or this size of a partition.
  std::int64_t unfinished_ms = -1;
  std::int64_t unfinished_bytes = -1;
};
Task<QueueReport> describe_queue(Client& client, const std::string& name);
// Fills in the times and the size for `report.queue`, and counts no jobs.
Task<> read_retention(Client& client, QueueReport& report);

// Deletes the topic, its group, its results, and dlq.NAME unless that is a queue or another queue uses it. Without `is_forced` it
// refuses with Code::kConflict while that would lose jobs or letters, or while the queue takes the letters of another.
Task<> delete_queue(Client& client, const std::string& name, bool is_forced);
// The checks of that deletion. The result has the topics that it would delete, beginning with the queue's own.
Task<std::vector<std::string>> plan_queue_deletion(Client& client, const std::string& name, bool is_forced);

}  // namespace kontiki::kafka_client
