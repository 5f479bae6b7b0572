#include "partition/move_commands.h"

#include "model/record_batch.h"

#include <algorithm>
#include <utility>

namespace kontiki::partition {
namespace {

void write_waiting(ByteWriter& out, const std::vector<WaitingRecord>& records) {
  out.fixed(static_cast<std::uint32_t>(records.size()));
  for (const WaitingRecord& record : records) write(out, record);
}

bool read_waiting(ByteReader& in, std::vector<WaitingRecord>& records) {
  records.resize(in.count(kWaitingRecordBytes));
  return in.ok() && std::ranges::all_of(records, [&](WaitingRecord& record) { return read(in, record); });
}

}  // namespace

Offset MovePlan::first_offset() const {
  return is_delay() ? std::ranges::min(due, {}, &WaitingRecord::offset).offset : letters.front().first;
}

Offset MovePlan::last_offset() const {
  return is_delay() ? std::ranges::max(due, {}, &WaitingRecord::offset).offset : letters.back().last;
}

share::Change MovePlan::share_change() const {
  share::Change change;
  change.group = group;
  change.parts = sent_back;
  if (is_redrive() && sent_back.empty()) {
    change.kind = share::Change::Kind::kBegin;
    change.start = group_start;
  }
  for (const share::Part& part : letters)
    share::append(change.parts, {.first = part.first, .last = part.last, .state = share::State::kFinished});
  return change;
}

void write(ByteWriter& out, const WaitingRecord& record) {
  out.fixed(record.due_ms);
  out.fixed(record.offset.value);
  out.fixed(record.bytes);
}

bool read(ByteReader& in, WaitingRecord& record) {
  record.due_ms = in.fixed<std::int64_t>();
  record.offset = Offset(in.fixed<std::int64_t>());
  record.bytes = in.fixed<std::uint32_t>();
  return in.ok() && record.due_ms >= 0 && record.offset >= Offset(0) && record.offset <= share::kOffsetMax;
}

void write(ByteWriter& out, const ScheduleRecords& schedule) {
  out.fixed(schedule.end.value);
  write_waiting(out, schedule.records);
}

bool read(ByteReader& in, ScheduleRecords& schedule) {
  schedule.end = Offset(in.fixed<std::int64_t>());
  return schedule.end >= Offset(0) && read_waiting(in, schedule.records);
}

void write(ByteWriter& out, const MovePlan& plan, PlanForm form) {
  out.fixed(plan.number);
  out.fixed(plan.replaces);
  out.fixed(plan.target.value);
  write_waiting(out, plan.due);
  out.text(plan.group);
  out.fixed(static_cast<std::uint8_t>(plan.copies_records));
  share::write(out, plan.is_redrive() ? plan.sent_back : plan.letters);
  if (form == PlanForm::kShort) return;
  out.sized(plan.batch.bytes());
  out.fixed(plan.group_start.value);
}

bool read(ByteReader& in, MovePlan& plan, PlanForm form) {
  plan.number = in.fixed<std::uint64_t>();
  plan.replaces = in.fixed<std::uint64_t>();
  plan.target = LogId(in.fixed<std::uint64_t>());
  if (!read_waiting(in, plan.due)) return false;
  plan.group = in.text();
  const auto copies = in.fixed<std::uint8_t>();
  plan.copies_records = copies == 1;
  if (copies > 1 || !share::read(in, plan.letters) || plan.number <= plan.replaces) return false;
  if (form == PlanForm::kLong) {
    plan.batch = Slice::copy_of(in.sized());
    plan.group_start = Offset(in.fixed<std::int64_t>());
    if (!in.ok() || plan.group_start < Offset(0) || plan.group_start > share::kOffsetMax) return false;
  }
  if (!plan.is_redrive()) return plan.due.empty() != plan.letters.empty();
  plan.sent_back = std::exchange(plan.letters, {});
  const auto is_finished = [](const share::Part& part) { return part.state == share::State::kFinished; };
  return plan.due.empty() && std::ranges::all_of(plan.sent_back, is_finished) &&
         RecordBatchView::validate(plan.batch.bytes()).has_value();
}

void write(ByteWriter& out, const CancelRecords& cancel) {
  out.fixed(cancel.token);
  write_waiting(out, cancel.records);
}

bool read(ByteReader& in, CancelRecords& cancel) {
  cancel.token = in.fixed<std::int64_t>();
  return read_waiting(in, cancel.records);
}

void write(ByteWriter& out, const CancelJobs& jobs) {
  write(out, jobs.cancel);
  out.fixed(jobs.forget_below.value);
  out.fixed(static_cast<std::uint32_t>(jobs.changes.size()));
  for (const share::Change& change : jobs.changes) share::write(out, change);
}

bool read(ByteReader& in, CancelJobs& jobs) {
  if (!read(in, jobs.cancel) || !share::read(in, jobs.forget_below)) return false;
  for (std::size_t left = in.count(4 + 1 + 4 + 4 + 4); left > 0; --left) {
    share::Change& change = jobs.changes.emplace_back();
    if (!share::read(in, change) || change.kind != share::Change::Kind::kParts || change.page) return false;
  }
  return in.ok();
}

}  // namespace kontiki::partition
