// JobIndexes: takes wait while a job of a higher priority may be on its way into memory. See docs/design/queues.md.

#include "broker/queue/job_indexes.h"
#include "broker/replicas/partition_host.h"

namespace kontiki::broker {
namespace {

constexpr std::int64_t kTakesWaitMsMax = 2'000;

}  // namespace

share::NextJobs JobIndexes::next_jobs(const std::string& group, Offset end) {
  Reading& reading = readings_.at(group);
  const std::set<Offset> none;
  const share::NextJobs next =
      reading.pager->next_jobs(turn(group, none), {host_.log_start(), end - 1}, end_of(reading.rules));
  if (!next.must_wait) {
    // Workers that have emptied the memory of an index that is still behind do not wait once more.
    if (next.priority || leader_.index(group)->end() >= end_of(reading.rules))
      reading.takes_wait_since_ms.reset();
    return next;
  }
  if (!reading.takes_wait_since_ms) reading.takes_wait_since_ms = steady_ms();
  return steady_ms() - *reading.takes_wait_since_ms < kTakesWaitMsMax
             ? next
             : share::NextJobs{.priority = next.priority};
}

bool JobIndexes::ends_wait_of_takes(const std::string& group) {
  const Reading& reading = readings_.at(group);
  if (!reading.takes_wait_since_ms) return false;
  next_jobs(group, end_of(reading.rules));
  return !reading.takes_wait_since_ms;
}

}  // namespace kontiki::broker
