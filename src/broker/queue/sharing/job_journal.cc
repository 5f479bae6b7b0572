#include "broker/queue/sharing/job_journal.h"

#include "base/utf8.h"
#include "broker/queue/queues.h"
#include "broker/replicas/partition_host.h"
#include "broker/shard/shard_context.h"
#include "metadata/levels.h"
#include "metadata/subscriptions.h"
#include "share/dropped_results.h"
#include "share/spare_try.h"
#include "share/standing.h"
#include "share/worker_output.h"

#include <fmt/format.h>

#include <algorithm>
#include <iterator>
#include <utility>

namespace kontiki::broker {
namespace {

constexpr std::size_t kNotedTraceBytesMax = 1u
                                            << 20;  // in one command; further errors have only their reasons

void add_failure(share::NoteJobs& note, Offset first, Offset last, std::string text) {
  if (!note.failures.empty() && note.failures.back().last + 1 == first && note.failures.back().text == text)
    note.failures.back().last = last;
  else if (note.failures.size() < share::JobNotes::kErrorsMax)
    note.failures.push_back({first, last, std::move(text)});
}

}  // namespace

JobJournal::JobJournal(const SharePart& base, Revocations& revocations)
    : SharePart(base), revocations_(revocations), own_(base, host_.name().topic) {}

bool JobJournal::is_subscription(const std::string& group) const {
  return !host_.queue_settings().rules && metadata::is_subscription_name(group, host_.name().topic) &&
         host_.subscriptions().contains(group);
}

JobJournal::Activity* JobJournal::activity_of(const std::string& group) {
  if (is_own(group)) return &own_;
  if (!is_subscription(group)) return nullptr;
  const SharePart& base = *this;
  return &subscriptions_.try_emplace(group, base, group).first->second;
}

const JobJournal::Activity* JobJournal::known_activity_of(std::string_view group) const {
  if (is_own(group)) return &own_;
  const auto found = subscriptions_.find(group);
  return found == subscriptions_.end() ? nullptr : &found->second;
}

bool JobJournal::is_own(std::string_view group) const {
  return host_.queue_settings().rules && group == host_.name().topic;
}

share::NoteJobs JobJournal::new_note() const {
  return {.group = host_.name().topic, .forget_below = host_.log_start()};
}

share::MayBeLost JobJournal::lost_tries_of(const std::string& group) {
  if (is_subscription(group)) return activity_of(group)->failures.may_be_lost();
  const bool notes_errors = is_own(group) && !host_.replica()->awaits_cleaning();
  return notes_errors ? share::lost_by_notes(host_.partition().job_notes()) : nullptr;
}

// On a full disk the room goes to the verdicts. But a dropped job without a note would look accepted.
void JobJournal::propose_note(const share::NoteJobs& note) {
  if (note.dropped.empty() && host_.replica()->awaits_cleaning()) return;
  log_.propose(partition::encode(note), {});
  has_begun_notes_ = !log_.is_astray();
}

// A queue whose jobs are all accepted at their first try gets no note.
void JobJournal::announce(const share::Change& change) {
  const auto is_dropped = [](const share::Part& part) {
    return part.state == share::State::kFinished && part.cause != share::Cause::kNone;
  };
  const auto is_unusual = [&](const share::Part& part) {
    return part.state != share::State::kAcquired && !part.has_result() &&
           (part.state != share::State::kFinished || is_dropped(part));
  };
  if (std::ranges::none_of(change.parts, is_unusual) || !is_own(change.group)) return;
  share::NoteJobs note = new_note();
  const share::Window* known = log_.window(change.group);
  for (const share::Part& part : change.parts)
    if (is_dropped(part) && known != nullptr)
      note.dropped.push_back(
          {part.first, part.last, share::State::kAvailable, known->part_from(part.first).deliveries});
  if (!note.dropped.empty() || (!has_begun_notes_ && host_.partition().job_notes().is_empty()))
    propose_note(note);
}

// A topic becomes a queue only at the end of its restore.
bool JobJournal::notes_unseen_ends(std::string_view group) const {
  return group == host_.name().topic;
}

void JobJournal::note_skipped(const std::string& group, Offset start) {
  const share::Window* known = log_.window(group);
  if (notes_unseen_ends(group) && start > (known == nullptr ? host_.log_start() : known->start()))
    log_.propose(partition::encode(share::AdoptNotes{.group = group, .known_from = start}), {});
}

void JobJournal::finish_unseen(share::Change& change) {
  if (!notes_unseen_ends(change.group)) return;
  share::AdoptNotes adopted{.group = change.group};
  share::Change& finishing = adopted.changes.emplace_back();
  finishing.group = change.group;
  std::erase_if(change.parts, [&](const share::Part& part) {
    if (part.state != share::State::kFinished) return false;
    finishing.parts.push_back(part);
    adopted.known_from = std::max(adopted.known_from, part.last + 1);
    return true;
  });
  if (!finishing.is_empty()) log_.propose(partition::encode(adopted), adopted.changes);
}

void JobJournal::count_tries(const ShareRequest& request) {
  if (Activity* activity = activity_of(request.group)) activity->meter.acknowledged(request.acknowledgements);
}

// Without the note, the job would look like one that has returned null.
void JobJournal::note_dropped_results(const std::string& group, const share::Verdicts& verdicts,
                                      const share::Ruled& ruled) {
  if (ruled.change.is_empty() || !is_own(group) || shard_.cluster().level() < metadata::kLevelOfAutoResults)
    return;
  share::AdoptNotes adopted{.endings = share::endings_for_results(host_.partition().job_notes(),
                                                                  log_.window(group)->end(), verdicts,
                                                                  ruled.rulings, keeps_results(group))};
  if (adopted.endings.empty()) return;
  adopted.group = group;
  log_.propose(partition::encode(adopted), {});
}

void JobJournal::note_verdicts(const std::string& group, const share::Verdicts& verdicts,
                               share::Ruled& ruled) {
  using enum share::VerdictKind;
  const bool has_failed = verdicts.kind == kRelease || verdicts.kind == kReject;
  if (Activity* activity = has_failed || verdicts.kind == kAccept ? activity_of(group) : nullptr)
    for (const share::Part& part : ruled.change.parts) {
      activity->meter.ended(part.first, part.last, !has_failed);
      if (activity == &own_) continue;
      const bool runs_again =
          part.state == share::State::kAvailable || part.state == share::State::kBackingOff;
      runs_again ? activity->failures.add(part.first, part.last)
                 : activity->failures.remove(part.first, part.last);
    }
  revocations_.finish_revoked(ruled.change);
  if (verdicts.kind == kAccept)
    for (std::size_t i = 0; i < verdicts.records.size(); ++i)
      if (ruled.rulings[i] == share::Ruling::kDone && revocations_.is_revoked(verdicts.records[i].offset))
        ruled.rulings[i] = share::Ruling::kDoneButCancelled;
  if (verdicts.kind == kAccept) note_dropped_results(group, verdicts, ruled);
  if (!has_failed && verdicts.kind != kExtend) return;
  share::NoteJobs note = new_note();
  std::size_t room = kNotedTraceBytesMax;
  for (std::size_t i = 0; i < verdicts.records.size(); ++i) {
    const share::Verdicts::Record& record = verdicts.records[i];
    share::Ruling& ruling = ruled.rulings[i];
    if (ruling != share::Ruling::kDone && ruling != share::Ruling::kDoneLate) continue;
    if (verdicts.kind == kExtend && revocations_.is_revoked(record.offset)) ruling = share::Ruling::kClosed;
    if (!has_failed || record.reason.empty()) continue;
    std::string error = short_text(record.reason, share::kReasonBytesMax);
    if (!record.output.empty() && record.output != error && record.output.size() <= room) {
      room -= record.output.size();
      error = share::with_output(error, record.output);
    }
    add_failure(note, record.offset, record.offset, std::move(error));
  }
  if (!note.failures.empty() && is_own(group)) propose_note(note);
}

void JobJournal::note_lost_locks(const std::string& group, const std::vector<share::Part>& parts,
                                 std::string_view event) {
  Activity* const activity = activity_of(group);
  if (activity == nullptr) return;
  share::NoteJobs note = new_note();
  for (const share::Part& part : parts)
    for (Offset at = part.first; at <= part.last;) {
      const share::Part before = log_.window(group)->part_from(at);
      const Offset last = std::min(before.last, part.last);
      if (before.state == share::State::kAcquired) {
        add_failure(note, at, last, fmt::format("{} {}", event, share::kLostTryEnd));
        activity->meter.ended(at, last, false);
        activity->failures.remove(at, last);
      }
      at = last + 1;
    }
  if (!note.failures.empty() && is_own(group)) propose_note(note);
}

// A waiting watch has no member. It may outlast the takes that wait behind it, so it does not keep a group in use.
void JobJournal::note_asked(const std::string& group, std::string_view member, const Taker& taker) {
  Activity* activity = activity_of(group);
  // Of a plain share group only the workers are kept.
  if (activity == nullptr && !member.empty() && host_.subscriptions().contains(group)) {
    const SharePart& base = *this;
    activity = &subscriptions_.try_emplace(group, base, group).first->second;
  }
  if (activity == nullptr) return;
  activity->stats.asked(now_ms());
  std::string name = taker.kind == Taker::Kind::kHttp ? taker.name : std::string();
  if (activity != &own_ && !member.empty()) {
    activity->taken_ms = now_ms();
    name = taker.worker_name(member);
  }
  if (!name.empty()) activity->stats.asked_by(std::move(name), now_ms());
}

JobStats::Recent JobJournal::recent(std::string_view group) const {
  const Activity* activity = known_activity_of(group);
  return activity == nullptr ? JobStats::Recent() : activity->stats.recent(now_ms());
}

bool JobJournal::has_workers(std::string_view group) const {
  const Activity* activity = known_activity_of(group);
  const share::Window* known = log_.window(group);
  return (activity != nullptr && activity->stats.was_asked(now_ms())) ||
         (known != nullptr && known->acquired_records() > 0);
}

std::map<std::string, std::int64_t> JobJournal::workers_of(std::string_view group) const {
  std::map<std::string, std::int64_t> workers;
  const std::int64_t span_ms = is_own(group) ? JobStats::kSpanMs : metadata::kSubscriberGoneMs;
  if (const Activity* activity = known_activity_of(group))
    for (const std::string& name : activity->stats.workers_since(now_ms() - span_ms)) workers[name] = 0;
  if (const share::Window* known = log_.window(group))
    for (const auto& [member, held] : known->held())
      workers[held.holder->taker.worker_name(member)] += held.records;
  while (workers.size() > JobStats::kWorkersMax) workers.erase(std::prev(workers.end()));
  return workers;
}

std::int64_t JobJournal::idle_ms(std::string_view group) const {
  const Activity* activity = known_activity_of(group);
  return activity != nullptr && activity->taken_ms ? now_ms() - *activity->taken_ms : -1;
}

// The suspects of a queue come from its notes, after the commit.
void JobJournal::time_tries(const std::string& group, ShareAnswer& answer) {
  Activity* const activity = answer.acquired.empty() ? nullptr : activity_of(group);
  if (activity == nullptr) return;
  activity->meter.delivered(answer);
  if (activity != &own_)
    answer.suspects = share::suspects_among(answer.acquired, activity->failures.may_be_lost(), answer.tries);
}

}  // namespace kontiki::broker
