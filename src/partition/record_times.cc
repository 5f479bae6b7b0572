#include "partition/record_times.h"

#include "model/child_jobs.h"
#include "model/job_batch_headers.h"
#include "model/job_option_headers.h"
#include "model/priority.h"
#include "model/record_headers.h"
#include "partition/moves.h"

#include <algorithm>

namespace kontiki::partition {

RecordTimes RecordTimes::of(const RecordBatchView::Record& record) {
  RecordTimes times;
  for_each_header(record, [&](const RecordHeader& header) {
    auto* known = header.name == kDeliveryTimeHeader    ? &times.delivery_time_ms
                  : header.name == kDeliveryDelayHeader ? &times.delivery_delay_ms
                  : header.name == kTtlHeader           ? &times.ttl_ms
                                                        : nullptr;
    times.has_other_headers |= known == nullptr;
    if (known == nullptr && is_batch_header(header.name)) {
      times.has_batch_headers = true;
      times.is_follower |= header.name == kAfterHeader;
    }
    times.has_priority |= header.name == kPriorityHeader;
    times.has_unique_id |= header.name == kUniqueIdHeader;
    times.has_own_tries |= header.name == kTriesHeader;
    times.is_child |= header.name == kCallHeader;
    if (header.name == kKeepsPlaceHeader)
      times.keeps_place = as_text(header.value.value_or(Bytes())) != "false";
    if (known == nullptr) return;
    *known = read_milliseconds(header.value.value_or(Bytes()));
    times.has_headers = true;
  });
  return times;
}

std::int64_t RecordTimes::due_ms(std::int64_t arrival_ms) const {
  return std::max(delivery_time_ms.value_or(0), delivery_delay_ms ? arrival_ms + *delivery_delay_ms : 0);
}

JobTimes JobTimes::of(LogId partition, const RecordBatchView& batch, const RecordBatchView::Record& record,
                      const RecordTimes& times) {
  JobTimes job;
  job.timestamp_ms = std::clamp<std::int64_t>(
      batch.is_log_append_time() ? batch.max_timestamp() : record.timestamp, -1, kTooLargeMs);
  if (!times.delivery_time_ms && !times.delivery_delay_ms) return job;
  // A record that another partition has moved here has done its waiting there.
  const bool is_moved_in = move_number(batch) && batch.producer_id() != move_stamp(partition, 0).id;
  // A mirrored one may be a job that its queue has carried, and that still waits.
  if (is_moved_in && batch.producer_id() == copied_move_stamp().id)
    job.due_ms = times.delivery_time_ms.value_or(0);
  if (is_moved_in) return job;
  job.due_ms = times.due_ms(std::max<std::int64_t>(job.timestamp_ms, 0));
  const std::int64_t with_key_ms = times.keeps_place ? kInPlaceWithKeyMs : 0;
  job.has_long_delay = job.due_ms - job.timestamp_ms > (record.key ? with_key_ms : kInPlaceMs);
  return job;
}

std::optional<std::int64_t> expires_ms(const RecordTimes& times, std::int64_t timestamp_ms,
                                       std::int64_t due_ms) {
  const std::int64_t since_ms =
      std::max({timestamp_ms, times.delivery_time_ms.value_or(-1), due_ms > 0 ? due_ms : -1});
  if (!times.ttl_ms || since_ms < 0) return std::nullopt;
  return since_ms + *times.ttl_ms;
}

std::optional<std::string> mistake_in_times(const RecordBatchView::Record& record,
                                            const ObeyedTimes& obeyed) {
  std::optional<std::string> of_time, of_delay, of_ttl;
  for_each_header(record, [&](const RecordHeader& header) {
    std::optional<std::string>* last = obeyed.delays && header.name == kDeliveryTimeHeader    ? &of_time
                                       : obeyed.delays && header.name == kDeliveryDelayHeader ? &of_delay
                                       : obeyed.ttl && header.name == kTtlHeader              ? &of_ttl
                                                                                              : nullptr;
    if (last != nullptr) *last = mistake_in_time(header, obeyed.is_queue);
  });
  return of_time ? of_time : of_delay ? of_delay : of_ttl;
}

}  // namespace kontiki::partition
