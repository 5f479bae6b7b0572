// IndexedJob and KeyQueue: the entries of a JobIndex, and the lists in which the entries of one key stand. Plain data.
// The JobIndex owns the jobs, and its KeyQueues owns the lists. They point to each other.
#pragma once

#include "share/parking/page.h"

#include <cstdint>
#include <list>
#include <map>
#include <optional>
#include <string>
#include <utility>

namespace kontiki::share {

struct IndexedJob;
using JobNode = std::pair<const Offset, IndexedJob>;
using IndexedJobs = std::map<Offset, IndexedJob>;

// The jobs of one key and priority that are in memory, by rank.
struct KeyQueue {
  JobNode* first = nullptr;
  JobNode* last = nullptr;
  // This job was linked last. Jobs come back from a page in their order, so the next one often follows it.
  JobNode* newest = nullptr;
  std::int64_t jobs = 0;
  std::optional<Rank> parked_from = {};
  // These are the first bytes of the key. They are known once it has had two jobs.
  std::string text = {};
  // This is the name that key_queue_of() gives.
  KeyHash hash = 0;

  // The other fields count only with JobOrder::has_key_queues().
  // So many of its jobs stand before `parked_from`.
  std::int64_t in_turn = 0;
  std::int64_t locked = 0;
  // This job has come back last from a back-off. It is null or in this queue.
  JobNode* returned = nullptr;
  // The key gets its next token at this steady time. It is 0 unless the queue waits for one.
  std::int64_t opens_ms = 0;
  // The queue stands here among the turns, along which `turn` rises.
  std::optional<std::list<KeyQueue*>::iterator> place = {};
  std::int64_t turn = 0;
  bool is_passed_over = false;
  // KeyQueues::settle() clears the last three.
  bool is_touched = false;
  // A job was locked, or has ended.
  bool has_moved = false;
  std::int32_t served = 0;
};

struct IndexedJob {
  KeyHash key = 0;
  // It is null if the job is in no order.
  KeyQueue* chain = nullptr;
  JobNode* before = nullptr;
  JobNode* after = nullptr;
  Rank rank = {};
  // This time is steady. It is 0 once the job is due.
  std::int64_t due_ms = 0;
  std::int64_t due_at_ms = 0;
  std::int64_t expires_ms = kNoDeadline;
  std::uint32_t id = 0;
  Priority priority = Priority::kNormal;
  // Such a job has no rank yet.
  bool has_long_delay = false;
  bool has_expired = false;
  // Its key queue counts it as locked.
  bool is_locked = false;
  // The job came back from a page without its key.
  bool is_unread = false;
  // The job has waited on a page of ready jobs.
  bool has_waited = false;
  bool is_shortcut = false;
  // It has waited for a retry or a snooze since it last stood in its key queue.
  bool has_backed_off = false;
  // Its rank may be that of a job which it lets pass. It stands behind that job, also when that one returns from a page.
  bool has_stepped_back = false;
  // A job that is locked, expired or given up has none.
  std::optional<Wait> wait = {};

  KeyHash key_queue() const { return key_queue_of(key, priority); }
};

}  // namespace kontiki::share
