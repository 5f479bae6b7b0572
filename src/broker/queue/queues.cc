#include "broker/queue/queues.h"

#include "broker/queue/job_ids.h"
#include "broker/queue/job_waits.h"
#include "broker/queue/moves/record_mover.h"
#include "broker/queue/schedules/scheduler.h"
#include "broker/queue/share_host.h"
#include "broker/queue/share_index.h"
#include "broker/replicas/partition_host.h"
#include "broker/replicas/state_budget.h"
#include "broker/shard/shard_context.h"

#include <algorithm>
#include <utility>

namespace kontiki::broker {
namespace {

constexpr std::int64_t kForgetErrorsPatienceUs = 5'000'000;

// An error often quotes its job, so it must leave the snapshot when retention takes the job. The next upkeep repeats a
// command that fails.
void forget_errors_of_deleted_jobs(ShardContext& shard, PartitionHost& host) {
  const share::JobNotes& notes = host.partition().job_notes();
  if (!notes.next_with_error(Offset(0)) || !host.serves() || host.is_copy()) return;
  const share::Window* window = host.partition().share_groups().find(host.name().topic);
  const Offset start = host.log_start();
  const partition::RecentEnds::Since kept = host.retention_policy().kept_ends();
  Offset end = window == nullptr ? start : std::max(start, host.replica()->held_only_below());
  // Behind a job that waits, each finished one goes when --keep is over.
  if (end > start && kept.ends != nullptr) end = share::kOffsetMax;
  share::AdoptNotes adopted{.group = host.name().topic};
  for (auto job = notes.next_with_error(Offset(0)); job && *job < end; job = notes.next_with_error(*job + 1))
    if (*job < start || (window->part_from(*job).state == share::State::kFinished && kept.next(*job) != *job))
      adopted.gone_errors.push_back(*job);
  if (!adopted.gone_errors.empty())
    host.propose(adopted, shard.clock().monotonic_us() + kForgetErrorsPatienceUs, [](kafka::ErrorCode) {});
}

}  // namespace

Queues::Queues(ShardContext& shard)
    : shard_(shard),
      scheduler_(std::make_unique<Scheduler>(shard)),
      waits_(std::make_unique<JobWaits>(shard)),
      memory_(shard) {}

Queues::~Queues() {
  while (!led_.empty()) end(led_.begin()->first);
}

Queues::Led* Queues::find(const PartitionHost& host) {
  const auto at = led_.find(host.id());
  return at == led_.end() ? nullptr : &at->second;
}

ShareHost* Queues::share(PartitionHost& host) {
  if (!host.serves()) return nullptr;
  Led& led = led_[host.id()];
  if (led.share == nullptr) led.share = std::make_unique<ShareHost>(shard_, host);
  return led.share.get();
}

ShareHost* Queues::share_if_any(const PartitionHost& host) {
  const Led* led = find(host);
  return led == nullptr ? nullptr : led->share.get();
}

RecordMover& Queues::mover(PartitionHost& host) {
  Led& led = led_[host.id()];
  if (led.mover == nullptr) led.mover = std::make_shared<RecordMover>(shard_, host);
  return *led.mover;
}

std::shared_ptr<LetterOrigins>& Queues::letter_origins(const PartitionHost& host) {
  return led_[host.id()].letter_origins;
}

JobIds& Queues::ids(PartitionHost& host) {
  std::unique_ptr<JobIds>& found = ids_[host.id()];
  if (found == nullptr) found = std::make_unique<JobIds>(shard_, host);
  return *found;
}

// The index of any other topic is read only when somebody asks.
JobIds* Queues::kept_ids(PartitionHost& host) {
  const bool is_kept = JobIds::is_kept_ready(host) && host.replica() != nullptr &&
                       host.partition().log_end_offset() > Offset(0);
  return is_kept ? &ids(host) : nullptr;
}

// Both tell those who wait, and these may look into the table. So nothing is destroyed by the table itself.
void Queues::end(LogId partition) {
  const auto at = led_.find(partition);
  if (at == led_.end()) return;
  Led& led = at->second;
  led.mover.reset();
  led.share.reset();
  led_.erase(partition);
  progress().forget(partition, Offset(0), share::kOffsetMax);
}

void Queues::appended(PartitionHost& host, const Slice& batch) {
  if (JobIds* kept = kept_ids(host)) kept->appended(*RecordBatchView::parse(batch.bytes()));
  ShareHost* sharing = share_if_any(host);
  if (sharing != nullptr && !host.takes_copied())
    sharing->appended(batch);  // a mirror's copy hands out no jobs
}

bool Queues::applied(PartitionHost& host, const EntryHeader& header) {
  ShareHost* sharing = share_if_any(host);
  return sharing != nullptr && sharing->applied(header);
}

void Queues::groups_changed(PartitionHost& host) {
  shard_.share_index().mark(host.id());
  memory_.count(host);
}

void Queues::began_to_serve(PartitionHost& host) {
  if (!host.partition().share_groups().is_empty()) share(host);  // locks that it has taken over will end
  scheduler_->load(host);
  if (host.subscriptions().empty()) return;
  shard_.executor().post([this, id = host.id()] {
    PartitionHost* led = shard_.is_stopped() ? nullptr : shard_.host(id);
    if (led != nullptr) begin_holding_groups(*led);
  });
}

void Queues::changed(PartitionHost& host) {
  const partition::Partition& state = host.partition();
  memory_.count(host);
  if (JobIds* kept = kept_ids(host)) kept->applied();
  const bool needs_leader = !state.batches().due().empty() || !state.children().is_empty();
  if (ShareHost* sharing = needs_leader ? share(host) : share_if_any(host)) sharing->changed();
  waits_->changed(host.id());
  const bool is_new_queue = host.queue_settings().delays_jobs() && !state.moves().keeps_jobs_in_place();
  // The ends of open children do not move yet.
  const std::int64_t unmoved = state.share_groups().archiving_records() +
                               state.share_groups().result_records() - state.children().archiving();
  const bool has_work = is_new_queue || !host.queue_settings().delivery_topic.empty() ||
                        !state.moves().plans().empty() || !state.moves().waiting().empty() || unmoved > 0;
  if (has_work && host.serves()) mover(host);
  const Led* led = find(host);
  if (led != nullptr && led->mover != nullptr && (has_work || led->mover->has_moves())) led->mover->wake();
}

void Queues::upkeep(PartitionHost& host) {
  begin_holding_groups(host);  // for which there was no room
  memory_.upkeep(host);
  split_keys_.upkeep(host);
  scheduler_->upkeep(host);
  if (ShareHost* sharing = host.serves() ? share_if_any(host) : nullptr) sharing->upkeep();
  forget_errors_of_deleted_jobs(shard_, host);
  if (JobIds* kept = kept_ids(host)) kept->applied();
  if (const auto at = ids_.find(host.id()); at != ids_.end()) at->second->upkeep();
}

std::size_t Queues::index_bytes() const {
  constexpr std::size_t kIndexedJobBytes = 300;  // with a key of its own, or a timer
  std::size_t bytes = indexed_jobs_ * kIndexedJobBytes;
  for (const auto& [id, kept] : ids_) bytes += kept->index().bytes();
  return bytes;
}

void Queues::log_start_moved(PartitionHost& host) {
  if (ShareHost* sharing = share_if_any(host)) sharing->note_deleted();
  waits_->changed(host.id());
}

void Queues::delete_below(PartitionHost& host, Offset end, std::int64_t deadline_us,
                          std::move_only_function<void(kafka::ErrorCode)> done) {
  share(host)->deleted().delete_below(end, deadline_us, std::move(done));
}

void Queues::lead_ended(PartitionHost& host) {
  scheduler_->lead_ended(host.id());
  waits_->lead_ended(host.id());
  end(host.id());
  if (JobIds* kept = kept_ids(host))
    kept->lead_ended();
  else
    drop_ids(host.id());
}

void Queues::drop_ids(LogId partition) {
  ids_.erase(partition);
  shard_.state_budget().count_result_index(partition, 0);
}

void Queues::gone(PartitionHost& host) {
  drop_ids(host.id());
  memory_.remove(host.id());
  split_keys_.forget(host.id());
  shard_.share_index().remove(host.id());
}

void Queues::begin_holding_groups(PartitionHost& host) {
  if (!host.serves()) return;
  for (const auto& [group, hold] : host.subscriptions())
    if (host.partition().share_groups().find(group) == nullptr) share(host)->starts().begin(group);
}

void Queues::cancel_waiting(PartitionHost& host, partition::CancelRecords cancel,
                            const std::vector<Offset>& jobs, std::int64_t deadline_us, CancelDone done) {
  if (!host.serves()) return done(kafka::ErrorCode::kNotLeaderOrFollower, 0);
  const partition::Moves& moves = host.partition().moves();
  if (const auto count = moves.cancelled_by(cancel.token)) return done(kafka::ErrorCode::kNone, *count);
  std::erase_if(cancel.records,
                [&](const partition::WaitingRecord& record) { return !moves.waiting().contains(record); });
  ShareHost* sharing = share_if_any(host);
  const bool has_jobs = sharing != nullptr && sharing->job_admin().has_delayed(jobs);
  if (sharing != nullptr &&
      sharing->job_admin().is_cancelling(has_jobs ? std::optional(cancel.token) : std::nullopt))
    return done(kafka::ErrorCode::kRequestTimedOut, 0);
  if (cancel.records.empty() && !has_jobs) return done(kafka::ErrorCode::kNone, 0);
  // The answer waits for a plan or a cancellation that is not committed yet: the next leader may not have it.
  RecordMover& moving = mover(host);
  if (moving.is_taking(cancel.records)) return done(kafka::ErrorCode::kRequestTimedOut, 0);
  if (has_jobs) {
    if (sharing->job_admin().cancel_jobs(cancel, jobs, std::move(done))) moving.leave_alone(cancel.records);
    return;
  }
  auto committed = [count = cancel.records.size(), done = std::move(done)](kafka::ErrorCode error) mutable {
    done(error, error == kafka::ErrorCode::kNone ? count : 0);
  };
  if (host.propose(cancel, deadline_us, std::move(committed))) moving.leave_alone(cancel.records);
}

void Queues::redrive(PartitionHost& host, partition::MovePlan plan,
                     std::move_only_function<void(kafka::ErrorCode)> done) {
  if (!host.serves()) return done(kafka::ErrorCode::kNotLeaderOrFollower);
  if (const auto error = share(host)->letters().prepare_redrive(plan); error != kafka::ErrorCode::kNone)
    return done(error);
  if (!plan.is_redrive()) return share(host)->letters().drop_letters(plan, std::move(done));
  mover(host).redrive(std::move(plan), std::move(done));
}

}  // namespace kontiki::broker
