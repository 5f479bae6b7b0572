#include "partition/producer_table.h"

#include "base/check.h"
#include "base/fields.h"

#include <algorithm>
#include <limits>

namespace kontiki::partition {
namespace {

struct ProducerFields {
  static void fields(auto& io, Is<ProducerBatch> auto& self) {
    io(self.first_sequence, self.last_sequence, self.base_offset, self.last_offset, self.max_timestamp);
  }
  static void fields(auto& io, Is<Producer> auto& self) {
    std::int16_t epoch = self.epoch();
    auto count = static_cast<std::uint8_t>(self.batches().size());
    io(epoch, count);
    io.require(count >= 1 && count <= limits::kProducerBatchesRemembered);
    if constexpr (kIsRead<decltype(self)>) {
      for (ProducerBatch batch; count > 0; --count) {
        io(batch);
        self.record(epoch, batch);
      }
    } else {
      io.rest(self.batches());
    }
  }
};

}  // namespace
namespace {

constexpr std::int64_t kSequences = std::int64_t{1} << 31;

}  // namespace

std::int32_t sequence_after(std::int32_t sequence, std::int32_t count) {
  return static_cast<std::int32_t>((std::int64_t{sequence} + count) % kSequences);
}

bool sequence_precedes(std::int32_t a, std::int32_t b) {
  const std::int64_t distance = (std::int64_t{b} - a + kSequences) % kSequences;
  return distance > 0 && distance < kSequences / 2;
}

ProducerBatch producer_batch(const RecordBatchView& batch, Offset base_offset) {
  const std::int32_t delta = batch.last_offset_delta();
  return {.first_sequence = batch.base_sequence(),
          .last_sequence = sequence_after(batch.base_sequence(), delta),
          .base_offset = base_offset,
          .last_offset = base_offset + delta,
          .max_timestamp = batch.max_timestamp()};
}

const ProducerBatch* Producer::find(std::int32_t first_sequence, std::int32_t last_sequence) const {
  for (const ProducerBatch& batch : batches())
    if (batch.first_sequence == first_sequence && batch.last_sequence == last_sequence) return &batch;
  return nullptr;
}

void Producer::record(std::int16_t epoch, const ProducerBatch& batch) {
  if (epoch != epoch_) {
    epoch_ = epoch;
    batches_ = {};
    count_ = 0;
  }
  if (count_ == batches_.size()) {
    std::shift_left(batches_.begin(), batches_.end(), 1);
    --count_;
  }
  batches_[count_++] = batch;
}

const Producer* ProducerTable::find(ProducerId id) const {
  const auto it = producers_.find(id);
  return it == producers_.end() ? nullptr : &it->second.producer;
}

bool ProducerTable::is_newest(const ProducerBatch& batch) const {
  const bool is_empty = batch.last_offset < batch.base_offset;
  const Offset before = by_age_.empty() ? kNoOffset : by_age_.rbegin()->first;
  return by_age_.empty() || before < batch.last_offset || (is_empty && before == batch.last_offset);
}

void ProducerTable::record(ProducerId id, std::int16_t epoch, const ProducerBatch& batch) {
  CHECK(is_newest(batch), "batches are recorded in log order");
  const auto [it, is_new] = producers_.try_emplace(id);
  Known& known = it->second;
  if (!is_new) {
    auto age = by_age_.lower_bound(known.producer.last().last_offset);
    while (age->second != id) ++age;
    by_age_.erase(age);
  }
  known.producer.record(epoch, batch);
  known.round = round_;
  by_age_.emplace(batch.last_offset, id);
  if (producers_.size() > limits::kProducersPerPartitionMax) forget_oldest();
}

void ProducerTable::forget_oldest() {
  producers_.erase(by_age_.begin()->second);
  by_age_.erase(by_age_.begin());
}

void ProducerTable::expire() {
  ++round_;
  // Rounds of last batches rise with their offsets, so the expired ones stand in front.
  while (!by_age_.empty() && producers_.at(by_age_.begin()->second).round + 2 <= round_) forget_oldest();
}

void ProducerTable::write(ByteWriter& out) const {
  out.fixed(round_);
  out.fixed(static_cast<std::uint32_t>(by_age_.size()));
  for (const auto& [offset, id] : by_age_) {
    const Known& known = producers_.at(id);
    write_fields(out, ProducerFields{}, id, known.round, known.producer);
  }
}

bool ProducerTable::read(ByteReader& in) {
  *this = {};
  round_ = in.fixed<std::uint64_t>();
  const std::size_t producers = in.count(1);
  if (producers > limits::kProducersPerPartitionMax) return false;
  std::uint64_t previous_round = 0;
  for (std::size_t i = 0; i < producers; ++i) {
    ProducerId id;
    Known known;
    if (!read_fields(in, ProducerFields{}, id, known.round, known.producer)) return false;
    const Offset last = known.producer.last().last_offset;
    const bool in_order = is_newest(known.producer.last());
    if (!in_order || known.round < previous_round || known.round > round_) return false;
    previous_round = known.round;
    if (!producers_.emplace(id, known).second) return false;
    by_age_.emplace(last, id);
  }
  return in.ok();
}

}  // namespace kontiki::partition
