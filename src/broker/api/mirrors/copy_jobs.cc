// CopyJobs (API key 32035): gives a copy the state of its source's share groups and waiting records. Asked of the
// partition's leader.

#include "kafka/messages/copy_jobs.h"

#include "broker/admin/admin_error.h"
#include "broker/api/mirrors/copy_place.h"
#include "broker/api/queues/queue_request.h"
#include "broker/api/queues/set_unfinished.h"
#include "broker/queue/job_facts.h"
#include "broker/queue/share_host.h"

#include <algorithm>
#include <iterator>
#include <limits>
#include <memory>
#include <optional>
#include <utility>

namespace kontiki::broker {
namespace {

using kafka::CopyJobsRequest;
using kafka::ErrorCode;

// The part of a group's page that lies within the copy.
kafka::SetUnfinishedRequest page_within(const CopyJobsRequest& request, Offset start, Offset end) {
  kafka::SetUnfinishedRequest page;
  page.from_offset = std::clamp(request.from_offset, start.value, end.value);
  page.end_offset = std::clamp(request.end_offset, start.value, end.value);
  for (kafka::UnfinishedRun run : request.runs) {
    run.first_offset = std::max(run.first_offset, page.from_offset);
    run.last_offset = std::min(run.last_offset, page.end_offset - 1);
    // The job became due behind the copy's end, so it still waits here.
    if (run.rank_offset > end.value) run = {run.first_offset, run.last_offset};
    if (run.first_offset <= run.last_offset) page.runs.push_back(run);
  }
  return page;
}

// The first job that is unfinished at the source, and finished here.
std::optional<Offset> first_rewound(const share::Window& window, const kafka::SetUnfinishedRequest& page) {
  for (const kafka::UnfinishedRun& run : page.runs)
    for (Offset at(run.first_offset); at.value <= run.last_offset;) {
      const share::Part part = window.part_from(at);
      if (at < window.start() || part.state == share::State::kFinished) return at;
      if (part.last.value >= run.last_offset) break;
      at = part.last + 1;
    }
  return std::nullopt;
}

partition::WaitingRecord waiting_record_of(const CopyJobsRequest::Waiting& waiting) {
  return {waiting.due_ms, Offset(waiting.offset), static_cast<std::uint32_t>(waiting.bytes)};
}

bool is_sound_waiting_page(const CopyJobsRequest& request) {
  std::pair before(request.after_due_ms, request.after_offset);
  for (const CopyJobsRequest::Waiting& one : request.waiting) {
    const std::pair place(one.due_ms, one.offset);
    if (one.offset < 0 || one.due_ms < 0 || one.bytes < 0 || place <= before) return false;
    before = place;
  }
  return request.waiting.size() <= CopyJobsRequest::kWaitingMax;
}

// One request, on the partition's shard. Each step proposes one command, and the next one looks at its result.
class JobsCopy : public std::enable_shared_from_this<JobsCopy> {
 public:
  using Done = std::move_only_function<void(kafka::CopyJobsResponse)>;
  JobsCopy(ShardContext& shard, LogId partition, CopyJobsRequest request, std::int64_t deadline_us, Done done)
      : shard_(shard),
        partition_(partition),
        request_(std::move(request)),
        deadline_us_(deadline_us),
        done_(std::move(done)) {}

  void step() {
    const auto copy = copy_partition(shard_.cluster(), request_.topic_id, request_.partition);
    if (!copy || *copy != partition_) return finish(copy ? ErrorCode::kUnknownTopicId : copy.error());
    PartitionHost* host = serving_host(shard_, partition_);
    if (host == nullptr) return finish(ErrorCode::kNotLeaderOrFollower);
    if (!host->takes_copied()) return finish(ErrorCode::kPolicyViolation);
    if (shard_.clock().monotonic_us() >= deadline_us_) return finish(ErrorCode::kRequestTimedOut);
    if (!request_.facts.kind.empty())
      return set_facts(shard_, *host, request_.facts, deadline_us_,
                       [self = shared_from_this()](ErrorCode error) { self->finish(error); });
    request_.group_id.empty() ? set_waiting(*host) : set_group(*host);
  }

 private:
  void finish(ErrorCode error) { done_({error, has_begun_anew_}); }

  // For the end of a command. The log may be applying then.
  auto then_step() {
    return [self = shared_from_this()](ErrorCode error) {
      if (error != ErrorCode::kNone) return self->finish(error);
      self->shard_.executor().post([self] { self->step(); });
    };
  }

  void set_group(PartitionHost& host) {
    const auto page = page_within(request_, host.log_start(), host.partition().high_watermark());
    auto parts = parts_of_page(page, shard_.clock().wall_ms(), shard_.cluster().level());
    if (!parts || request_.runs.size() > kafka::kUnfinishedRunsMax) return finish(ErrorCode::kInvalidRequest);
    ShareHost& sharing = *host.share();
    const share::Window* window = sharing.window(request_.group_id);
    if (window == nullptr) return sharing.reset(request_.group_id, host.log_start(), then_step());
    if (const auto rewound = first_rewound(*window, page)) {
      has_begun_anew_ = true;
      return sharing.reset(request_.group_id, std::min(*rewound, window->start()), then_step());
    }
    sharing.job_admin().set_jobs(
        request_.group_id, std::move(*parts),
        [self = shared_from_this()](ErrorCode error) { self->finish(error); }, ranks_of_page(page));
  }

  // Records beyond the copy's end may wait, too. The promotion drops those that lie behind the scheduled end.
  void set_waiting(PartitionHost& host) {
    if (!is_sound_waiting_page(request_)) return finish(ErrorCode::kInvalidRequest);
    const partition::Moves& moves = host.partition().moves();
    std::vector<partition::WaitingRecord> wanted;
    std::ranges::transform(request_.waiting, std::back_inserter(wanted), waiting_record_of);
    const bool is_last = request_.scheduled_end >= 0;
    partition::CancelRecords over;
    over.records = moves.waiting().after(
        {request_.after_due_ms, Offset(request_.after_offset), std::numeric_limits<std::uint32_t>::max()},
        wanted.size() + CopyJobsRequest::kWaitingMax);
    std::erase_if(over.records, [&](const partition::WaitingRecord& record) {
      const bool is_beyond =
          !is_last && (wanted.empty() || std::pair(record.due_ms, record.offset) >
                                             std::pair(wanted.back().due_ms, wanted.back().offset));
      return is_beyond || std::ranges::binary_search(wanted, record);
    });
    if (!over.records.empty()) return void(host.propose(over, deadline_us_, then_step()));

    const Offset scheduled = std::min(Offset(request_.scheduled_end), host.partition().high_watermark());
    partition::ScheduleRecords schedule{std::max(moves.scheduled_end(), scheduled), std::move(wanted)};
    std::erase_if(schedule.records, [&](const partition::WaitingRecord& record) {
      return record.offset < host.log_start() || moves.waiting().contains(record);
    });
    if (schedule.records.empty() && schedule.end == moves.scheduled_end()) return finish(ErrorCode::kNone);
    if (std::ssize(moves.waiting()) >= 2 * partition::kWaitingRecordsMax)
      return finish(ErrorCode::kRequestTimedOut);
    std::ranges::sort(schedule.records, {}, &partition::WaitingRecord::offset);
    host.propose(schedule, deadline_us_,
                 [self = shared_from_this()](ErrorCode error) { self->finish(error); });
  }

  ShardContext& shard_;
  const LogId partition_;
  const CopyJobsRequest request_;
  const std::int64_t deadline_us_;
  Done done_;
  bool has_begun_anew_ = false;
};

void copy_jobs(ShardContext& at, LogId partition, CopyJobsRequest request, std::int64_t deadline_us,
               JobsCopy::Done done) {
  std::make_shared<JobsCopy>(at, partition, std::move(request), deadline_us, std::move(done))->step();
}

}  // namespace

void handle(const RequestContext& context, CopyJobsRequest request,
            Respond<kafka::CopyJobsResponse> respond) {
  if (!request.earlier_ids.empty()) {
    return context.shard.submit(metadata::NoteLineage{request.topic_id, std::move(request.earlier_ids)},
                                admin_timeout_us(request.timeout_ms),
                                [answer = std::move(respond)](const SubmitResult& result) mutable {
                                  answer({explain(result).code});
                                });
  }
  serve_at_partition(context.shard, std::move(request), std::move(respond), copy_jobs);
}

}  // namespace kontiki::broker
