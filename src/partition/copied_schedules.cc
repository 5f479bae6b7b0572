// The jobs of schedules in a mirror's copy. Each tells the copy that its time is done, so a promotion repeats no time.
#include "base/fnv.h"
#include "model/time_headers.h"
#include "partition/moves.h"
#include "partition/scheduled_jobs.h"

#include <algorithm>

namespace kontiki::partition {
namespace {

constexpr std::uint64_t kFirstCopiedSchedule = std::uint64_t{1} << 58;

}  // namespace

bool is_scheduled_job(const RecordBatchView& batch) {
  return move_number(batch) && batch.producer_id() > schedule_stamp(Index(0), 0).id &&
         batch.codec() == Codec::kNone;
}

Index copied_schedule_id(std::string_view name) {
  return Index(kFirstCopiedSchedule + fnv1a(as_bytes(name)) % kFirstCopiedSchedule);
}

bool is_copied_schedule_id(Index schedule) {
  return schedule.value >= kFirstCopiedSchedule;
}

std::string_view schedule_name_of(const RecordBatchView::Record& job) {
  Bytes name = job.key.value_or(Bytes());
  for_each_header(job, [&name](const RecordHeader& header) {
    if (header.name == kScheduleNameHeader) name = header.value.value_or(Bytes());
  });
  return as_text(name);
}

ProducerStamp copied_schedule_stamp(const RecordBatchView& job) {
  std::string_view name;
  job.for_each([&name](const RecordBatchView::Record& record) {
    name = schedule_name_of(record);
    return false;
  });
  return schedule_stamp(copied_schedule_id(name), static_cast<std::int64_t>(move_number(job).value_or(0)));
}

std::int64_t Moves::done_until(Index schedule, std::string_view name) const {
  return std::max(done_until(schedule), last_time_of(copied_schedule_id(name)));
}

}  // namespace kontiki::partition
