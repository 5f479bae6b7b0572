#include "broker/queue/sharing/followers.h"

#include "broker/replicas/partition_host.h"
#include "broker/shard/shard_context.h"
#include "partition/job_batches/job_batch_queries.h"

#include <algorithm>
#include <limits>
#include <utility>

namespace kontiki::broker {
namespace {

using partition::Fate;

constexpr std::int64_t kFollowersAtOnce = 4096;
constexpr std::int64_t kFollowersAgainMs = 20;
// The search for earlier steps then takes about a tenth of the time at most.
constexpr std::int64_t kSearchedRunsPerMs = 100;
// A redrive counts as ended after so long without a further job.
constexpr std::int64_t kRedriveQuietMs = 3000;
constexpr std::size_t kRedrivenRunsMax = 100'000;
constexpr std::size_t kFollowersReadBytes = 256u << 10;
// Followers may make so many ranges beyond the group's room, as expired jobs may.
constexpr std::int64_t kFollowerRangesMax = 2048;

}  // namespace

Followers::Followers(const SharePart& base, JobJournal& journal, Locks& locks, GroupStarts& starts,
                     IndexUpkeep& index_upkeep, JobAdmin& job_admin)
    : SharePart(base),
      journal_(journal),
      locks_(locks),
      starts_(starts),
      index_upkeep_(index_upkeep),
      job_admin_(job_admin),
      timer_(shard_.deadlines(), [this] { decide(); }) {}

bool Followers::has_work() const {
  return !host_.partition().batches().due().empty() && host_.queue_settings().rules;
}

void Followers::changed() {
  if (has_work()) timer_.within(pause_ms_);
}

void Followers::appended(const Slice& batch) {
  if (host_.partition().batches().is_empty()) return;
  const auto view = RecordBatchView::parse(batch.bytes());
  if (!view || !partition::move_number(*view)) return;
  const std::int64_t now_us = shard_.clock().monotonic_us();
  if (now_us >= redrive_ends_us_ || redriven_.runs().size() >= kRedrivenRunsMax) redriven_ = {};
  redriven_.insert(view->base_offset(), view->base_offset() + view->last_offset_delta());
  redrive_ends_us_ = now_us + 1000 * kRedriveQuietMs;
}

// A decision rests only on applied state, so it holds whatever becomes of this leader's other proposals.
void Followers::decide() {
  const std::string& group = host_.name().topic;
  if (!host_.serves() || !has_work() || deciding_.count() >= kFollowersAtOnce) return;
  const metadata::GroupSettings settings = settings_of(group);
  if (index_upkeep_.awaits_state(settings)) return;
  if (!log_.has_window(group)) starts_.begin(group);
  if (!log_.may_decide() || index_upkeep_.indexes().current(group, settings) == nullptr)
    return timer_.within(ShareLog::kRetryMs);
  index_upkeep_.indexes().read(group, std::numeric_limits<std::int64_t>::max(), kFollowersReadBytes);
  if (!host_.serves()) return;

  const std::int64_t redrive_left_us = redrive_ends_us_ - shard_.clock().monotonic_us();
  if (redrive_left_us <= 0) redriven_ = {};
  if (!redriven_.empty()) timer_.within(redrive_left_us / 1000 + 1);

  const share::Change empty{.group = group, .start = {}, .lock = {}, .parts = {}};
  Step step{.released = empty,
            .dead = empty,
            .cancelled = empty,
            .left = 2 * kFollowersAtOnce,
            .room = (log_.live().room_of(group) + kFollowerRangesMax) / 2};
  const share::Settings rules = rules_of(settings);
  const std::set<partition::JobBatchNumber>& due = host_.partition().batches().due();
  for (auto batch = due.begin(); batch != due.end() && step.left > 0; ++batch) add_batch(*batch, rules, step);
  pause_ms_ = step.searched / kSearchedRunsPerMs;
  propose(std::move(step));
}

void Followers::add_batch(partition::JobBatchNumber batch, const share::Settings& rules, Step& step) const {
  const partition::JobBatches& batches = host_.partition().batches();
  // A further member is on its way, and changed() comes again when it is applied.
  if (host_.partition().pending_joins().has_members_of(batches.all().at(batch).name)) return;
  const partition::RunTally members = batches.members().tally_of(batch);
  const Offset read_end = log_.index(host_.name().topic)->end();
  // A follower that cleans up after a failure must come behind all work that can still run.
  const bool is_early =
      members.failed > 0 && partition::has_unfinished_earlier_step(batches, host_.partition().pending_joins(),
                                                                   batch, step.searched);
  for (auto run = batches.followers().next_waiting_of(batch, Offset(0)); run && step.left > 0;
       run = batches.followers().next_waiting_of(batch, run->last + 1)) {
    if (is_early && run->state.when != When::kAccepted) continue;
    for (Offset job = run->first; job <= run->last && step.left > 0; ++job) {
      if (const auto decided = deciding_.run_of(job)) {
        job = decided->last;
        continue;
      }
      --step.left;
      // The letter of the failed member may stand behind this job's, and so return in a later step of the redrive.
      if (const auto redriven = members.failed > 0 ? redriven_.run_of(job) : std::nullopt) {
        job = redriven->last;
        continue;
      }
      // Only the index knows the job's place among those of its key.
      if (job >= read_end) return void(step.must_look_again = true);
      add_job(job, partition::fate_of(run->state.when, members), rules, step);
    }
  }
}

void Followers::add_job(Offset job, Fate fate, const share::Settings& rules, Step& step) const {
  using enum share::State;
  const share::Window& window = *log_.window(step.released.group);
  const share::Part part = window.part_from(job);
  if (part.state == kParked) {
    if (!awaits_rows_ && std::ssize(step.parked) < kFollowersAtOnce) step.parked.push_back(job);
  } else if (part.state != kAvailable && part.state != kBackingOff) {
    // A proposed change has ended the job or locked it.
  } else if (window.rank_of(job).is_given()) {
    // A restore or a mirror has brought a follower that was released. Its rank tells the replicas so.
    step.released.ranks.push_back({job, window.rank_of(job)});
  } else if (part.deliveries > 0 || part.state == kBackingOff) {
    job_admin_.end_delay(step.released, job);
  } else if (fate == Fate::kRuns) {
    share::append(step.released.parts, {job, job, kAvailable});
    job_admin_.end_delay(step.released, job);
  } else if (step.room-- <= 0) {
    step.must_look_again = true;
  } else if (fate == Fate::kDies) {
    share::append(step.dead.parts,
                  share::archived(job, job, 0, share::Cause::kRejected, rules, kReasonOfDeadFollower));
  } else {
    share::append(step.cancelled.parts, {job, job, kFinished});
  }
}

void Followers::propose(Step step) {
  const bool releases = !step.released.parts.empty();
  if (!step.released.is_empty()) log_.propose(step.released, until_committed(step.released));
  if (!step.dead.is_empty() && !log_.is_astray()) {
    ShareCommitted done = until_committed(step.dead);
    locks_.take_on(step.dead);
    log_.settle(std::move(step.dead), std::move(done));
  }
  if (!step.cancelled.is_empty() && !log_.is_astray()) {
    share::NoteJobs note = journal_.new_note();
    note.changes.push_back(step.cancelled);
    log_.propose(partition::encode(note), note.changes, until_committed(step.cancelled));
    shard_.metrics().share.cancelled += static_cast<std::uint64_t>(share::records_in(step.cancelled.parts));
  }
  if (!step.parked.empty()) {
    awaits_rows_ = true;
    index_upkeep_.parking().await_rows(host_.name().topic, std::move(step.parked), [this](bool may) {
      awaits_rows_ = false;
      may ? decide() : timer_.within(ShareLog::kRetryMs);
    });
  }
  if (step.must_look_again) timer_.within(kFollowersAgainMs);
  index_upkeep_.changed();
  // A waiting worker's lock then shares the flush of the release.
  if (releases) host_.wake();
}

ShareCommitted Followers::until_committed(const share::Change& change) {
  std::vector<share::OffsetSet::Run> jobs;
  for (const auto& [job, rank] : change.ranks) jobs.push_back({job, job});
  if (jobs.empty())
    for (const share::Part& part : change.parts) jobs.push_back({part.first, part.last});
  for (const auto& [first, last] : jobs) deciding_.insert(first, last);
  return [this, decided = std::move(jobs)](kafka::ErrorCode error) {
    for (const auto& [first, last] : decided) deciding_.erase(first, last);
    if (error != kafka::ErrorCode::kNone) timer_.within(ShareLog::kRetryMs);
  };
}

}  // namespace kontiki::broker
