// ListJobs (Kontiki's API key 32025, version 0): a page of the jobs in one partition of a queue, chosen by state, id or
// offset. Send it to the partition's leader. It takes the right to read the topic.
#pragma once

#include "base/slice.h"
#include "kafka/api.h"
#include "kafka/error.h"
#include "kafka/field.h"

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

namespace kontiki::kafka {

// The name by which ListJobs finds the dead letter of a job.
inline std::string letter_origin(const std::string& topic, std::int32_t partition, std::int64_t offset) {
  return topic + ' ' + std::to_string(partition) + ' ' + std::to_string(offset);
}

struct ListJobsRequest {
  static constexpr std::int32_t kJobsMax = 1000;
  // The values of `state`.
  static constexpr std::int8_t kAnyState = -1;
  static constexpr std::int8_t kReady = 0;
  static constexpr std::int8_t kLocked = 1;
  static constexpr std::int8_t kWaiting = 2;
  static constexpr std::int8_t kDead =
      3;  // in the list of a queue: only jobs whose letters are not planned yet
  static constexpr std::int8_t kFinished = 4;
  static constexpr std::int8_t kUnfinished = 5;  // ready, locked or waiting

  std::string topic = {};
  std::int32_t partition = 0;
  // The topic has dead letters. An open one is kDead, and any other kFinished. Only kDead can be listed.
  // It also serves a topic of results, by id or by result_origin().
  bool of_letters = false;
  // Give exactly one of the next four. Jobs come by rising offset; finished ones, and those of a name, by falling offset.
  std::int8_t state = kAnyState;
  std::optional<std::string> id = {};
  std::optional<std::string> origin = {};  // see letter_origin()
  std::int64_t offset = -1;
  std::int64_t cursor = -1;  // of the previous answer
  std::int32_t jobs_max = 100;
  std::int32_t value_bytes_max = 1024;  // of each key and value
  std::int32_t timeout_ms = 4000;

  // Of the further fields, the first two need kWaiting or kUnfinished, and the others kWaiting.
  std::optional<Slice> key = {};
  bool only_counts = false;  // the answer has `counts` in place of `jobs`, and may cover more than jobs_max
  std::int8_t why = 0;       // as in a Job; 0: any
  std::optional<std::string> error = {};  // the whole last error; empty: none is known
  bool sorts_by_due = false;              // by Job::place_ms(), and then by offset
  std::int64_t cursor_ms = 0;             // of the previous answer

  // Only ready jobs with this priority_number(); -1: any.
  std::int8_t priority = -1;

  // Only the members of this batch, or else its followers. They come by rising offset.
  // The request may have a `state`, or none, and the filters from `key` to `cursor_ms`.
  std::optional<std::string> batch = {};
  bool of_followers = false;

  bool has_waiting_filter() const { return why != 0 || error || sorts_by_due; }
  bool has_filter() const { return state == kUnfinished || key || only_counts || has_waiting_filter(); }

  friend bool operator==(const ListJobsRequest&, const ListJobsRequest&) = default;
  template <class V>
  void fields(V& v) {
    v("topic", topic);
    v("partition", partition);
    v("of_letters", of_letters);
    v("state", state);
    v("id", id);
    v("origin", origin);
    v("offset", offset);
    v("cursor", cursor);
    v("jobs_max", jobs_max);
    v("value_bytes_max", value_bytes_max);
    v("timeout_ms", timeout_ms);
    v.tagged("key", key, 0, since(0));
    v.tagged("only_counts", only_counts, 1, since(0));
    v.tagged("why", why, 2, since(0));
    v.tagged("error", error, 3, since(0));
    v.tagged("sorts_by_due", sorts_by_due, 4, since(0));
    v.tagged("cursor_ms", cursor_ms, 5, since(0));
    v.tagged("priority", priority, 20, since(0), std::int8_t{-1});
    v.tagged("batch", batch, 30, since(0));
    v.tagged("of_followers", of_followers, 31, since(0));
  }
};

struct ListJobsResponse {
  struct Header {
    Slice name = {};
    std::optional<Slice> value = {};

    friend bool operator==(const Header&, const Header&) = default;
    template <class V>
    void fields(V& v) {
      v("name", name);
      v("value", value);
    }
  };

  // Times are ms since 1970, and -1 where they do not apply.
  struct Job {
    // The values of `why` and of `outcome`.
    static constexpr std::int8_t kDelay = 1, kBackOff = 2, kKey = 3, kKeyLimit = 4, kTransaction = 5,
                                 kBatch = 6, kSleep = 7, kSignal = 8, kChildren = 9;
    static constexpr std::int8_t kAccepted = 0, kCancelled = 1, kDropped = 3;

    std::int64_t offset = 0;
    std::int64_t timestamp_ms = -1;
    std::optional<Slice> id = {};
    std::optional<Slice> key = {};
    std::optional<Slice> value = {};
    std::vector<Header> headers = {};
    std::int32_t size_bytes = 0;  // of the whole key, value and headers
    bool is_cut = false;
    std::int8_t state = ListJobsRequest::kReady;  // a cancelled job that is still locked is kFinished
    std::int8_t why = 0;                          // it waits; 0: it does not
    std::int8_t outcome = -1;                     // of a finished job; -1: it is forgotten
    std::int16_t delivery_count = 0;              // likewise
    std::int64_t due_ms = -1;
    std::string worker = {};
    std::int64_t lock_ends_ms = -1;
    std::string last_error = {};
    std::string trace = {};  // the whole text of the last error, if that is longer; only with a whole value
    std::optional<Slice> progress = {};
    // These come with a whole value: from the queue while the result is on its way, and then from the topic of results.
    std::int64_t ended_ms = -1;
    std::optional<Slice> result = {};
    std::string result_error = {};
    // This is the history_text() of the job. It comes with a whole value.
    std::string history = {};
    // These two are of the running or last try.
    std::int64_t started_ms = -1;
    std::int64_t run_ms = -1;
    bool has_no_result = false;  // the job is finished, and the topic of results need not be asked
    // The job is in a queue, and ListSteps has steps for it.
    bool has_steps = false;

    // Jobs without a fixed due time come last.
    std::int64_t place_ms() const {
      return why == kDelay || why == kBackOff || (waits_for_step() && due_ms >= 0) ? due_ms : INT64_MAX;
    }
    bool waits_for_step() const { return why >= kSleep && why <= kChildren; }

    friend bool operator==(const Job&, const Job&) = default;
    template <class V>
    void fields(V& v) {
      v("offset", offset);
      v("timestamp_ms", timestamp_ms);
      v("id", id);
      v("key", key);
      v("value", value);
      v("headers", headers);
      v("size_bytes", size_bytes);
      v("is_cut", is_cut);
      v("state", state);
      v("why", why);
      v("outcome", outcome);
      v("delivery_count", delivery_count);
      v("due_ms", due_ms);
      v("worker", worker);
      v("lock_ends_ms", lock_ends_ms);
      v("last_error", last_error);
      v.tagged("trace", trace, 0, since(0));
      v.tagged("progress", progress, 4, since(0));
      v.tagged("ended_ms", ended_ms, 5, since(0), std::int64_t{-1});
      v.tagged("result", result, 6, since(0));
      v.tagged("result_error", result_error, 7, since(0));
      v.tagged("history", history, 8, since(0));
      v.tagged("started_ms", started_ms, 9, since(0), std::int64_t{-1});
      v.tagged("run_ms", run_ms, 10, since(0), std::int64_t{-1});
      v.tagged("has_no_result", has_no_result, 11, since(0));
      v.tagged("has_steps", has_steps, 20, since(0));
    }
  };

  struct Count {
    std::string error = {};
    std::int64_t jobs = 0;
    // This is the error_place() of one of the jobs.
    std::string place = {};

    friend bool operator==(const Count&, const Count&) = default;
    template <class V>
    void fields(V& v) {
      v("error", error);
      v("jobs", jobs);
      v.tagged("place", place, 0, since(0));
    }
  };

  ErrorCode error_code = ErrorCode::kNone;  // INVALID_TOPIC_EXCEPTION: the topic is not a queue
  std::vector<Job> jobs = {};               // about 1 MiB at most, or one job
  // -1: there are no more. A page with a cursor may be empty, as while a new leader reads the ids.
  std::int64_t cursor = -1;
  std::int64_t cursor_ms = 0;      // with sorts_by_due: no further job comes before this time and the cursor
  std::int64_t end_offset = 0;     // the high watermark
  std::vector<Count> counts = {};  // by last error

  friend bool operator==(const ListJobsResponse&, const ListJobsResponse&) = default;
  template <class V>
  void fields(V& v) {
    v("error_code", error_code);
    v("jobs", jobs);
    v("cursor", cursor);
    v.tagged("cursor_ms", cursor_ms, 0, since(0));
    v.tagged("end_offset", end_offset, 1, since(0));
    v.tagged("counts", counts, 2, since(0));
  }
};

}  // namespace kontiki::kafka
