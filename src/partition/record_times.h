// What the headers of time_headers.h mean for a record in a partition. Pure.
#pragma once

#include "model/ids.h"
#include "model/record_batch.h"
#include "model/time_headers.h"

#include <cstdint>
#include <optional>
#include <string>

namespace kontiki::partition {

// Of several headers with one name the last counts.
struct RecordTimes {
  // None also if the header cannot be read.
  std::optional<std::int64_t> delivery_time_ms;
  std::optional<std::int64_t> delivery_delay_ms;
  std::optional<std::int64_t> ttl_ms;
  bool has_headers = false;  // one of the three, readable or not
  bool has_other_headers = false;
  // These two are about the headers of job_batch_headers.h, which count among the other headers.
  bool has_batch_headers = false;
  bool is_follower = false;
  // These count among the other headers, too.
  bool has_priority = false;
  bool has_unique_id = false;
  bool has_own_tries = false;
  bool is_child = false;
  bool keeps_place = true;  // by kKeepsPlaceHeader

  static RecordTimes of(const RecordBatchView::Record& record);
  // The later of the two delivery headers; 0 without them.
  std::int64_t due_ms(std::int64_t arrival_ms) const;
};

// The times of a job in a queue. They follow from its batch alone, so all leaders and all groups find the same.
struct JobTimes {
  // A longer delay is a long one, and so is each that gives up its place. Such a job holds up no other, and joins the end of its key's order when it is due.
  static constexpr std::int64_t kInPlaceMs = 60'000;
  static constexpr std::int64_t kInPlaceWithKeyMs = kontiki::kInPlaceWithKeyMs;

  std::int64_t timestamp_ms = 0;
  std::int64_t due_ms = 0;  // 0: at once
  bool has_long_delay = false;

  // `partition` has the batch.
  static JobTimes of(LogId partition, const RecordBatchView& batch, const RecordBatchView::Record& record,
                     const RecordTimes& times);
};

// The last moment of a record with a ttl, which counts from the later of the two times. None: it does not expire.
std::optional<std::int64_t> expires_ms(const RecordTimes& times, std::int64_t timestamp_ms,
                                       std::int64_t due_ms);

// Which headers with times a topic obeys.
struct ObeyedTimes {
  bool delays = false;
  bool ttl = false;
  bool is_queue = false;
};
// A sentence for the producer, if such a header cannot be read or looks like a mistake.
std::optional<std::string> mistake_in_times(const RecordBatchView::Record& record, const ObeyedTimes& obeyed);

}  // namespace kontiki::partition
