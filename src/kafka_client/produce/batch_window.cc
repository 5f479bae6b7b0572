#include "kafka_client/produce/batch_window.h"

#include "base/check.h"
#include "coro/problem.h"
#include "model/marked_batch.h"

#include <algorithm>
#include <utility>

namespace kontiki::kafka_client {

bool BatchWindow::passes(kafka::ErrorCode error) {
  return error != kafka::ErrorCode::kNone && coro::check(error, "write").error().passes();
}

bool BatchWindow::has_used_up(ProducerId producer) const {
  return needs_epoch_ && next_.id == producer && next_.epoch + 1 >= kEpochOfRestoredRedrives;
}

bool BatchWindow::can_send() const {
  if (failed_ > 0 || wants_batch()) return false;
  const bool goes_alone = !is_flowing_ || needs_epoch_ || batches_.front().may_be_written;
  return in_flight_ < (goes_alone ? 1 : kInFlightMax);
}

OutgoingBatch BatchWindow::send(ProducerStamp producer, Codec codec) {
  CHECK(can_send() && !has_used_up(producer.id));
  if (needs_epoch_ && std::ranges::none_of(batches_, &Batch::may_be_written)) begin_epoch(producer);
  while (batches_[in_flight_].packed.records.bytes() > bytes_max_ && batches_[in_flight_].can_split())
    halve(in_flight_);
  Batch& batch = batches_[in_flight_++];
  if (!batch.stamp) batch.stamp = std::exchange(next_, stamp_behind(next_, batch.packed.records.count()));
  return {batch.packed.records, *batch.stamp, codec, !std::exchange(batch.was_sent, true)};
}

void BatchWindow::begin_epoch(ProducerStamp producer) {
  CHECK(in_flight_ == 0, "a batch in flight keeps its sequence");
  needs_epoch_ = false;
  is_flowing_ = false;
  if (producer.id == kNoProducer) return;
  if (producer.id == next_.id) producer.epoch = static_cast<std::int16_t>(next_.epoch + 1);
  number_from({producer.id, producer.epoch, 0});
}

void BatchWindow::number_from(ProducerStamp next) {
  next_ = next;
  for (Batch& batch : batches_) batch.stamp.reset();
}

// Each record keeps its sequence.
void BatchWindow::halve(std::size_t place) {
  Batch& first = batches_[place];
  PackedBatch& packed = first.packed;
  auto halves = packed.records.split((packed.records.count() + 1) / 2);
  Batch second{{std::move(halves[1]), packed.content_bytes / 2, packed.first_us, packed.last_us}};
  packed.records = std::move(halves[0]);
  packed.content_bytes -= second.packed.content_bytes;
  if (first.stamp) second.stamp = stamp_behind(*first.stamp, packed.records.count());
  batches_.insert(batches_.begin() + static_cast<std::ptrdiff_t>(place) + 1, std::move(second));
}

std::optional<SettledBatch> BatchWindow::answered(kafka::ErrorCode error, const std::string& reason) {
  CHECK(in_flight_ > 0, "an answer has a batch");
  --in_flight_;
  if (error == kafka::ErrorCode::kDuplicateSequenceNumber) error = kafka::ErrorCode::kNone;
  is_flowing_ = error == kafka::ErrorCode::kNone;
  std::optional<SettledBatch> settled;
  if (prepare_retry(batches_[failed_], error))
    ++failed_;
  else
    settled = settle(failed_, error, reason);
  if (in_flight_ == 0) failed_ = 0;
  return settled;
}

// Returns false if the answer is final.
bool BatchWindow::prepare_retry(Batch& batch, kafka::ErrorCode error) {
  using enum kafka::ErrorCode;
  if (error == kNone) return false;
  const coro::Problem problem = coro::check(error, "write").error();
  if (problem.code == coro::Code::kTooLarge) {
    // Without sequences, a later batch in flight would pass the halves.
    if (!batch.can_split() || (!is_idempotent() && in_flight_ > 0)) return false;
    bytes_max_ = std::min(bytes_max_, batch.packed.records.bytes() * 3 / 4);
    return true;
  }
  if (error == kOutOfOrderSequenceNumber || error == kUnknownProducerId) {
    if (failed_ > 0) return true;  // it only lacks the batch before it
    if (!keeps_epoch_ && batch.stamp.value_or(ProducerStamp()).base_sequence > 0) {
      needs_epoch_ = true;
      for (Batch& unwritten : batches_) unwritten.may_be_written = false;
      return true;
    }
  }
  // Only a known refusal proves that the broker has not written the batch.
  if (error != kThrottlingQuotaExceeded)
    batch.may_be_written |= problem.passes() || problem.code == coro::Code::kKafka;
  return problem.passes();
}

SettledBatch BatchWindow::give_up(kafka::ErrorCode error, const std::string& reason) {
  CHECK(in_flight_ == 0 && !is_empty());
  return settle(0, error, reason);
}

SettledBatch BatchWindow::settle(std::size_t place, kafka::ErrorCode error, const std::string& reason) {
  const auto batch = batches_.begin() + static_cast<std::ptrdiff_t>(place);
  SettledBatch settled{.messages = batch->packed.records.count(),
                       .content_bytes = batch->packed.content_bytes,
                       .error = error,
                       .may_be_written = batch->may_be_written,
                       .reason = reason};
  if (error != kafka::ErrorCode::kNone && batch->stamp) {
    if (place == 0 && in_flight_ == 0 && std::ranges::none_of(batches_, &Batch::may_be_written))
      number_from(*batch->stamp);
    else
      needs_epoch_ = true;
  }
  batches_.erase(batch);
  return settled;
}

}  // namespace kontiki::kafka_client
