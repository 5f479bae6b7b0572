// DescribeShareRecords (Kontiki's API key 32002, version 0): the records that a share group has begun and not
// finished, with their members and delivery counts. Send it to the leader of the partitions. It takes the right to
// describe the group and each topic. In a queue, the group that keeps the position of redrives is the queue's own.
#pragma once

#include "base/slice.h"
#include "kafka/api.h"
#include "kafka/error.h"
#include "kafka/field.h"

#include <cstdint>
#include <string>
#include <vector>

namespace kontiki::kafka {

struct DescribeShareRecordsRequest {
  struct Topic {
    std::string name;
    std::vector<std::int32_t> partitions;

    friend bool operator==(const Topic&, const Topic&) = default;
    template <class V>
    void fields(V& v) {
      v("name", name);
      v("partitions", partitions);
    }
  };

  std::string group_id;
  std::vector<Topic> topics;
  // Of each partition, from its start on. An answer has 65,536 ranges at most, shared evenly by the partitions.
  std::int32_t ranges_max = 100;
  std::int64_t open_from = -1;  // not -1: the answer has `open` from this offset on, in place of `ranges`
  // The answer waits up to so long, and 30 s at most, for the dead letters that are on their way now.
  std::int32_t moves_wait_ms = 0;
  // It also waits for such results.
  bool awaits_results = false;
  // For a topic of dead letters: the answer counts those that have come from this topic, and from this group or any.
  std::string origin_topic = {};
  std::string origin_group = {};

  friend bool operator==(const DescribeShareRecordsRequest&, const DescribeShareRecordsRequest&) = default;
  template <class V>
  void fields(V& v) {
    v("group_id", group_id);
    v("topics", topics);
    v("ranges_max", ranges_max);
    v.tagged("open_from", open_from, 0, since(0), std::int64_t{-1});
    v.tagged("moves_wait_ms", moves_wait_ms, 1, since(0), std::int32_t{0});
    v.tagged("awaits_results", awaits_results, 2, since(0), false);
    v.tagged("origin_topic", origin_topic, 20, since(0));
    v.tagged("origin_group", origin_group, 21, since(0));
  }
};

struct DescribeShareRecordsResponse {
  // The values of Range::state.
  static constexpr std::int8_t kAvailable = 0;  // released, and waiting for a member
  static constexpr std::int8_t kLocked = 1;
  static constexpr std::int8_t kDeadLetter = 3;  // waiting for its dead letter to be written
  static constexpr std::int8_t kBackingOff = 4;

  // Records in a row that have the same state. Finished ones, and those that were never delivered or are
  // parked, are left out.
  struct Range {
    std::int64_t first_offset = 0;
    std::int64_t last_offset = 0;
    std::int8_t state = kAvailable;
    std::int16_t delivery_count = 0;  // so far, a current one included
    std::string member_id;            // kLocked only
    std::int64_t ends_in_ms = -1;     // the lock or the back-off; otherwise -1

    friend bool operator==(const Range&, const Range&) = default;
    template <class V>
    void fields(V& v) {
      v("first_offset", first_offset);
      v("last_offset", last_offset);
      v("state", state);
      v("delivery_count", delivery_count);
      v("member_id", member_id);
      v("ends_in_ms", ends_in_ms);
    }
  };

  struct Run {
    std::int64_t first_offset = 0;
    std::int64_t last_offset = 0;

    friend bool operator==(const Run&, const Run&) = default;
    template <class V>
    void fields(V& v) {
      v("first_offset", first_offset);
      v("last_offset", last_offset);
    }
  };

  struct Worker {
    std::string name;
    std::int64_t locked = 0;

    friend bool operator==(const Worker&, const Worker&) = default;
    template <class V>
    void fields(V& v) {
      v("name", name);
      v("locked", locked);
    }
  };

  struct Partition {
    std::int32_t partition_index = 0;
    ErrorCode error_code = ErrorCode::kNone;
    std::int64_t start_offset = -1;  // the first unfinished record; -1: the group has not begun here
    std::int64_t lag = -1;           // unfinished offsets up to the end of the log
    // Records in the whole partition, whatever ranges_max is.
    std::int64_t locked = 0;
    std::int64_t backing_off = 0;
    std::int64_t released = 0;
    std::int64_t dead_letters_pending = 0;
    bool has_more = false;  // there are more ranges
    std::vector<Range> ranges;
    // The first finished record whose dead letter its topic has not confirmed yet. -1: none.
    std::int64_t moving_offset = -1;
    std::int64_t moving_letters = 0;  // all such records
    // The following are also told before the group has begun.
    std::int64_t ready = -1;   // unfinished records that are due, and neither locked nor backing off
    std::int64_t delayed = 0;  // not due yet
    // This part of `delayed` waits for a batch.
    std::int64_t followers = 0;
    // These parts of `delayed` wait in a step. They are not in `backing_off`.
    std::int64_t sleeping = 0;
    std::int64_t awaiting_signal = 0;
    std::int64_t awaiting_children = 0;
    std::int64_t oldest_ready_ms = 0;  // since it is ready
    std::int64_t end_offset = 0;
    std::int64_t blocked = 0;  // ready records behind an earlier one of `blocking_key`; no other key has more
    Slice blocking_key;        // its first bytes; empty unless the user may read the topic
    std::int64_t behind_key = 0;  // the part of `ready` that waits for an earlier record of its key
    // The first unfinished record that has no long delay ahead of it. -1: the broker cannot tell.
    std::int64_t near_offset = -1;
    std::int8_t limited_by =
        0;  // of a queue with ready jobs. 1: its rate holds them back; 2: its concurrency
    // The offsets before `open_end` that are neither finished, locked nor given up. -1: not asked for.
    std::vector<Run> open = {};
    std::int64_t open_end = -1;
    // 1: a worker holds a job of the queue here, or has asked for one in the last minute.
    // -1: the topic is a copy, or the group is neither the queue's own nor a subscription.
    std::int8_t has_workers = -1;
    std::int64_t succeeded = -1;  // tries of a queue in the last minute; -1: as for `has_workers`
    std::int64_t failed = -1;
    bool is_copy = false;             // of a mirror
    std::int64_t gap_offsets = 0;     // a recovery has left so many before `end_offset` without messages
    std::int64_t result_offset = -1;  // like moving_offset, for results
    // moves_wait_ms has passed, and some of those moves have not ended.
    bool has_late_moves = false;
    // The group is a subscription. It then has the next two fields, `has_workers` and the tries.
    bool is_subscription = false;
    std::string letter_topic = {};
    std::vector<Worker> workers = {};
    // It changes with the steps, the calls and the child jobs of the partition, and is 0 if it has none.
    std::int64_t steps_version = 0;
    // The open letters of origin_topic. -1: the request names none, or the broker is older than 0.8.0.
    std::int64_t own_letters = -1;
    std::int64_t unread_letters = 0;  // further open letters, whose origin the leader does not know yet

    friend bool operator==(const Partition&, const Partition&) = default;
    template <class V>
    void fields(V& v) {
      v("partition_index", partition_index);
      v("error_code", error_code);
      v("start_offset", start_offset);
      v("lag", lag);
      v("locked", locked);
      v("backing_off", backing_off);
      v("released", released);
      v("dead_letters_pending", dead_letters_pending);
      v("has_more", has_more);
      v("ranges", ranges);
      v.tagged("moving_offset", moving_offset, 0, since(0), std::int64_t{-1});
      v.tagged("ready", ready, 1, since(0), std::int64_t{-1});
      v.tagged("delayed", delayed, 2, since(0), std::int64_t{0});
      v.tagged("oldest_ready_ms", oldest_ready_ms, 3, since(0), std::int64_t{0});
      v.tagged("end_offset", end_offset, 4, since(0), std::int64_t{0});
      v.tagged("blocked", blocked, 5, since(0), std::int64_t{0});
      v.tagged("blocking_key", blocking_key, 6, since(0));
      v.tagged("moving_letters", moving_letters, 7, since(0), std::int64_t{0});
      v.tagged("behind_key", behind_key, 8, since(0), std::int64_t{0});
      v.tagged("near_offset", near_offset, 9, since(0), std::int64_t{-1});
      v.tagged("limited_by", limited_by, 10, since(0), std::int8_t{0});
      v.tagged("open", open, 20, since(0));
      v.tagged("open_end", open_end, 21, since(0), std::int64_t{-1});
      v.tagged("has_workers", has_workers, 22, since(0), std::int8_t{-1});
      v.tagged("succeeded", succeeded, 26, since(0), std::int64_t{-1});
      v.tagged("failed", failed, 27, since(0), std::int64_t{-1});
      v.tagged("is_copy", is_copy, 29, since(0));
      v.tagged("gap_offsets", gap_offsets, 30, since(0), std::int64_t{0});
      v.tagged("result_offset", result_offset, 40, since(0), std::int64_t{-1});
      v.tagged("followers", followers, 50, since(0), std::int64_t{0});
      v.tagged("has_late_moves", has_late_moves, 60, since(0), false);
      v.tagged("is_subscription", is_subscription, 70, since(0));
      v.tagged("letter_topic", letter_topic, 71, since(0));
      v.tagged("workers", workers, 72, since(0));
      v.tagged("sleeping", sleeping, 80, since(0));
      v.tagged("awaiting_signal", awaiting_signal, 81, since(0));
      v.tagged("awaiting_children", awaiting_children, 82, since(0));
      v.tagged("steps_version", steps_version, 85, since(0));
      v.tagged("own_letters", own_letters, 100, since(0), std::int64_t{-1});
      v.tagged("unread_letters", unread_letters, 101, since(0));
    }
  };

  struct Topic {
    std::string name;
    std::vector<Partition> partitions;

    friend bool operator==(const Topic&, const Topic&) = default;
    template <class V>
    void fields(V& v) {
      v("name", name);
      v("partitions", partitions);
    }
  };

  ErrorCode error_code = ErrorCode::kNone;
  std::vector<Topic> topics;

  friend bool operator==(const DescribeShareRecordsResponse&, const DescribeShareRecordsResponse&) = default;
  template <class V>
  void fields(V& v) {
    v("error_code", error_code);
    v("topics", topics);
  }
};

}  // namespace kontiki::kafka
