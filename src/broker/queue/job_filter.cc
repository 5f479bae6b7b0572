#include "broker/queue/job_filter.h"

#include "broker/queue/job_search.h"
#include "broker/queue/page_walk.h"
#include "broker/queue/share_host.h"
#include "broker/queue/steps/shown_waits.h"
#include "broker/replicas/partition_host.h"
#include "broker/shard/shard_context.h"
#include "kafka/job_headers.h"
#include "model/error_line.h"
#include "model/message_runs.h"

#include <algorithm>
#include <iterator>
#include <map>
#include <memory>
#include <set>
#include <utility>

namespace kontiki::broker {
namespace {

using kafka::ErrorCode;
using share::Why;

constexpr std::size_t kFilterCandidatesMax = 16'384;  // of one request that counts, or looks for a key
constexpr std::size_t kFirstSiftedJobs = 32;

// One request. Its callbacks own it. It chooses the first *candidates* behind the cursor by the window, the index and the
// pages. It sifts them by their records if that is needed. A search by offsets then describes the matches.
class JobFilter : public std::enable_shared_from_this<JobFilter> {
 public:
  JobFilter(ShardContext& shard, LogId partition, kafka::ListJobsRequest request, std::int64_t deadline_us,
            JobsFiltered done)
      : shard_(shard),
        partition_(partition),
        request_(std::move(request)),
        deadline_us_(deadline_us),
        done_(std::move(done)) {}

  void begin(PartitionHost* host) {
    if (host == nullptr) return done_({.error_code = ErrorCode::kNotLeaderOrFollower});
    end_ = look().end;
    if (request_.state == kafka::ListJobsRequest::kUnfinished) {
      offer_unfinished(*host);
      return sift(kFirstSiftedJobs);
    }
    // Jobs that the leader has not read yet would be missed.
    if (host->queue_settings().delays_jobs() && view_->index != nullptr &&
        view_->index->end() < view_->stable_end && shard_.clock().monotonic_us() >= known_by_us())
      return done_({.error_code = ErrorCode::kRequestTimedOut});
    const auto self = shared_from_this();
    const auto visit = [self](const share::Page& page, const share::Row& row) {
      self->offer(row.offset, share::standing_of(*self->view_, page, row));
    };
    const auto walked = [self](PartitionHost* still, ErrorCode error) {
      if (still == nullptr) return self->done_({.error_code = error});
      self->offer_in_memory(self->look());
      self->sift(kFirstSiftedJobs);
    };
    walk_pages(shard_, partition_,
               {request_.topic, deadline_us_, [self](const share::Page& page) { return self->wants(page); },
                visit, walked});
  }

  std::int64_t known_by_us() const { return (began_us_ + deadline_us_) / 2; }

 private:
  using Place = std::pair<std::int64_t, Offset>;  // the time is 0 unless the request sorts by it

  // Only while this broker leads. The view is valid until the task ends.
  const share::JobView& look() {
    return view_.emplace(shard_.host(partition_)->share()->view_of(request_.topic));
  }
  MessageRuns runs_from(Offset from) const {
    return {shard_.host(partition_)->partition().gaps(), from, end_};
  }
  bool wants(Why why) const { return request_.why == 0 || static_cast<Why>(request_.why) == why; }
  // A job that waits in a step is backing off in the window.
  bool wants_back_offs() const {
    return wants(Why::kBackOff) || wants(Why::kSleep) || wants(Why::kSignal) || wants(Why::kChildren);
  }
  bool is_beyond(const Place& place) const { return next_ && place >= *next_; }

  Place place_of(Offset job, Why why, std::int64_t due_ms) const {
    if (!request_.sorts_by_due) return {0, job};
    const kafka::ListJobsResponse::Job shown{.why = static_cast<std::int8_t>(why), .due_ms = due_ms};
    return {shown.place_ms(), job};
  }

  bool wants(const share::Page& page) {
    const share::PageSummary& all = page.summary;
    // Delayed jobs and followers may share a page.
    const bool is_of_keys = page.wait == share::Wait::kKey;
    const Why first = is_of_keys ? Why::kKey : share::why_of(page.wait, all.first_due_ms);
    const Why last = is_of_keys ? Why::kKey : share::why_of(page.wait, all.last_due_ms);
    const bool is_of_back_offs = page.wait == share::Wait::kBackOff;
    const bool may_be_endless = is_of_back_offs && is_endless_wait(all.last_due_ms, shard_.clock().wall_ms());
    return (wants(first) || wants(last) || (is_of_keys && wants(Why::kKeyLimit)) ||
            (is_of_back_offs && wants_back_offs())) &&
           place_of(all.highest, last, may_be_endless ? INT64_MAX : all.last_due_ms) >= from_ &&
           !is_beyond(place_of(all.lowest, first, all.first_due_ms)) &&
           share::may_have(look(), page, share::JobState::kWaiting);
  }

  // The first offset from this one on that the request's batch has. It is share::kOffsetMax if there is none.
  Offset next_in_batch(Offset from) const {
    if (!request_.batch) return from;
    const partition::JobBatches& batches = shard_.host(partition_)->partition().batches();
    const auto batch = batches.find(*request_.batch);
    const auto run = batch ? batches.runs(request_.of_followers).next_of(*batch, from) : std::nullopt;
    return run ? run->first : share::kOffsetMax;
  }

  void keep(const Place& place) {
    candidates_.insert(place);
    if (candidates_.size() > candidates_max_)
      next_ = candidates_.extract(std::prev(candidates_.end())).value();
  }

  // False if the job lies behind the last candidate.
  bool offer(Offset job, share::Standing standing) {
    if (standing.why == Why::kBackOff)
      tell_wait_in_step(shard_.host(partition_)->partition().steps(), job, view_->now.wall_ms, standing);
    const Place place = place_of(job, standing.why, standing.due_ms);
    if (is_beyond(place)) return false;
    if (standing.state == share::JobState::kWaiting && wants(standing.why) && place >= from_ &&
        job >= view_->start && job < end_ && next_in_batch(job) == job &&
        (!request_.error || standing.error == *request_.error))
      keep(place);
    return true;
  }

  void offer_in_memory(const share::JobView& view) {
    const Offset first = request_.sorts_by_due ? view.start : std::max(view.start, from_.second);
    const auto offer_job = [&](Offset job) { return offer(job, share::standing_of(view, job)); };
    if (wants_back_offs() && view.window.backing_off_records() > 0)
      for (const auto& [range_first, range] : view.window.ranges())
        for (Offset job = std::max(range_first, first);
             range.state == share::State::kBackingOff && job <= range.last; ++job)
          if (!offer_job(job) && !request_.sorts_by_due) break;
    for (const bool behind_key : {false, true}) {
      const bool is_wanted =
          behind_key ? wants(Why::kKey) || wants(Why::kKeyLimit) : wants(Why::kDelay) || wants(Why::kBatch);
      if (view.index == nullptr || !is_wanted) continue;
      for (Offset job = view.index->next_waiting(behind_key, first, end_); job < end_;
           job = view.index->next_waiting(behind_key, job + 1, end_))
        if (!offer_job(job) && !request_.sorts_by_due) break;
    }
    // A job behind an open transaction has not failed yet.
    if (!wants(Why::kTransaction) || (request_.error && !request_.error->empty())) return;
    may_have_markers_ = view.stable_end < end_;
    for (const auto& [begin, end] :
         runs_from(std::max(view.stable_end, from_.first == INT64_MAX ? from_.second : first)))
      for (Offset job = begin; job < end; ++job)
        if (!offer_job(job)) return;
  }

  void offer_unfinished(PartitionHost& host) {
    const share::Window& window = view_->window;
    const Revocations& revocations = host.share()->revocations();
    may_have_markers_ = true;
    for (const auto& [begin, end] : runs_from(std::max(view_->start, from_.second)))
      for (Offset job = share::next_unfinished(window, next_in_batch(begin)); job < end && !next_;
           job = share::next_unfinished(window, next_in_batch(job + 1)))
        if (window.part_from(job).state != share::State::kArchiving && !revocations.is_revoked(job) &&
            next_in_batch(job) == job)
          keep({0, job});
  }

  // The steps double, so that small records are read in few of them, and large ones do not outlast the deadline.
  void sift(std::size_t count) {
    if (!request_.key && !(request_.only_counts && may_have_markers_)) matches_.merge(candidates_);
    const bool is_late = count > kFirstSiftedJobs &&
                         shard_.clock().monotonic_us() - began_us_ > (deadline_us_ - began_us_) / 8;
    if (candidates_.empty() || is_late || (!request_.only_counts && matches_.size() >= jobs_max_)) {
      if (!candidates_.empty()) next_ = *candidates_.begin();
      return request_.only_counts ? count_matches() : describe(jobs_max_);
    }
    sifted_.clear();
    for (; !candidates_.empty() && sifted_.size() < count; candidates_.erase(candidates_.begin()))
      sifted_[candidates_.begin()->second] = *candidates_.begin();
    const auto self = shared_from_this();
    const auto next = [self](const PartitionHost&, Offset from) {
      const auto at = self->sifted_.lower_bound(from);
      return at == self->sifted_.end() ? share::kOffsetMax : at->first;
    };
    const auto visit = [self](Offset job, const RecordBatchView::Record& record) {
      if (const auto at = self->sifted_.find(job); at != self->sifted_.end() && self->passes(record))
        self->matches_.insert(at->second);
      return true;
    };
    const auto walked = [self, count](PartitionHost* still, ErrorCode error) {
      still == nullptr ? self->done_({.error_code = error}) : self->sift(2 * count);
    };
    const auto enter = [self](const RecordBatchView& batch) {
      self->is_moved_ = partition::move_number(batch).has_value();
    };
    walk_log(shard_, partition_,
             {Offset(0), sifted_.rbegin()->first + 1, deadline_us_, next, visit, walked, enter});
  }

  bool passes(const RecordBatchView::Record& record) const {
    return (!is_moved_ || kafka::is_for_group(record, request_.topic)) &&
           (!request_.key || (record.key && as_text(*record.key) == request_.key->text()));
  }

  kafka::ListJobsResponse empty_answer() const {
    return {.cursor = next_ ? next_->second.value : -1,
            .cursor_ms = next_ ? next_->first : 0,
            .end_offset = end_.value};
  }

  void count_matches() {
    const share::JobNotes& notes = look().notes;
    std::map<std::string_view, kafka::ListJobsResponse::Count> by_error;
    for (const Place& place : matches_) {
      kafka::ListJobsResponse::Count& count = by_error[notes.error_of(place.second)];
      ++count.jobs;
      if (count.place.empty()) count.place = error_place(notes.trace_of(place.second));
    }
    kafka::ListJobsResponse response = empty_answer();
    for (const auto& [error, count] : by_error)
      response.counts.push_back({std::string(error), count.jobs, count.place});
    shard_.host(partition_)
        ->share()
        ->when_committed([self = shared_from_this(), counted = std::move(response)](ErrorCode error) mutable {
          counted.error_code = error;
          self->done_(std::move(counted));
        });
  }

  void describe(std::size_t count) {
    while (matches_.size() > count) next_ = matches_.extract(std::prev(matches_.end())).value();
    JobQuery query{.group = request_.topic,
                   .value_bytes_max = static_cast<std::size_t>(request_.value_bytes_max),
                   .deadline_us = deadline_us_};
    for (const Place& place : matches_) query.offsets.push_back(place.second);
    search_jobs(shard_, partition_, std::move(query),
                [self = shared_from_this()](PartitionHost* host, kafka::ListJobsResponse found) {
                  if (host == nullptr) return self->done_(std::move(found));
                  // The search cuts a large answer by offset, which may be another order.
                  if (found.cursor >= 0) return self->describe(found.jobs.size());
                  self->answer_with(found.jobs);
                });
  }

  // `jobs` are by offset. Some may have changed their state since they were chosen.
  void answer_with(std::vector<kafka::ListJobsResponse::Job>& jobs) {
    using Request = kafka::ListJobsRequest;
    kafka::ListJobsResponse response = empty_answer();
    for (const auto& [place_ms, offset] : matches_) {
      const auto job =
          std::ranges::lower_bound(jobs, offset.value, {}, &kafka::ListJobsResponse::Job::offset);
      if (job == jobs.end() || job->offset != offset.value || job->state > Request::kWaiting) continue;
      if (request_.state == Request::kWaiting &&
          (job->state != Request::kWaiting || !wants(static_cast<Why>(job->why))))
        continue;
      if (request_.sorts_by_due && (job->place_ms() == INT64_MAX) != (place_ms == INT64_MAX)) continue;
      if (request_.sorts_by_due && place_ms != INT64_MAX) job->due_ms = place_ms;
      response.jobs.push_back(*job);
      job->state = Request::kFinished;  // a job that has left a page meanwhile may have two places
    }
    done_(std::move(response));
  }

  ShardContext& shard_;
  const LogId partition_;
  const kafka::ListJobsRequest request_;
  const std::int64_t deadline_us_;
  JobsFiltered done_;
  const std::int64_t began_us_ = shard_.clock().monotonic_us();
  const std::size_t jobs_max_ = static_cast<std::size_t>(request_.jobs_max);
  const std::size_t candidates_max_ = request_.key || request_.only_counts ? kFilterCandidatesMax : jobs_max_;
  const Place from_{request_.sorts_by_due ? request_.cursor_ms : 0,
                    std::min(Offset(request_.cursor), share::kOffsetMax)};

  Offset end_;
  std::optional<share::JobView> view_;
  std::set<Place> candidates_;      // bounded by candidates_max_, as are the next two
  std::map<Offset, Place> sifted_;  // in this step
  std::set<Place> matches_;
  std::optional<Place> next_;      // The answer's cursor. Invariant: all three have only earlier places.
  bool may_have_markers_ = false;  // or other offsets without a job, among the candidates
  bool is_moved_ = false;          // the batch whose records are visited
};

}  // namespace

void filter_jobs(ShardContext& shard, LogId partition, kafka::ListJobsRequest request,
                 std::int64_t deadline_us, JobsFiltered done) {
  std::string group = request.topic;
  const auto filter =
      std::make_shared<JobFilter>(shard, partition, std::move(request), deadline_us, std::move(done));
  with_known_jobs(shard, partition, std::move(group), filter->known_by_us(),
                  [filter](PartitionHost* host) { filter->begin(host); });
}

}  // namespace kontiki::broker
