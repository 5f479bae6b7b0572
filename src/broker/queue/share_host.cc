#include "broker/queue/share_host.h"

#include "base/check.h"
#include "broker/queue/moves/moved_batch.h"
#include "broker/queue/steps/attached_steps.h"
#include "broker/queue/steps/shown_waits.h"
#include "broker/replicas/partition_host.h"
#include "broker/shard/shard_context.h"
#include "metadata/subscriptions.h"
#include "share/spare_try.h"
#include "share/worker_output.h"

#include <algorithm>
#include <iterator>
#include <optional>
#include <string_view>
#include <utility>

namespace kontiki::broker {
namespace {

using kafka::ErrorCode;

constexpr std::int64_t kSlowAnswerMs = 1'000;

// These are the words that MovedBatch gives the letter.
std::string_view reason_of_death(share::Cause cause, std::string_view of_worker) {
  const std::string_view own = share::split_reason(of_worker).reason;
  return own.empty() ? cause_text(cause) : own;
}

// Until a letter reaches its topic, it stands in the window, and then in an open plan.
std::optional<std::string_view> reason_of_unmoved_letter(const share::Window* window,
                                                         const PartitionHost& host, Offset job) {
  if (window != nullptr && window->part_from(job).is_dead()) {
    const share::Window::Range& range = window->find(job)->second;
    return reason_of_death(range.cause, range.reason());
  }
  for (const partition::MovePlan& plan : host.partition().moves().plans()) {
    if (plan.group != host.name().topic) continue;
    const auto part = std::ranges::lower_bound(plan.letters, job, {}, &share::Part::last);
    if (part != plan.letters.end() && part->first <= job && part->is_dead())
      return reason_of_death(part->cause, part->reason);
  }
  return std::nullopt;
}

}  // namespace

ShareHost::ShareHost(ShardContext& shard, PartitionHost& host)
    : log_(shard, host,
           {.deadlines_changed = [this] { locks_.arm(); },
            .keys_freed = [this] { index_upkeep_.tend_in(0); },
            .made_anew = [this] { made_anew(); }}),
      base_(shard, host, log_) {}

ShareHost::~ShareHost() {
#ifdef KONTIKI_DEBUG_CHECKS
  const std::string broken = broken_invariant();
  CHECK(broken.empty(), broken);
#endif
  log_.close();
  index_upkeep_.parking().close();
}

void ShareHost::made_anew() {
  index_upkeep_.indexes().applied(log_.next_index());
  locks_.take_over();
  tries_.read_locked();
  index_upkeep_.parking().log_changed();
  changed();
}

void ShareHost::appended(const Slice& batch) {
  log_.appended(batch);
  followers_.appended(batch);
  members_.hand_out();
}

bool ShareHost::applied(const EntryHeader& header) {
  index_upkeep_.indexes().applied(header.index);
  const bool has_news = log_.applied(header);
  deleted_.note_deleted();
  index_upkeep_.parking().log_changed();
  return has_news;
}

void ShareHost::rule(std::string group, share::Verdicts verdicts, RuledDone done) {
  rulings_.rule(std::move(group), std::move(verdicts), std::move(done));
}

void ShareHost::reset(const std::string& group, std::optional<Offset> start, ShareCommitted done) {
  if (start && log_.may_decide()) journal_.note_skipped(group, *start);
  journal_.forget(group);
  log_.reset(group, start, std::move(done));
}

share::Backlog ShareHost::backlog(const std::string& group) {
  return index_upkeep_.backlog(group);
}

void ShareHost::when_committed(ShareCommitted done) {
  log_.when_committed(std::move(done));
}

void ShareHost::changed() {
  index_upkeep_.changed();
  followers_.changed();
  step_waker_.changed();
  calls_.changed();
  call_checks_.changed();
  child_reports_.changed();
}

void ShareHost::upkeep() {
  calls_.changed();
  call_checks_.upkeep();
  child_reports_.upkeep();
}

void ShareHost::note_deleted() {
  deleted_.note_deleted();
}

ShareDecision ShareHost::serve(const ShareRequest& request, ShareDone done) {
  if (request.records_max > 0) journal_.note_asked(request.group);
  if (!request.acknowledgements.empty())
    done = [this, lead = log_.lifetime(), group = request.group, member = request.member,
            since_ms = base_.now_ms(),
            answer_to = std::move(done)](ErrorCode error, ShareAnswer answer) mutable {
      if (error == ErrorCode::kNone && !lead.expired() && base_.now_ms() - since_ms >= kSlowAnswerMs)
        locks_.prolong(group, member, base_.now_ms() - since_ms);
      answer_to(error, std::move(answer));
    };
  if (log_.may_decide()) return decide(request, std::move(done));
  if (request.records_max > 0) log_.wake_at_next_entry();
  if (request.acknowledgements.empty()) {
    done(ErrorCode::kNone, {});
    return {};
  }
  ShareRequest later = request;
  later.records_max = 0;
  log_.defer([this, later = std::move(later), done = std::move(done)](bool may) mutable {
    if (!may) return done(ErrorCode::kNotLeaderOrFollower, {});
    decide(later, std::move(done));
  });
  return {};
}

ShareDecision ShareHost::decide(const ShareRequest& request, ShareDone done) {
  ShareDecision decided;
  ShareAnswer answer;
  const metadata::GroupSettings settings = base_.settings_of(request.group);
  share::Acknowledged said = rulings_.acknowledge(request, base_.rules_of(settings), answer);
  share::Change change{.group = request.group, .start = {}, .lock = {}, .parts = std::move(said.parts)};
  if (!said.renewals.empty()) {
    change.lock = {request.member, settings.record_lock_duration_ms};
    std::ranges::copy(share::renewed(*log_.window(request.group), said.renewals),
                      std::back_inserter(change.parts));
  }
  locks_.take_on(change);
  if (request.records_max > 0) {
    members_.note_session(request);
    starts_.begin_for_fetch(request.group, change, decided);
    if (log_.has_window(request.group)) acquirer_.acquire(request, settings, change, answer, decided);
  }
  log_.settle(std::move(change), [answer = std::move(answer), done = std::move(done)](
                                     ErrorCode error) mutable { done(error, std::move(answer)); });
  return decided;
}

share::JobView ShareHost::view_of(const std::string& group) const {
  static const share::Window kNotBegun;
  const share::Window* known = log_.window(group);
  const metadata::GroupSettings settings = base_.settings_of(group);
  const share::JobIndex* jobs = log_.index(group);
  const bool has_key_queues = jobs != nullptr && jobs->order().has_key_queues();
  const bool has_key_waits = settings.is_ordered || (jobs != nullptr && jobs->order().limits_keys());
  return {.window = known == nullptr ? kNotBegun : *known,
          .index = jobs,
          .notes = base_.host().partition().job_notes(),
          .key_waits = !has_key_waits   ? share::KeyWaits::kNone
                       : has_key_queues ? share::KeyWaits::kSome
                                        : share::KeyWaits::kAll,
          .now = {base_.now_ms(), base_.shard().clock().due_ms(), base_.shard().clock().wall_ms()},
          .start = base_.host().log_start(),
          .stable_end = base_.end_for(settings),
          .end = base_.host().partition().high_watermark()};
}

void ShareHost::refine(Offset job, share::Standing& standing) const {
  if (standing.state == share::JobState::kDead)
    if (const auto reason =
            reason_of_unmoved_letter(log_.window(base_.host().name().topic), base_.host(), job))
      standing.error = *reason;
  if (standing.state == share::JobState::kLocked && revocations_.is_revoked(job)) {
    standing.state = share::JobState::kFinished;
    standing.end = share::JobNotes::End::kCancelled;
  }
  if (standing.state == share::JobState::kFinished && standing.end != share::JobNotes::End::kCancelled &&
      base_.host().partition().moves().is_cancelled_job(job)) {
    if (standing.end == share::JobNotes::End::kAccepted) standing.deliveries = -1;  // it has no note
    standing.end = share::JobNotes::End::kCancelled;
  }
  tell_wait_in_step(base_.host().partition().steps(), job, base_.shard().clock().wall_ms(), standing);
  // An early release has set it aside.
  if (base_.host().partition().moves().waiting_in(job, job + 1) > 0)
    standing = {.state = share::JobState::kWaiting, .why = share::Why::kDelay};
}

ShareDecision ShareHost::take(const ShareRequest& request, ShareDone done) {
  // The take may have waited here during the deletion.
  if (metadata::is_deleted_subscription(base_.shard().cluster(), base_.host().name().topic, request.group)) {
    done(ErrorCode::kUnknownSubscriptionId, {});
    return {};
  }
  journal_.note_asked(request.group, request.member, request.taker);
  // A take comes without records_max if other partitions have served it, or if the shard has no memory for its answer.
  if (request.only_looks || request.records_max <= 0) {
    const bool is_ready = request.is_first && acquirer_.has_jobs(request.group);
    done(ErrorCode::kNone, {.has_jobs = is_ready});
    return {.records = is_ready && request.only_looks ? 1 : 0};
  }
  if (request.slots() == 0 && !acquirer_.allows_prefetch(base_.settings_of(request.group))) {
    const bool is_ready = request.is_first && acquirer_.has_jobs(request.group);
    done(ErrorCode::kNone, {.ends_prefetch = is_ready});
    return {.ends_prefetch = is_ready};
  }
  // The take ends at once, as a watch that has found a job does. Its sender repeats it, and expects results.
  if (base_.is_early_take(request.group, request.taker)) {
    done(ErrorCode::kNone, {.has_jobs = true});
    return {.records = 1};
  }
  // A take can come back empty from a backlog: the replica is busy, or it has read enough that is not for the group.
  const bool had_jobs = acquirer_.has_jobs(request.group);
  // Only a queue's own group has notes. They are read after the commit, when the note of the previous try is applied.
  PartitionHost* const noted = request.group == base_.host().name().topic ? &base_.host() : nullptr;
  return serve(request,
               [had_jobs, noted, done = std::move(done)](ErrorCode error, ShareAnswer answer) mutable {
                 answer.has_jobs = had_jobs;
                 if (error == ErrorCode::kNone && noted != nullptr && !answer.acquired.empty())
                   answer.suspects = share::suspects_among(
                       answer.acquired, share::lost_by_notes(noted->partition().job_notes()), answer.tries);
                 if (error != ErrorCode::kNone || noted == nullptr) return done(error, std::move(answer));
                 mark_taken_jobs(noted->partition(), answer);
                 answer_with_steps(*noted, std::move(answer), std::move(done));
               });
}

}  // namespace kontiki::broker
