#include "broker/queue/job_search.h"

#include "base/utf8.h"
#include "broker/queue/job_ids.h"
#include "broker/queue/moves/delivery_id.h"
#include "broker/queue/page_walk.h"
#include "broker/queue/queues.h"
#include "broker/queue/share_host.h"
#include "broker/queue/shown_results.h"
#include "broker/queue/steps/shown_waits.h"
#include "broker/replicas/partition_host.h"
#include "broker/shard/shard_context.h"
#include "kafka/job_headers.h"
#include "model/job_history.h"
#include "model/message_runs.h"
#include "partition/record_times.h"

#include <algorithm>
#include <deque>
#include <iterator>
#include <map>
#include <memory>
#include <ranges>
#include <set>
#include <utility>

namespace kontiki::broker {
namespace {

using kafka::ErrorCode;
using share::JobState;
using ListedJob = kafka::ListJobsResponse::Job;

constexpr std::size_t kListedBytesMax = 1u << 20;
constexpr std::size_t kListedHeaderBytes = 16;  // that each header counts beside its text

static_assert(kafka::ListJobsRequest::kFinished == static_cast<int>(JobState::kFinished) &&
              ListedJob::kChildren == static_cast<int>(share::Why::kChildren) &&
              ListedJob::kDropped == static_cast<int>(share::JobNotes::End::kDropped));

// The value is about how many bytes the job has in the answer.
std::size_t copy_content(const RecordBatchView::Record& record, std::size_t bytes_max, ListedJob& job) {
  std::size_t whole = 0, copied = 0;
  const auto copy = [&](Bytes bytes, std::size_t most) {
    const std::size_t size = utf8_head(as_text(bytes), most).size();
    job.is_cut |= size < bytes.size();
    whole += bytes.size();
    copied += size;
    return Slice::copy_of(bytes.first(size));
  };
  if (record.key) job.key = copy(*record.key, bytes_max);
  if (record.value) job.value = copy(*record.value, bytes_max);
  for_each_header(record, [&](const RecordHeader& header) {
    if (is_steps_header(header.name) && bytes_max != std::size_t{INT32_MAX}) return;
    auto& shown = job.headers.emplace_back();
    shown.name = copy(as_bytes(header.name), header.name.size());
    if (header.value) shown.value = copy(*header.value, header.value->size());
    copied += kListedHeaderBytes;
  });
  if (const auto id = delivery_id(record)) job.id = Slice::copy_of(*id);
  job.size_bytes = static_cast<std::int32_t>(whole);
  return copied;
}

void copy_standing(share::Standing standing, ListedJob& job) {
  job.state = static_cast<std::int8_t>(standing.state);
  job.why = static_cast<std::int8_t>(standing.why);
  if (standing.end) job.outcome = static_cast<std::int8_t>(*standing.end);
  job.delivery_count = standing.deliveries;
  job.due_ms = standing.due_ms;
  job.worker = std::move(standing.worker);
  job.lock_ends_ms = standing.lock_ends_ms;
  job.last_error = std::move(standing.error);
  if (standing.has_dropped_result && standing.end == share::JobNotes::End::kAccepted)
    job.result_error =
        "The queue has dropped the job's result, because its results_ms was 0. With a longer time, it keeps those of later jobs.";
}

void copy_history(const JobHistory& history, bool is_whole, ListedJob& job) {
  if (is_whole) job.history = history_text(history);
  if (history.tries.empty()) return;
  job.started_ms = history.tries.back().started_ms;
  job.run_ms = history.tries.back().run_ms();
}

// One search. Its callbacks own it. It chooses offsets, reads the rows of those that are parked, works out their
// standings at one moment, waits until that moment is committed, and reads their records.
class JobSearch : public std::enable_shared_from_this<JobSearch> {
 public:
  JobSearch(ShardContext& shard, LogId partition, JobQuery query, JobsFound done)
      : shard_(shard), partition_(partition), query_(std::move(query)), done_(std::move(done)) {}

  void begin(PartitionHost* host) {
    if (host == nullptr) return fail(ErrorCode::kNotLeaderOrFollower);
    end_ = host->partition().high_watermark();
    if (query_.id || query_.origin) return find_ids();
    if (query_.batch) {
      choose_in_batch(*host);
    } else if (!query_.state) {
      for (const Offset job : query_.offsets)
        if (job >= host->log_start() && job < end_) chosen_[job];
    } else if (query_.of_letters) {
      choose_open_letters(*host);
    } else if (*query_.state == JobState::kFinished) {
      choose_finished(*host);
    } else {
      return find_in_state(*host);
    }
    find_rows(*host);
  }

 private:
  // None until the job's row has been read, or the job is found in memory.
  using Chosen = std::map<Offset, std::optional<share::Standing>>;

  bool lists_finished() const { return query_.state == JobState::kFinished && !query_.batch; }
  bool is_falling() const { return query_.id || query_.origin || lists_finished(); }
  bool wants_priority(Priority priority) const { return query_.priority.value_or(priority) == priority; }
  void fail(ErrorCode error) { done_(nullptr, {.error_code = error}); }
  PartitionHost* leader() const {
    PartitionHost* host = shard_.is_stopped() ? nullptr : shard_.host(partition_);
    return host != nullptr && host->serves() ? host : nullptr;
  }
  share::JobView view_of(PartitionHost& host) const { return host.share()->view_of(query_.group); }

  // `jobs` has one more than the page if there are more.
  void choose_falling(std::vector<Offset> jobs) {
    if (jobs.size() > query_.jobs_max) {
      next_ = jobs.back() + 1;
      jobs.pop_back();
    }
    for (const Offset job : jobs) chosen_[job];
  }

  void find_ids() {
    PartitionHost* host = leader();
    if (host == nullptr) return fail(ErrorCode::kNotLeaderOrFollower);
    const Offset below = std::min(query_.cursor.value_or(end_), end_);
    JobIds& ids = shard_.queues().ids(*host);
    const bool has_all = ids.catch_up(below);
    if (leader() == nullptr) return fail(ErrorCode::kNotLeaderOrFollower);  // a read has found damage
    if (has_all) {
      const std::uint32_t hash = share::hash_of_id(query_.id ? *query_.id : *query_.origin);
      choose_falling(ids.index().find(hash, below, query_.jobs_max + 1));
      return find_rows(*host);
    }
    if (ids.error() != ErrorCode::kNone) return fail(ErrorCode::kKafkaStorageError);
    if (shard_.clock().monotonic_us() >= patient_until_us_) return done_(host, {.cursor = below.value});
    ids.await(below, patient_until_us_, [self = shared_from_this()] { self->find_ids(); });
  }

  void choose_finished(PartitionHost& host) {
    share::JobView view = view_of(host);
    const MessageRuns runs(host.partition().gaps(), view.start, query_.cursor.value_or(end_));
    std::vector<Offset> jobs;
    for (const MessageRuns::Run& run : runs | std::views::reverse) {
      if (jobs.size() > query_.jobs_max) break;
      view.start = run.from;
      std::ranges::copy(share::last_finished(view, run.to, query_.jobs_max + 1 - jobs.size()),
                        std::back_inserter(jobs));
    }
    choose_falling(std::move(jobs));
  }

  // A run knows only whether its jobs have ended, so read_jobs() leaves out those in another state.
  void choose_in_batch(PartitionHost& host) {
    const auto batch = host.partition().batches().find(*query_.batch);
    const partition::JobRuns& runs = host.partition().batches().runs(query_.of_followers);
    const Offset from = std::max(query_.cursor.value_or(Offset(0)), host.log_start());
    for (auto run = batch ? runs.next_of(*batch, from) : std::nullopt; run;
         run = runs.next_of(*batch, run->last + 1)) {
      if (query_.state && run->state.is_open != (*query_.state < JobState::kDead)) continue;
      for (const auto& [first, end] : MessageRuns(host.partition().gaps(), run->first, run->last + 1))
        for (Offset job = first; job < end; ++job) {
          if (chosen_.size() == query_.jobs_max) return void(next_ = job);
          chosen_[job];
          if (query_.priority) unindexed_.insert(job);
        }
    }
  }

  void choose_open_letters(PartitionHost& host) {
    const share::JobView view = view_of(host);
    const Offset from = std::max(query_.cursor.value_or(view.start), view.start);
    for (const auto& [first, end] : MessageRuns(host.partition().gaps(), from, end_))
      for (Offset at = share::next_unfinished(view.window, first); at < end;
           at = share::next_unfinished(view.window, at + 1)) {
        if (chosen_.size() == query_.jobs_max) return void(next_ = at);
        chosen_[at];
      }
  }

  // Keeps the lowest offsets. `next_` is the first one that has not been considered.
  void choose_rising(Offset job, std::optional<share::Standing> standing) {
    if (next_ && job >= *next_) return;
    chosen_[job] = std::move(standing);
    if (chosen_.size() <= query_.jobs_max) return;
    next_ = chosen_.rbegin()->first;
    chosen_.erase(*next_);
  }

  void find_in_state(PartitionHost& host) {
    const share::JobView view = view_of(host);
    const Offset from = std::max(query_.cursor.value_or(view.start), view.start);
    // One page that fills the answer spares the reading of all pages behind it.
    for (const auto& [index, page] : view.window.parked().pages())
      if (wants_priority(page.priority) && page.summary.lowest >= from &&
          page.summary.rows > query_.jobs_max && page.summary.highest < next_.value_or(share::kOffsetMax) &&
          share::has_only(view, page, *query_.state))
        next_ = page.summary.highest + 1;
    if (*query_.state == JobState::kLocked || *query_.state == JobState::kDead)
      return add_in_memory(host, from);
    view_.emplace(view);
    const auto self = shared_from_this();
    const auto wants = [this, self, from](const share::Page& page) {
      if (!wants_priority(page.priority) || page.summary.highest < from ||
          page.summary.lowest >= next_.value_or(share::kOffsetMax))
        return false;
      // For the other pages the time is enough, which an old view still has.
      if (page.wait != share::Wait::kKey && !share::may_have(*view_, page, *query_.state)) return false;
      return share::may_have(view_for_rows(), page, *query_.state);
    };
    const auto visit = [this, self, from](const share::Page& page, const share::Row& row) {
      if (row.offset < from || row.offset >= next_.value_or(share::kOffsetMax)) return;
      share::Standing standing = share::standing_of(*view_, page, row);
      if (standing.state == *query_.state) choose_rising(row.offset, std::move(standing));
    };
    const auto walked = [this, self, from](PartitionHost* still, ErrorCode error) {
      still == nullptr ? fail(error) : add_in_memory(*still, from);
    };
    walk_pages(shard_, partition_, {query_.group, query_.deadline_us, wants, visit, walked});
  }

  void add_in_memory(PartitionHost& host, Offset from) {
    const share::JobView view = view_of(host);
    for (const auto& [first, end] : MessageRuns(host.partition().gaps(), from, view.end)) {
      if (first >= next_.value_or(end)) break;
      choose_in_run(view, first, end);
    }
    find_standings(host);
  }

  void choose_in_run(const share::JobView& view, Offset from, Offset end) {
    const bool knows_priorities = view.index != nullptr && view.index->order().has_priorities;
    while (true) {
      const std::vector<Offset> jobs = share::first_in_memory(
          view, *query_.state, from, std::min(end, next_.value_or(end)), query_.jobs_max + 1);
      for (const Offset job : jobs) {
        if (query_.priority && (!knows_priorities || job >= view.index->end()))
          unindexed_.insert(job);
        else if (query_.priority && !wants_priority(view.index->priority_at(job)))
          continue;
        choose_rising(job, std::nullopt);
      }
      if (!query_.priority || jobs.size() <= query_.jobs_max) return;
      from = jobs.back() + 1;
    }
  }

  // A page walk calls its functions only while this broker leads. The view serves the rows of one page.
  const share::JobView& view_for_rows() { return view_.emplace(view_of(*shard_.host(partition_))); }

  void find_rows(PartitionHost& host) {
    const share::JobView view = view_of(host);
    const auto is_parked = [&](const auto& one) {
      return view.window.parked().offsets().contains(one.first);
    };
    if (query_.of_letters || !query_.value_bytes_max || std::ranges::none_of(chosen_, is_parked))
      return find_standings(host);
    const auto self = shared_from_this();
    const auto wants = [this, self](const share::Page& page) {
      auto at = chosen_.lower_bound(page.summary.lowest);
      while (at != chosen_.end() && at->first <= page.summary.highest && at->second) ++at;
      if (at == chosen_.end() || at->first > page.summary.highest) return false;
      view_for_rows();
      return true;
    };
    const auto visit = [this, self](const share::Page& page, const share::Row& row) {
      if (const auto at = chosen_.find(row.offset); at != chosen_.end())
        at->second = share::standing_of(*view_, page, row);
    };
    const auto walked = [this, self](PartitionHost* still, ErrorCode error) {
      still == nullptr ? fail(error) : find_standings(*still);
    };
    walk_pages(shard_, partition_, {query_.group, query_.deadline_us, wants, visit, walked});
  }

  void find_standings(PartitionHost& host) {
    ShareHost& sharing = *host.share();
    const share::JobView view = view_of(host);
    for (auto& [job, standing] : chosen_) {
      const share::State state = view.window.part_from(job).state;
      if (query_.of_letters)
        standing = {.state = state == share::State::kFinished ? JobState::kFinished : JobState::kDead};
      else if (state != share::State::kParked || !standing)
        standing = share::standing_of(view, job);
      else
        standing->error = view.notes.error_of(job);
      if (query_.of_letters) continue;
      sharing.refine(job, *standing);
      if (state == share::State::kFinished) ended_.push_back(job);
    }
    // The callback may run while the log applies.
    sharing.when_committed([self = shared_from_this()](ErrorCode error) {
      if (error != ErrorCode::kNone) return self->fail(error);
      self->shard_.executor().post([self] { self->read_jobs(); });
    });
  }

  // The window has a job's end when that is proposed. The notes tell its outcome only when it is applied.
  void find_outcomes(PartitionHost& host) {
    const share::JobView view = view_of(host);
    for (const Offset job : ended_) {
      share::Standing& standing = chosen_.at(job).emplace(share::standing_of(view, job));
      host.share()->refine(job, standing);
    }
    // Likewise, only the applied steps tell a wait from a retry.
    for (auto& [job, standing] : chosen_)
      tell_wait_in_step(host.partition().steps(), job, view.now.wall_ms, *standing);
  }

  void find_histories(const PartitionHost& host) {
    const share::Window* window = host.partition().share_groups().find(host.name().topic);
    if (window == nullptr || query_.of_letters || query_.value_bytes_max.value_or(0) == 0) return;
    std::vector<Offset> jobs;
    std::ranges::copy(chosen_ | std::views::keys, std::back_inserter(jobs));
    histories_ = host.tries().find(jobs, *window);
  }

  void read_jobs() {
    if (leader() == nullptr) return fail(ErrorCode::kNotLeaderOrFollower);
    find_outcomes(*leader());
    std::erase_if(chosen_, [this](const auto& one) {
      const share::Standing& standing = *one.second;
      const JobState listed = standing.worker.empty() ? standing.state : JobState::kLocked;
      return query_.state && listed != *query_.state;
    });
    find_histories(*leader());
    const auto self = shared_from_this();
    walk_log(shard_, partition_,
             {.from = Offset(0),
              .end = chosen_.empty() ? Offset(0) : chosen_.rbegin()->first + 1,
              .deadline_us = query_.deadline_us,
              .next =
                  [self](const PartitionHost&, Offset from) {
                    const auto at = self->chosen_.lower_bound(from);
                    return at == self->chosen_.end() ? share::kOffsetMax : at->first;
                  },
              .visit = [self](Offset job,
                              const RecordBatchView::Record& record) { return self->add(job, record); },
              .done = [self](PartitionHost* host, ErrorCode error) { self->finish(host, error); },
              .enter = [self](const RecordBatchView& batch) { self->batch_.emplace(batch); }});
  }

  // False ends the reading.
  bool add(Offset offset, const RecordBatchView::Record& record) {
    const auto at = chosen_.find(offset);
    if (at == chosen_.end()) return true;
    PartitionHost& host = *shard_.host(partition_);
    if ((query_.id && RecordNames::of(host, record).id != *query_.id) ||
        (query_.origin && !RecordNames::of(host, record).has_origin(*query_.origin)))
      return true;
    if (!query_.of_letters && partition::move_number(*batch_) && !kafka::is_for_group(record, query_.group))
      return true;
    if (unindexed_.contains(offset) && !wants_priority(kafka::priority_of(record))) return true;
    ListedJob job{.offset = offset.value,
                  .timestamp_ms = batch_->is_log_append_time() ? batch_->max_timestamp() : record.timestamp};
    std::size_t bytes = query_.value_bytes_max ? copy_content(record, *query_.value_bytes_max, job) : 0;
    copy_standing(std::move(*at->second), job);
    job.has_steps = !query_.of_letters && !host.partition().steps().places_of(offset).empty();
    if (host.queue_settings().takes_results && !show_stored_result(shard_, host, record, job)) return true;
    if (query_.value_bytes_max) show_progress(shard_, host, job);
    if (query_.value_bytes_max == std::size_t{INT32_MAX} && !query_.of_letters) {
      job.trace = host.partition().job_notes().trace_of(offset);
      show_moving_result(host, job);
      bytes += job.result.value_or(Slice()).size();
    }
    if (const auto history = histories_.find(offset); history != histories_.end())
      copy_history(history->second, query_.value_bytes_max == std::size_t{INT32_MAX}, job);
    bytes += job.trace.size() + job.history.size() + job.progress.value_or(Slice()).size();
    if (!is_falling() && !jobs_.empty() && bytes_ + bytes > kListedBytesMax) {
      next_ = offset;
      return false;
    }
    bytes_ += bytes;
    jobs_.emplace_back(std::move(job), bytes);
    for (; jobs_.size() > 1 && bytes_ > kListedBytesMax; jobs_.pop_front()) {
      bytes_ -= jobs_.front().second;
      next_ = Offset(jobs_.front().first.offset + 1);
    }
    return true;
  }

  void finish(PartitionHost* host, ErrorCode error) {
    if (host == nullptr) return fail(error);
    // Held segments lose their finished jobs from the oldest on.
    if (lists_finished() && jobs_.empty() && !chosen_.empty() &&
        chosen_.rbegin()->first < host->replica()->log_start().next_offset)
      next_.reset();
    kafka::ListJobsResponse response{.cursor = next_ ? next_->value : -1, .end_offset = end_.value};
    for (auto& [job, bytes] : jobs_) response.jobs.push_back(std::move(job));
    if (is_falling()) std::ranges::reverse(response.jobs);
    done_(host, std::move(response));
  }

  ShardContext& shard_;
  const LogId partition_;
  const JobQuery query_;
  JobsFound done_;
  // Half of the time may go into waiting for the leader's indexes.
  const std::int64_t patient_until_us_ = (shard_.clock().monotonic_us() + query_.deadline_us) / 2;

  Offset end_;
  std::optional<share::JobView> view_;  // see view_for_rows()
  std::set<Offset> unindexed_;          // only their records tell their priority
  Chosen chosen_;                       // bounded by jobs_max, or by the offsets of the query
  std::vector<Offset> ended_;           // the chosen jobs that the window has finished
  std::map<Offset, JobHistory> histories_;
  std::optional<Offset> next_;                          // the answer's cursor
  std::optional<RecordBatchView> batch_;                // valid while its records are visited
  std::deque<std::pair<ListedJob, std::size_t>> jobs_;  // by offset, with their bytes
  std::size_t bytes_ = 0;                               // Invariant: their sum
};

}  // namespace

void search_jobs(ShardContext& shard, LogId partition, JobQuery query, JobsFound done) {
  std::string group = query.group;
  const std::int64_t until_us = (shard.clock().monotonic_us() + query.deadline_us) / 2;
  const auto search = std::make_shared<JobSearch>(shard, partition, std::move(query), std::move(done));
  with_known_jobs(shard, partition, std::move(group), until_us,
                  [search](PartitionHost* host) { search->begin(host); });
}

}  // namespace kontiki::broker
