// Kontiki's requests about schedules, all of version 0. Times are ms since 1970.
//
// ChangeSchedule (API key 32029) creates, replaces, deletes, pauses or resumes one. Any broker takes it. It takes the right to
// write to the schedule's queue. A change of another user's schedule also takes the right to delete the queue.
// ListSchedules (32031) gives a page of those whose queue the user may describe. Any broker takes it.
// ScheduleTimes (32038) gives the last and next times of those whose partitions the broker leads.
// RunSchedule (32044) adds a schedule's job now. Its partition's leader takes it, with the right to write.
#pragma once

#include "base/slice.h"
#include "base/uuid.h"
#include "kafka/api.h"
#include "kafka/error.h"
#include "kafka/field.h"

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace kontiki::kafka {

inline constexpr std::string_view kScheduleDetailsNeedLevel =
    "a key or a priority needs the feature level 13; upgrade all brokers first";

struct Schedule {
  std::string name = {};
  std::string queue = {};
  std::int32_t partition = -1;  // in a creation, -1 lets the name choose it as a key
  std::string cron = {};        // empty: it has an interval
  std::int64_t every_ms = 0;
  std::string zone = {};            // in a creation, empty means UTC
  std::optional<Slice> value = {};  // text; null unless the user may read the queue
  std::int64_t created_ms = -1;     // intervals count from here. In a creation, -1 means now
  bool paused = false;
  std::int64_t next_ms = -1;  // only in answers; -1 while it is paused, or the broker lacks its zone
  bool skips_unfinished = false;
  // The next three need the feature level 13. Only a user who may read the queue sees the key and the creator.
  std::string key = {};       // of its jobs; empty: its name
  std::string priority = {};  // the name of a level; empty: normal
  std::string creator = {};   // a user, or empty. In a creation it counts only for a restore or a mirror

  friend bool operator==(const Schedule&, const Schedule&) = default;
  template <class V>
  void fields(V& v) {
    v("name", name);
    v("queue", queue);
    v("partition", partition);
    v("cron", cron);
    v("every_ms", every_ms);
    v("zone", zone);
    v("value", value);
    v("created_ms", created_ms);
    v("paused", paused);
    v("next_ms", next_ms);
    v.tagged("skips_unfinished", skips_unfinished, 0, since(0));
    v.tagged("key", key, 1, since(0));
    v.tagged("priority", priority, 2, since(0));
    v.tagged("creator", creator, 3, since(0));
  }
};

struct ChangeScheduleRequest {
  static constexpr std::string_view kCreate = "create";
  static constexpr std::string_view kDelete = "delete";
  static constexpr std::string_view kPause = "pause";
  static constexpr std::string_view kResume = "resume";
  static constexpr std::string_view kReplace = "replace";  // or create

  std::string action = {};
  Schedule schedule = {};    // all actions but kCreate and kReplace take only its name
  std::int64_t now_ms = -1;  // by the client's clock, which confirms that of a broker after a long outage
  // A mirror names the copy whose schedule it changes. That takes the right to alter the cluster.
  Uuid copy_id = {};

  friend bool operator==(const ChangeScheduleRequest&, const ChangeScheduleRequest&) = default;
  template <class V>
  void fields(V& v) {
    v("action", action);
    v("schedule", schedule);
    v("now_ms", now_ms);
    v.tagged("copy_id", copy_id, 9, since(0));
  }
};

struct ChangeScheduleResponse {
  // INVALID_REQUEST: the message names the field. DUPLICATE_RESOURCE: another schedule has the name.
  // UNKNOWN_TOPIC_OR_PARTITION: there is no such queue. RESOURCE_NOT_FOUND: there is no such schedule.
  ErrorCode error_code = ErrorCode::kNone;
  std::string error_message = {};                // for people; may be empty
  Schedule schedule = {};                        // as it is now, or was before its deletion
  bool changed = false;                          // false: the request was a repeat
  std::vector<std::int64_t> next_times_ms = {};  // three, or none if it is paused or deleted

  friend bool operator==(const ChangeScheduleResponse&, const ChangeScheduleResponse&) = default;
  template <class V>
  void fields(V& v) {
    v("error_code", error_code);
    v("error_message", error_message);
    v("schedule", schedule);
    v("changed", changed);
    v("next_times_ms", next_times_ms);
  }
};

struct ListSchedulesRequest {
  std::string name = {};   // only this one; empty: all
  std::string queue = {};  // only those of this queue; empty: of all
  std::string after = {};  // the last name of the page before

  friend bool operator==(const ListSchedulesRequest&, const ListSchedulesRequest&) = default;
  template <class V>
  void fields(V& v) {
    v("name", name);
    v("queue", queue);
    v("after", after);
  }
};

struct ListSchedulesResponse {
  ErrorCode error_code = ErrorCode::kNone;
  std::vector<Schedule> schedules = {};  // by name
  bool has_more = false;                 // then this page is not empty

  friend bool operator==(const ListSchedulesResponse&, const ListSchedulesResponse&) = default;
  template <class V>
  void fields(V& v) {
    v("error_code", error_code);
    v("schedules", schedules);
    v("has_more", has_more);
  }
};

struct ScheduleTimesRequest {
  static constexpr std::size_t kNamesMax = 1000;

  std::vector<std::string> names = {};

  friend bool operator==(const ScheduleTimesRequest&, const ScheduleTimesRequest&) = default;
  template <class V>
  void fields(V& v) {
    v("names", names);
  }
};

struct ScheduleTimesResponse {
  struct Times {
    std::string name = {};
    std::int64_t last_ms = -1;    // the planned time of its newest job; -1: it has made none
    std::int64_t next_ms = -1;    // as in Schedule. It is in the past while the job cannot be made
    std::int64_t skipped_ms = 0;  // the newest time that was skipped; 0: none
    bool is_of_copy = false;      // it rests until its queue is promoted

    friend bool operator==(const Times&, const Times&) = default;
    template <class V>
    void fields(V& v) {
      v("name", name);
      v("last_ms", last_ms);
      v("next_ms", next_ms);
      v.tagged("skipped_ms", skipped_ms, 0, since(0));
      v.tagged("is_of_copy", is_of_copy, 9, since(0));
    }
  };

  ErrorCode error_code = ErrorCode::kNone;
  std::vector<Times> schedules = {};  // without those that are unknown, or that this broker does not lead

  friend bool operator==(const ScheduleTimesResponse&, const ScheduleTimesResponse&) = default;
  template <class V>
  void fields(V& v) {
    v("error_code", error_code);
    v("schedules", schedules);
  }
};

struct RunScheduleRequest {
  std::string topic = {};
  std::int32_t partition = 0;
  std::string name = {};
  // 0 only asks for `runs`. One more than `runs` adds the job, so a repeat adds no second one.
  std::int64_t run = 0;
  std::int32_t timeout_ms = 4000;

  friend bool operator==(const RunScheduleRequest&, const RunScheduleRequest&) = default;
  template <class V>
  void fields(V& v) {
    v("topic", topic);
    v("partition", partition);
    v("name", name);
    v("run", run);
    v("timeout_ms", timeout_ms);
  }
};

struct RunScheduleResponse {
  ErrorCode error_code = ErrorCode::kNone;  // RESOURCE_NOT_FOUND: the partition has no such schedule
  std::string error_message = {};           // for people; may be empty
  std::int64_t runs = 0;                    // so far

  friend bool operator==(const RunScheduleResponse&, const RunScheduleResponse&) = default;
  template <class V>
  void fields(V& v) {
    v("error_code", error_code);
    v("error_message", error_message);
    v("runs", runs);
  }
};

}  // namespace kontiki::kafka
