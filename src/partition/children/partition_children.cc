// Partition: what its children and calls get of the log.

#include "partition/partition.h"

#include <algorithm>
#include <utility>

namespace kontiki::partition {

Partition::ChildJobState* Partition::find_child_jobs() {
  Rare* rare = rare_.find();
  return rare == nullptr ? nullptr : rare->child_jobs.find();
}

void Partition::appended(const AnnounceChildren& children) {
  ChildJobState& state = rare_.edit().child_jobs.edit();
  for (const ChildRows& call : children.calls)
    for (const ChildRows::Row& row : call.rows) state.pending[{call.call, row.number}] = row.job;
}

std::optional<Offset> Partition::offset_of_child(const CallId& call, std::uint16_t number) const {
  const auto& pending = rare_->child_jobs->pending;
  if (const auto found = pending.find({call, number}); found != pending.end()) return found->second;
  const Children::Family* family = children().family(call);
  const Children::Row* row = family == nullptr ? nullptr : family->find(number);
  return row == nullptr ? std::nullopt : std::optional(row->job);
}

ClosedCalls Partition::take_closed_calls() {
  ChildJobState* state = find_child_jobs();
  return state == nullptr ? ClosedCalls() : std::exchange(state->closed, {});
}

bool Partition::is_unfinished(std::string_view group, Offset job) const {
  if (job < log_start_ || job >= high_watermark_ || gaps().messages_in(job, job + 1) == 0) return false;
  const share::Window* window = share_groups_->find(group);
  const share::State state = window == nullptr ? share::State::kAvailable : window->part_from(job).state;
  return state != share::State::kFinished && state != share::State::kArchiving &&
         !job_notes_->revoked().contains(job);
}

bool Partition::apply_to_child_jobs(Command& command) {
  const auto state = [this]() -> ChildJobState& { return rare_.edit().child_jobs.edit(); };
  if (auto* announced = std::get_if<AnnounceChildren>(&command)) {
    state().children.announce(std::move(*announced));
  } else if (const auto* rows = std::get_if<ChildPage>(&command)) {
    state().children.apply(*rows, [&](Offset job) { return is_unfinished(rows->group, job); });
  } else if (const auto* settle = std::get_if<SettleChildren>(&command)) {
    apply_settling(*settle);
  } else if (auto* opened = std::get_if<OpenCall>(&command)) {
    // The call's step may have got its value since the leader's decision.
    const StepPlace* step = steps().find(opened->call.parent, opened->call.key());
    if (is_unfinished(opened->group, opened->call.parent) &&
        (step == nullptr || step->state == StepState::kOpen))
      state().calls.open(std::move(opened->group), std::move(opened->call));
  } else if (auto* page = std::get_if<CallPage>(&command)) {
    ClosedCalls replaced;
    state().calls.close_all_of(page->from, page->to - 1, replaced);
    for (Call& call : page->calls)
      if (is_unfinished(page->group, call.parent)) state().calls.open(page->group, std::move(call));
  } else if (auto* ends = std::get_if<EndChildren>(&command)) {
    state().calls.apply(std::move(*ends));
  } else if (const auto* shelve = std::get_if<ShelveChildren>(&command)) {
    state().calls.apply(*shelve);
  } else {
    return false;
  }
  return true;
}

// The notes would take a failed child for a job with a dead letter.
void Partition::apply_settling(const SettleChildren& settle) {
  rare_.edit().child_jobs.edit().children.apply(settle);
  for (const share::Change& change : settle.changes) {
    const share::Window* window = share_groups_->find(change.group);
    if (window == nullptr) continue;
    share::AdoptNotes dropped{.group = change.group};
    for (const share::Part& part : change.parts)
      for (Offset at = part.first; at <= part.last;) {
        const share::Part before = window->part_from(at);
        const Offset last = std::min(before.last, part.last);
        if (before.is_dead())
          dropped.endings.push_back({at, last, share::JobNotes::End::kDropped, before.deliveries});
        at = last + 1;
      }
    apply_change(change);
    if (!dropped.endings.empty()) job_notes_.edit().apply(dropped, share_groups_.edit());
  }
}

void Partition::follow_in_child_jobs(const share::Change& change, std::optional<ChildEnd> finished) {
  ChildJobState& state = *find_child_jobs();
  if (change.kind == share::Change::Kind::kParts && share_groups_->find(change.group) == nullptr) return;
  state.children.follow(change, is_unpromoted_copy() ? std::nullopt : finished);
  if (state.calls.is_empty() || change.group != state.calls.group()) return;
  if (change.kind == share::Change::Kind::kBegin)
    state.calls.close_all_of(Offset(0), change.start - 1, state.closed);
  for (const share::Part& part : change.parts)
    if (part.state == share::State::kFinished || part.state == share::State::kArchiving)
      state.calls.close_all_of(part.first, part.last, state.closed);
}

void Partition::lose_child_jobs(Offset first, Offset last, ChildEnd end) {
  ChildJobState& state = *find_child_jobs();
  is_unpromoted_copy() ? state.children.forget(first, last) : state.children.end(first, last, end);
  state.calls.close_all_of(first, last, state.closed);
}

// No child would ever end a wait for a call that is not open. The job's replay opens it.
void Partition::follow_in_calls(const SaveSteps& save, Index entry) {
  if (ChildJobState* state = find_child_jobs())
    for (const JobStep& step : save.steps)
      if (step.kind == StepKind::kCall && !step.is_open())
        state->calls.close(save.job, step.key(), state->closed);
  if (save.awaited.empty()) return;
  const auto lacks_call = [&](const StepPlace& step) {
    return step.is_awaited && step.kind == StepKind::kCall && calls().find(save.job, step.key) == nullptr;
  };
  if (std::ranges::any_of(steps().places_of(save.job), lacks_call))
    apply_steps({.group = save.group, .job = save.job, .wakes = true}, entry);
}

// The rest of the state has the command already.
void Partition::follow_in_child_jobs(const Command& command, Index entry) {
  using enum ChildEnd;
  if (const auto* save = std::get_if<SaveSteps>(&command)) return follow_in_calls(*save, entry);
  if (find_child_jobs() == nullptr) return;
  if (const auto* change = std::get_if<share::Change>(&command)) {
    follow_in_child_jobs(*change, kPurged);
  } else if (const auto* note = std::get_if<share::NoteJobs>(&command)) {
    for (const Offset job : note->cancelled) lose_child_jobs(job, job, kCancelled);
    for (const share::Change& one : note->changes) follow_in_child_jobs(one, kCancelled);
  } else if (const auto* cancelled = std::get_if<CancelJobs>(&command)) {
    for (const WaitingRecord& job : cancelled->cancel.records)
      lose_child_jobs(job.offset, job.offset, kCancelled);
    for (const share::Change& one : cancelled->changes) follow_in_child_jobs(one, kCancelled);
  } else if (const auto* adopted = std::get_if<share::AdoptNotes>(&command)) {
    for (const share::Change& one : adopted->changes) follow_in_child_jobs(one, std::nullopt);
  } else if (const auto* noted = std::get_if<NoteGaps>(&command)) {
    for (const OffsetGap& gap : noted->gaps.all()) lose_child_jobs(gap.from, gap.to - 1, kLost);
  }
}

// A new leader may have replaced the announced records by others.
void Partition::follow_in_child_jobs(const Entry& entry, Offset earlier_start) {
  ChildJobState* state = find_child_jobs();
  if (state == nullptr) return;
  if (entry.header.kind == EntryKind::kTermStart) state->children.drop_announcement();
  if (entry.header.kind == EntryKind::kData) {
    for (const ChildRows& call : state->children.announced())
      for (const ChildRows::Row& row : call.rows) state->pending.erase({call.call, row.number});
    const bool has_records = RecordBatchView::parse(entry.payload.bytes())->record_count() > 0;
    state->children.take_records(entry.header.base_offset, entry.header.next_offset(), has_records);
  }
  if (log_start_ > earlier_start) lose_child_jobs(earlier_start, log_start_ - 1, ChildEnd::kPurged);
  if (!can_produce()) state->closed.clear();
  if (state->is_empty() && state->pending.empty() && state->closed.empty()) rare_.edit().child_jobs.reset();
}

}  // namespace kontiki::partition
