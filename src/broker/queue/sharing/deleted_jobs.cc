#include "broker/queue/sharing/deleted_jobs.h"

#include "broker/queue/lost_records.h"
#include "broker/queue/moves/record_mover.h"
#include "broker/replicas/partition_host.h"
#include "broker/shard/shard_context.h"
#include "model/message_runs.h"
#include "share/deleted_parts.h"

#include <algorithm>
#include <utility>

namespace kontiki::broker {
namespace {

std::int64_t count_unfinished(const partition::Partition& state, const share::Window& window, Offset from,
                              Offset end) {
  std::int64_t count = 0;
  for (const share::Part& part : share::deleted_parts(window, end))
    count += window.unfinished_in(std::max(part.first, from), part.last + 1);
  return count - state.untouched_in_gaps(window, from, end);
}

std::int64_t count_beside_gaps(const partition::Partition& state, const share::Window& window, Offset from,
                               Offset end) {
  std::int64_t count = 0;
  for (const auto& [first, behind] : MessageRuns(state.gaps(), from, end))
    count += count_unfinished(state, window, first, behind);
  return count;
}

}  // namespace

DeletedJobs::DeletedJobs(const SharePart& base, Locks& locks)
    : SharePart(base),
      locks_(locks),
      finishing_(shard_.deadlines(), [this] { finish_deleted(noted_start_); }),
      advancing_(shard_.deadlines(), [this] { advance(); }) {
  note_deleted();
}

DeletedJobs::~DeletedJobs() {
  for (Deletion& deletion : deletions_) deletion.done(kafka::ErrorCode::kNotLeaderOrFollower);
}

void DeletedJobs::delete_below(Offset end, std::int64_t deadline_us, ShareCommitted done) {
  deletions_.push_back({end, deadline_us, std::move(done)});
  advance();
}

// The deletion goes in steps, because on a full disk each step makes room for the next letters.
void DeletedJobs::advance() {
  answer_deletions();
  if (deletions_.empty()) {
    if (log_.has_waiting_deletion()) host_.wake();
    return log_.set_waiting_deletion(false);
  }
  advancing_.within(ShareLog::kRetryMs);
  const Offset wanted = std::ranges::max_element(deletions_, {}, &Deletion::end)->end;
  const Offset end = std::min(wanted, first_needed());
  if (end < wanted) log_.set_waiting_deletion(true);
  if (end <= host_.partition().deleted_below() || !log_.may_propose()) return;
  log_.propose_deletion(end);
  if (!log_.is_astray()) finish_deleted(end);
}

void DeletedJobs::answer_deletions() {
  for (auto at = deletions_.begin(); at != deletions_.end();) {
    const bool is_done = at->end <= host_.partition().deleted_below();
    if (!is_done && shard_.clock().monotonic_us() < at->deadline_us) {
      ++at;
      continue;
    }
    ShareCommitted done = std::move(at->done);
    at = deletions_.erase(at);
    done(is_done ? kafka::ErrorCode::kNone : kafka::ErrorCode::kRequestTimedOut);
  }
}

// A move whose setting is removed would hold up every deletion. A letter that only points to its record does not need it.
bool DeletedJobs::needs_records(const std::string& group, bool for_results) const {
  if (for_results) return keeps_results(group);
  const metadata::GroupSettings settings = settings_of(group);
  return !settings.dead_letter_topic.empty() && letters_copy_records(shard_, host_, settings);
}

Offset DeletedJobs::first_needed() const {
  const Offset start = host_.log_start();
  Offset needed = share::kOffsetMax;
  // A proposed verdict is only in the live window, and a record of a proposed plan only in the applied one.
  for (const share::Groups* groups : {&log_.live(), &host_.partition().share_groups()})
    for (const auto& [group, window] : groups->windows())
      for (const bool for_results : {false, true}) {
        const std::set<Offset>& ranges = for_results ? window.results() : window.archiving();
        auto first = ranges.begin();
        while (first != ranges.end() && window.ranges().at(*first).last < start) ++first;
        if (first != ranges.end() && needs_records(group, for_results)) needed = std::min(needed, *first);
      }
  // The next leader would read the records of an open plan again.
  for (const partition::MovePlan& plan : host_.partition().moves().plans()) {
    const auto part = std::ranges::lower_bound(plan.letters, start, {}, &share::Part::last);
    if (part != plan.letters.end() && needs_records(plan.group, plan.has_results()))
      needed = std::min(needed, part->first);
  }
  return std::max(needed, start);
}

void DeletedJobs::note_deleted() {
  if (!deletions_.empty()) advancing_.within(0);
  const Offset start = host_.log_start();
  if (start <= noted_start_) return;
  const Offset from = std::exchange(noted_start_, start);
  const Offset deleted = std::clamp(host_.partition().trimmed_below(), from, start);
  for (const auto& [group, window] : log_.live().windows()) {
    if (window.start() >= start) continue;
    finishing_.within(1);
    if (host_.is_copy()) continue;  // the source's workers have had these jobs
    const std::int64_t trimmed = count_beside_gaps(host_.partition(), window, from, deleted);
    const std::int64_t aged = count_beside_gaps(host_.partition(), window, deleted, start);
    note_lost(shard_, host_.name(), group, Loss::kDeleted, trimmed);
    note_lost(shard_, host_.name(), group, Loss::kRetention, aged);
    // The jobs in a gap were lost before a recovery.
    note_lost(shard_, host_.name(), group, Loss::kMissing,
              count_unfinished(host_.partition(), window, from, start) - trimmed - aged);
  }
}

// This comes before all verdicts that wait. They would give up jobs whose records are gone.
void DeletedJobs::finish_deleted(Offset end) {
  std::vector<std::string> behind;
  for (const auto& [group, window] : log_.live().windows())
    if (window.start() < end) behind.push_back(group);
  for (std::string& name : behind)
    log_.defer_first([this, group = std::move(name)](bool may) {
      const share::Window* window = may ? log_.window(group) : nullptr;
      if (window != nullptr) locks_.give_back(group, share::deleted_parts(*window, noted_start_));
    });
}

}  // namespace kontiki::broker
