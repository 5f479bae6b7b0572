#include "broker/queue/sharing/share_log.h"

#include "base/check.h"
#include "broker/queue/lost_records.h"
#include "broker/replicas/partition_host.h"
#include "broker/shard/shard_context.h"
#include "share/index/job_index.h"

#include <algorithm>
#include <utility>

namespace kontiki::broker {
namespace {

using kafka::ErrorCode;

constexpr std::size_t kDeferredMax = 100'000;
constexpr std::int64_t kHeadStartMs = 10;  // in which the gateway of another broker can send a take

// True if the change may make records available to other members.
bool gives_back(const share::Change& change) {
  return change.kind != share::Change::Kind::kParts ||
         std::ranges::any_of(change.parts,
                             [](const share::Part& part) { return part.state == share::State::kAvailable; });
}

}  // namespace

ShareLog::ShareLog(ShardContext& shard, PartitionHost& host, Events events)
    : shard_(shard),
      host_(host),
      events_(std::move(events)),
      leader_(host.partition().share_groups(), now_ms()),
      retry_(shard.deadlines(), [this] { retry(); }),
      wake_others_(shard.deadlines(), [this] { host_.wake(); }) {}

void ShareLog::close() {
  lifetime_.reset();
  is_astray_ = false;  // nothing is tried again
  for (Proposed& proposed : proposed_) proposed.done(ErrorCode::kNotLeaderOrFollower);
  for (Deferred& task : deferred_) task(false);
}

std::int64_t ShareLog::now_ms() const {
  return shard_.clock().monotonic_us() / 1000;
}

bool ShareLog::may_propose() const {
  return !is_astray_ && !is_deleting_ && readings_ == 0 &&
         !host_.replica()->is_busy(multiraft::Urgency::kUrgent);
}

// Acknowledgements wait neither for producers nor for a disk that is behind: the records that were acquired bound them.
bool ShareLog::may_decide() const {
  return deferred_.empty() && may_propose() && !host_.replica()->is_busy() &&
         !host_.replica()->is_disk_behind();
}

// No entry may come that would wake the takes.
void ShareLog::end_reading() {
  CHECK(readings_ > 0, "each reading ends once");
  if (--readings_ == 0 && wakes_at_next_entry_) host_.wake();
}

void ShareLog::defer(Deferred task) {
  if (deferred_.empty() && may_propose()) return task(true);
  if (deferred_.size() >= kDeferredMax) return task(false);
  deferred_.push_back(std::move(task));
  retry_.within(kRetryMs);
}

void ShareLog::defer_first(Deferred task) {
  if (may_propose()) return task(true);
  deferred_.push_front(std::move(task));
  retry_.within(kRetryMs);
}

void ShareLog::run_deferred() {
  while (!deferred_.empty() && !shard_.is_stopped() && may_propose()) {
    Deferred task = std::move(deferred_.front());
    deferred_.pop_front();
    task(true);
  }
}

void ShareLog::retry() {
  if (is_astray_ && proposed_.empty()) {
    leader_ = share::Leader(host_.partition().share_groups(), now_ms());
    is_astray_ = false;
    events_.made_anew();
  }
  run_deferred();
  if (is_astray_ || !deferred_.empty()) retry_.within(kRetryMs);
}

Index ShareLog::next_index() const {
  return host_.replica()->core().last_index() + 1;
}

Index ShareLog::reserve_index() {
  return reserved_.emplace(next_index());
}

void ShareLog::reset(const std::string& group, std::optional<Offset> start, ShareCommitted done) {
  if (!may_decide()) return done(ErrorCode::kRequestTimedOut);
  share::Change change{.group = group, .start = {}, .lock = {}, .parts = {}};
  change.kind = start ? share::Change::Kind::kBegin : share::Change::Kind::kForget;
  if (start) change.start = *start;
  propose(std::move(change), std::move(done));
}

void ShareLog::settle(share::Change change, ShareCommitted done) {
  if (!change.is_empty()) return append_change(std::move(change), std::move(done));
  if (proposed_.empty()) return done(ErrorCode::kNone);
  // An earlier change has the same effect, and is not committed yet. The answer waits for it.
  ShareCommitted& before = proposed_.back().done;
  before = [first = std::move(before), second = std::move(done)](ErrorCode error) mutable {
    first(error);
    second(error);
  };
}

void ShareLog::propose(share::Change change, ShareCommitted done) {
  stage(change);
  append_change(std::move(change), std::move(done));
}

void ShareLog::propose(Slice command, std::span<const share::Change> changes, ShareCommitted done) {
  for (const share::Change& change : changes) stage(change);
  append(std::move(command),
         {.change = changes.empty() ? share::Change() : changes.front(), .done = std::move(done)});
}

void ShareLog::propose_deletion(Offset end) {
  is_deleting_ = true;
  append(partition::encode(partition::DeleteRecords{end}),
         {.done = [this](ErrorCode) { is_deleting_ = false; }});
}

bool ShareLog::propose_staged(share::Change change) {
  if (change.is_empty()) return false;
  append_change(std::move(change), nullptr);
  return true;
}

void ShareLog::propose_expired(share::Change change) {
  if (change.is_empty()) return;
  Slice command = partition::encode(change);
  append(std::move(command), {.change = std::move(change), .gives_head_start = true});
}

void ShareLog::append_change(share::Change staged, ShareCommitted done) {
  Slice command = partition::encode(staged);
  append(std::move(command), {std::move(staged), std::move(done)});
}

void ShareLog::append(Slice command, Proposed proposed) {
  if (!proposed.done) proposed.done = [](ErrorCode) {};
  const multiraft::Proposal proposal{
      .kind = EntryKind::kCommand, .payload = std::move(command), .urgency = multiraft::Urgency::kUrgent};
  const auto reserved = std::exchange(reserved_, std::nullopt);
  proposed.term = host_.replica()->term();
  const auto entry = host_.replica()->propose({&proposal, 1});
  if (!entry) {  // the lead is being handed over, which may fail
    is_astray_ = true;
    retry_.within(kRetryMs);
    return proposed.done(ErrorCode::kNotLeaderOrFollower);
  }
  proposed.index = *entry;
  const share::Change& change = proposed.change;
  CHECK(!change.page || change.page->index == *entry, "a page is the next entry of the log");
  CHECK(!reserved || (*reserved == *entry && !change.is_empty()), "a reserved entry goes to its change");
  if (const share::JobIndex* jobs = index(change.group);
      jobs != nullptr && !jobs->key_queues().freed().empty())
    events_.keys_freed();
  proposed_.push_back(std::move(proposed));
}

bool ShareLog::applied(const EntryHeader& header) {
  bool has_news = std::exchange(wakes_at_next_entry_, false);
  while (!uncommitted_.empty() &&
         RecordBatchView::parse(uncommitted_.front().bytes())->base_offset() < header.next_offset())
    uncommitted_.pop_front();
  while (!proposed_.empty() && proposed_.front().index <= header.index) {
    Proposed done = std::move(proposed_.front());
    proposed_.pop_front();
    const bool is_ours = done.index == header.index && done.term == header.term;
    if (is_ours) {
      leader_.applied(done.change, now_ms());
      events_.deadlines_changed();
      note_dropped(shard_, host_.name(), done.change);
      share::JobIndex* index = leader_.index(done.change.group);
      const bool has_records = gives_back(done.change) || (index != nullptr && index->take_news());
      has_news |= has_records && !(done.gives_head_start && give_head_start());
    }
    done.done(is_ours ? ErrorCode::kNone : ErrorCode::kNotLeaderOrFollower);
  }
  // This task comes before the one in which producers take the room.
  if (!deferred_.empty() && !after_apply_.is_set()) shard_.executor().post(after_apply_.set());
  return has_news;
}

// If all requests were woken at once, the worker that is nearest to the leader would get a job again and again. It may be
// the one that cannot run the job.
bool ShareLog::give_head_start() {
  if (!host_.reader().wake_one_of_several()) return false;
  wake_others_.within(kHeadStartMs);
  return true;
}

void ShareLog::when_committed(ShareCommitted done) {
  is_astray_ ? done(kafka::ErrorCode::kNotLeaderOrFollower) : settle({}, std::move(done));
}

}  // namespace kontiki::broker
