#include "broker/queue/schedules/last_jobs.h"

#include "broker/replicas/log_walk.h"
#include "broker/shard/shard_context.h"
#include "kafka/job_headers.h"
#include "metadata/names.h"
#include "model/record_headers.h"
#include "model/time_headers.h"
#include "partition/scheduled_jobs.h"
#include "share/standing.h"

#include <algorithm>
#include <utility>

namespace kontiki::broker {

void LastJobs::catch_up(std::move_only_function<void(kafka::ErrorCode)> done) {
  if (jobs_.size() > 2 * swept_size_) {
    std::erase_if(jobs_, [this](const auto& one) { return !is_open(one.second); });
    swept_size_ = jobs_.size();
  }
  const Offset end = host_.partition().high_watermark();
  const auto next = [weak = weak_from_this(), end](const PartitionHost&, Offset from) {
    const auto self = weak.lock();
    return self ? self->next_to_read(std::min(from, end)) : end;
  };
  const auto visit = [weak = weak_from_this()](Offset job, const RecordBatchView::Record& record) {
    if (const auto self = weak.lock()) self->note(job, record);
    return true;
  };
  walk_log(
      shard_, host_.id(),
      {read_end_, end, share::kNoDeadline, next, visit,
       [answer_to = std::move(done)](PartitionHost*, kafka::ErrorCode error) mutable { answer_to(error); }});
}

bool LastJobs::is_unfinished(const std::string& schedule) const {
  const auto at = jobs_.find(schedule);
  return at != jobs_.end() && is_open(at->second);
}

bool LastJobs::is_open(Offset job) const {
  const share::Window* window = host_.partition().share_groups().find(host_.name().topic);
  const share::State state = window == nullptr ? share::State::kAvailable : window->part_from(job).state;
  return job >= host_.log_start() && state != share::State::kFinished && state != share::State::kArchiving;
}

Offset LastJobs::next_to_read(Offset from) {
  read_end_ = from;
  const share::Window* window = host_.partition().share_groups().find(host_.name().topic);
  return window == nullptr ? from : share::next_unfinished(*window, from);
}

void LastJobs::note(Offset job, const RecordBatchView::Record& record) {
  bool is_scheduled = false, is_redriven = false;
  for_each_header(record, [&](const RecordHeader& header) {
    is_scheduled |= header.name == kScheduleTimeHeader;
    is_redriven |= header.name == kafka::kRedrivesHeader;
  });
  const std::string_view name = partition::schedule_name_of(record);
  if (!is_scheduled || !metadata::is_valid_topic_name(name) || !is_open(job)) return;
  if (jobs_.size() >= metadata::kSchedulesMax && shard_.cluster().schedules().find(name) == nullptr) return;
  Newest& newest = jobs_[std::string(name)];
  (is_redriven ? newest.redriven : newest.added) = job;
}

}  // namespace kontiki::broker
