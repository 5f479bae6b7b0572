#include "partition/moves.h"

#include "base/check.h"
#include "partition/move_fields.h"

#include <algorithm>
#include <bit>

namespace kontiki::partition {
namespace {

constexpr std::int64_t kFirstMoverId = std::int64_t{1} << 62;
constexpr int kSequenceBits = 31;
constexpr int kEpochBits = 15;
constexpr std::int32_t kFreesRoomEpoch = -2;

constexpr std::int64_t kBlockOffsets = 64;

Offset block_of(Offset offset) {
  return offset - offset.value % kBlockOffsets;
}

// The bits of the block's offsets below `end`.
std::uint64_t block_bits_below(Offset block, Offset end) {
  if (end - block >= kBlockOffsets) return ~std::uint64_t{0};
  return end <= block ? 0 : (std::uint64_t{1} << (end - block)) - 1;
}

std::uint64_t block_bit_of(Offset offset) {
  return std::uint64_t{1} << (static_cast<std::uint64_t>(offset.value) % kBlockOffsets);
}

}  // namespace

ProducerStamp move_stamp(LogId source, std::uint64_t number) {
  CHECK(number >> (kSequenceBits + kEpochBits) == 0, "the number of a plan fits into epoch and sequence");
  return {.id = ProducerId(kFirstMoverId + static_cast<std::int64_t>(source.value)),
          .epoch = static_cast<std::int16_t>(-1 - static_cast<int>(number >> kSequenceBits)),
          .base_sequence = static_cast<std::int32_t>(number % (std::uint64_t{1} << kSequenceBits))};
}

std::optional<std::uint64_t> move_number(const RecordBatchView& batch) {
  if (batch.producer_id().value < kFirstMoverId || batch.producer_epoch() >= 0 || batch.base_sequence() < 0)
    return std::nullopt;
  return (static_cast<std::uint64_t>(-1 - batch.producer_epoch()) << kSequenceBits) +
         static_cast<std::uint64_t>(batch.base_sequence());
}

Slice marked_as_freeing_room(const Slice& batch) {
  Buffer copy(batch.size());
  copy_bytes(batch.bytes(), copy.data());
  stamp(copy.span(), Offset(0), kFreesRoomEpoch);
  return copy;
}

bool frees_room(const RecordBatchView& batch) {
  return batch.leader_epoch() == kFreesRoomEpoch;
}

Offset Moves::needed_from() const {
  Offset first = blocks_.empty() ? share::kOffsetMax : blocks_.begin()->first;
  for (const MovePlan& plan : plans_) {
    if (!plan.is_redrive()) first = std::min(first, plan.first_offset());
    if (!plan.sent_back.empty()) first = std::min(first, plan.sent_back.front().first);
  }
  return first;
}

Offset Moves::next_waiting(Offset from) const {
  const auto block = blocks_.lower_bound(block_of(from));
  return std::max(from, block == blocks_.end() ? scheduled_end_ : block->first);
}

std::int64_t Moves::waiting_in(Offset from, Offset to) const {
  std::int64_t count = 0;
  for (auto at = blocks_.lower_bound(block_of(from)); at != blocks_.end() && at->first < to; ++at)
    count += std::popcount(at->second & block_bits_below(at->first, to) & ~block_bits_below(at->first, from));
  return count;
}

std::optional<std::uint32_t> Moves::cancelled_by(std::int64_t token) const {
  for (const auto& [known, count] : cancelled_)
    if (known == token) return count;
  return std::nullopt;
}

void Moves::apply(const ScheduleRecords& schedule) {
  scheduled_end_ = schedule.end;
  for (const WaitingRecord& record : schedule.records) insert(record);
}

void Moves::apply(const MovePlan& plan) {
  apply(EndMove{plan.replaces});
  erase(plan.due);
  last_number_ = plan.number;
  plans_.push_back(plan);
}

void Moves::apply(const EndMove& end) {
  std::erase_if(plans_, [&](const MovePlan& plan) { return plan.number == end.number; });
}

void Moves::apply(const CancelRecords& cancel) {
  erase(cancel.records);
  if (cancel.token == 0) return;
  if (cancelled_.size() >= kCancelTokensMax) cancelled_.erase(cancelled_.begin());
  cancelled_.emplace_back(cancel.token, static_cast<std::uint32_t>(cancel.records.size()));
}

void Moves::apply(const CancelJobs& jobs) {
  constexpr std::int64_t kForgottenAtOnce = 65'536;  // offsets
  apply(jobs.cancel);
  for (const WaitingRecord& record : jobs.cancel.records) cancelled_jobs_.insert(record.offset);
  cancelled_jobs_.erase(Offset(0), jobs.forget_below - 1);
  while (cancelled_jobs_.saved_bytes() > kCancelledJobsBytesMax)
    cancelled_jobs_.erase(Offset(0), *cancelled_jobs_.next(Offset(0)) + kForgottenAtOnce);
}

void Moves::write_jobs(ByteWriter& out) const {
  write_fields(out, PlainFields{}, keeps_jobs_in_place_, cancelled_jobs_);
}

bool Moves::read_jobs(ByteReader& in) {
  return read_fields(in, PlainFields{}, keeps_jobs_in_place_, cancelled_jobs_);
}

void Moves::delete_below(Offset offset) {
  cancelled_jobs_.erase(Offset(0), offset - 1);
  if (blocks_.empty() || blocks_.begin()->first >= offset) return;
  std::vector<WaitingRecord> deleted;
  for (const WaitingRecord& record : waiting_.all())
    if (record.offset < offset) deleted.push_back(record);
  erase(deleted);
}

std::uint64_t Moves::newest_from(ProducerId source) const {
  const auto at = arrived_.find(source);
  return at == arrived_.end() ? 0 : at->second;
}

void Moves::insert(const WaitingRecord& record) {
  if (waiting_.insert(record)) blocks_[block_of(record.offset)] |= block_bit_of(record.offset);
}

void Moves::erase(const std::vector<WaitingRecord>& records) {
  for (const WaitingRecord& record : records) {
    if (!waiting_.erase(record)) continue;
    const auto block = blocks_.find(block_of(record.offset));
    if (block != blocks_.end() && (block->second &= ~block_bit_of(record.offset)) == 0) blocks_.erase(block);
  }
}

PlanForm Moves::shortest_form() const {
  return cancelled_.empty() && std::ranges::none_of(plans_, &MovePlan::is_redrive) ? PlanForm::kShort
                                                                                   : PlanForm::kLong;
}

bool Moves::has_queue_plans() const {
  const auto has_reason = [](const share::Part& part) { return !part.reason.empty(); };
  return std::ranges::any_of(plans_, [&](const MovePlan& plan) {
    return !plan.sent_back.empty() || std::ranges::any_of(plan.letters, has_reason);
  });
}

void Moves::write(ByteWriter& out, PlanForm form) const {
  FieldWriter writer(out, MoveFields(form));
  writer(scheduled_end_, static_cast<std::uint32_t>(waiting_.size()));
  for (const WaitingRecord& record : waiting_.all()) writer(record);
  writer(last_number_, plans_, arrived_);
  if (form == PlanForm::kLong) writer(cancelled_);
}

bool Moves::read(ByteReader& in, PlanForm form) {
  *this = Moves();
  FieldReader reader(in, MoveFields(form));
  reader(scheduled_end_);
  reader.each<WaitingRecord>([this](const WaitingRecord& record) {
    if (!waiting_.empty() && record <= waiting_.back()) return false;
    insert(record);
    return true;
  });
  reader(last_number_, plans_, arrived_);
  if (form == PlanForm::kLong) reader(cancelled_);
  return in.ok() && cancelled_.size() <= kCancelTokensMax && scheduled_end_ >= Offset(0);
}

}  // namespace kontiki::partition
