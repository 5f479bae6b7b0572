// The leader's judgement of one batch: Partition::admit and what it is made of.
#include "base/check.h"
#include "partition/partition.h"

#include <fmt/format.h>

#include <algorithm>
#include <string>

namespace kontiki::partition {
namespace {

// Bits 0 to 5 are codec, timestamp type, transactional and control; a producer sets no others.
constexpr int kAttributesOfProducers = 0x3f;
constexpr std::size_t kMagicAt = 16;

Admission refused(AdmitError error, std::string message) {
  Admission admission;
  admission.error = error;
  admission.message = std::move(message);
  return admission;
}

Admission refused_by_validation(BatchError error, Bytes bytes) {
  switch (error) {
    case BatchError::kTooShort:
      return refused(AdmitError::kCorrupt, "the batch says that it is shorter than its header");
    case BatchError::kCut:
      return refused(AdmitError::kInvalidRecord, "the batch is shorter than it says");
    case BatchError::kBadCrc:
      return refused(AdmitError::kCorrupt, "the batch does not match its CRC");
    case BatchError::kBadMagic:
      if (static_cast<int>(bytes[kMagicAt]) < 2)
        return refused(AdmitError::kInvalidRecord,
                       "only record batches of format 2 are accepted; update the client");
      return refused(AdmitError::kCorrupt, "the batch has an unknown magic byte");
    case BatchError::kTrailing:
      return refused(AdmitError::kInvalidRecord, "there must be exactly one batch");
    case BatchError::kBadCount:
      return refused(AdmitError::kInvalidRecord, "the record count does not match the last offset delta");
    case BatchError::kBadCodec:
      return refused(AdmitError::kUnsupportedCompression, "the compression is unknown");
    case BatchError::kBadRecords:
      return refused(AdmitError::kInvalidRecord, "the records cannot be read");
  }
  return refused(AdmitError::kCorrupt, "the batch cannot be read");
}

// The checks of the header that do not depend on the partition's state.
std::optional<Admission> refused_by_header(const RecordBatchView& batch) {
  if (batch.is_control()) return refused(AdmitError::kInvalidRecord, "clients may not write control batches");
  if ((batch.attributes() & ~kAttributesOfProducers) != 0)
    return refused(AdmitError::kInvalidRecord, "the batch has attributes that a producer may not set");
  if (batch.producer_id() > kNoProducer && (batch.base_sequence() < 0 || batch.producer_epoch() < 0))
    return refused(AdmitError::kInvalidRecord,
                   "a producer id needs an epoch and a sequence that are not negative");
  if (batch.is_transactional() && batch.producer_id() <= kNoProducer)
    return refused(AdmitError::kInvalidRecord, "a transactional batch needs a producer id");
  return std::nullopt;
}

// Timestamps from `low` to `high` pass, and so does -1, which is none.
struct TimestampRange {
  std::int64_t low;
  std::int64_t high;
  static TimestampRange of(const PartitionConfig& config, std::int64_t now_ms);
  bool has(std::int64_t timestamp) const {
    return timestamp == -1 || (low <= timestamp && timestamp <= high);
  }
  std::string why_not(std::int64_t timestamp) const {
    const bool is_late = timestamp > high;
    return fmt::format(
        "timestamp {} is too far in the {}: the topic's message.timestamp.{}.max.ms allows {} now", timestamp,
        is_late ? "future" : "past", is_late ? "after" : "before", is_late ? high : low);
  }
};

std::int64_t saturated_sum(std::int64_t a, std::int64_t b) {
  std::int64_t sum = 0;
  if (!__builtin_add_overflow(a, b, &sum)) return sum;
  return a < 0 ? std::numeric_limits<std::int64_t>::min() : std::numeric_limits<std::int64_t>::max();
}

TimestampRange TimestampRange::of(const PartitionConfig& config, std::int64_t now_ms) {
  return {saturated_sum(now_ms, -config.message_timestamp_before_max_ms),
          saturated_sum(now_ms, config.message_timestamp_after_max_ms)};
}

// The two timestamps that admit() judges. They come from the records, since some clients get the header wrong. The
// records of a compressed batch stay closed here, so its header speaks for them.
RecordBatchView::Times judged_times(const RecordBatchView& batch,
                                    const std::optional<RecordBatchView::Times>& of_records) {
  if (batch.codec() != Codec::kNone) return {batch.base_timestamp(), batch.max_timestamp()};
  return of_records.value_or(RecordBatchView::Times{-1, -1});
}

// The time by which a batch expires and is found. If a header names no newest time, this is the latest that the
// records can have: a lookup by time then begins too early, and misses nothing.
std::int64_t newest_of(const RecordBatchView::Times& times, std::int64_t now_ms) {
  const bool is_unknown = times.newest == -1 && times.oldest != -1;
  return std::max({std::int64_t{-1}, times.oldest, is_unknown ? now_ms : times.newest});
}

Admission duplicate_of(const ProducerBatch& original, Offset high_watermark, TimestampType type) {
  Admission admission;
  admission.verdict = Admission::Verdict::kDuplicate;
  admission.base_offset = original.base_offset;
  admission.last_offset = original.last_offset;
  admission.pending = original.last_offset >= high_watermark;
  if (type == TimestampType::kLogAppendTime) admission.log_append_time_ms = original.max_timestamp;
  return admission;
}

}  // namespace

const char* to_string(AdmitError error) {
  switch (error) {
    case AdmitError::kNone:
      return "none";
    case AdmitError::kNotLeader:
      return "not leader";
    case AdmitError::kCorrupt:
      return "corrupt";
    case AdmitError::kInvalidRecord:
      return "invalid record";
    case AdmitError::kUnsupportedCompression:
      return "unsupported compression";
    case AdmitError::kTooLarge:
      return "too large";
    case AdmitError::kInvalidTimestamp:
      return "invalid timestamp";
    case AdmitError::kInvalidTxnState:
      return "invalid transaction state";
    case AdmitError::kInvalidProducerEpoch:
      return "invalid producer epoch";
    case AdmitError::kOutOfOrderSequence:
      return "out of order sequence";
  }
  return "?";
}

std::optional<std::string> Partition::objection_to_time(const RecordBatchView& batch,
                                                        std::int64_t timestamp_ms,
                                                        std::int64_t now_ms) const {
  if (batch.is_log_append_time()) return "only the broker may set the timestamp type to log append time";
  const auto range = TimestampRange::of(config_, now_ms);
  if (config_.timestamp_type == TimestampType::kLogAppendTime || range.has(timestamp_ms)) return std::nullopt;
  return range.why_not(timestamp_ms);
}

Admission Partition::admit(const Slice& bytes, std::int64_t now_ms, std::size_t uncounted_bytes) const {
  if (!can_produce()) return refused(AdmitError::kNotLeader, "this replica does not lead the partition");
  if (bytes.size() > config_.max_message_bytes + uncounted_bytes)
    return refused(AdmitError::kTooLarge,
                   fmt::format("the batch has {} bytes; the topic's max.message.bytes is {}", bytes.size(),
                               config_.max_message_bytes));
  std::optional<RecordBatchView::Times> times;
  const auto batch = RecordBatchView::validate(bytes.bytes(), times);
  if (!batch) return refused_by_validation(batch.error(), bytes.bytes());
  if (auto refusal = refused_by_header(*batch)) return *refusal;
  const RecordBatchView::Times judged = judged_times(*batch, times);
  for (const std::int64_t timestamp_ms : {judged.oldest, judged.newest})
    if (auto objection = objection_to_time(*batch, timestamp_ms, now_ms))
      return refused(AdmitError::kInvalidTimestamp, std::move(*objection));
  Admission admission = judge_producer(*batch);
  if (admission.verdict != Admission::Verdict::kAppend) return admission;
  if (config_.timestamp_type == TimestampType::kLogAppendTime) admission.log_append_time_ms = now_ms;
  admission.base_offset = log_end_offset();
  admission.last_offset = admission.base_offset + batch->last_offset_delta();
  admission.offset_count = static_cast<std::uint32_t>(batch->record_count());
  admission.max_timestamp = admission.log_append_time_ms >= 0 ? now_ms : newest_of(judged, now_ms);
  admission.admitted_ms = now_ms;
  return admission;
}

Admission Partition::admit_end(std::int64_t now_ms) const {
  CHECK(can_produce(), "only a leader ends transactions");
  Admission admission;
  admission.verdict = Admission::Verdict::kAppend;
  admission.base_offset = admission.last_offset = log_end_offset();
  admission.offset_count = 1;
  admission.max_timestamp = admission.admitted_ms = now_ms;
  return admission;
}

Admission Partition::admit_moved(const RecordBatchView& batch, std::int64_t now_ms) const {
  CHECK(can_produce(), "only a leader takes moved records");
  Admission admission;
  admission.verdict = Admission::Verdict::kAppend;
  admission.base_offset = log_end_offset();
  admission.last_offset = admission.base_offset + batch.last_offset_delta();
  admission.offset_count = static_cast<std::uint32_t>(batch.record_count());
  if (config_.timestamp_type == TimestampType::kLogAppendTime) admission.log_append_time_ms = now_ms;
  // Retention counts from now, however long the records have waited.
  // A mirror knows a date of arrival only if it is later than all records (CopiedBatches::date_of).
  const std::int64_t after_records_ms = std::min(batch.max_timestamp(), INT64_MAX - 1) + 1;
  admission.max_timestamp = admission.log_append_time_ms >= 0 ? now_ms : std::max(now_ms, after_records_ms);
  admission.admitted_ms = now_ms;
  return admission;
}

// A producer writes either in its transactions only, or never in one.
std::optional<Admission> Partition::refused_by_transaction(const RecordBatchView& batch) const {
  const ProducerId id = batch.producer_id();
  const std::int16_t epoch = transaction_epoch(id);
  if (batch.producer_epoch() < epoch)
    return refused(AdmitError::kInvalidProducerEpoch,
                   fmt::format("epoch {} of producer {} is below {}, that of its newest transaction",
                               batch.producer_epoch(), id.value, epoch));
  const auto newest = newest_transaction(id);
  if (!batch.is_transactional() && !(newest && newest->is_open)) return std::nullopt;
  if (batch.is_transactional() && open_transaction(id, batch.producer_epoch())) return std::nullopt;
  return refused(
      AdmitError::kInvalidTxnState,
      batch.is_transactional()
          ? fmt::format("producer {} has no open transaction in this partition", id.value)
          : fmt::format("producer {} has an open transaction, and may write only in it", id.value));
}

// In Kafka's order: a repeat of a remembered batch, then the epoch, then the transaction, then the sequence.
Admission Partition::judge_producer(const RecordBatchView& batch) const {
  Admission append;
  append.verdict = Admission::Verdict::kAppend;
  if (batch.producer_id() <= kNoProducer) return append;
  const Producer* producer = known(batch.producer_id());
  const std::int32_t first = batch.base_sequence();
  if (producer != nullptr && batch.producer_epoch() == producer->epoch()) {
    const std::int32_t last = sequence_after(first, batch.last_offset_delta());
    if (const ProducerBatch* original = producer->find(first, last))
      return duplicate_of(*original, high_watermark_, config_.timestamp_type);
  }
  if (producer != nullptr && batch.producer_epoch() < producer->epoch())
    return refused(AdmitError::kInvalidProducerEpoch,
                   fmt::format("epoch {} of producer {} is below {}, the newest known",
                               batch.producer_epoch(), batch.producer_id().value, producer->epoch()));
  if (auto refusal = refused_by_transaction(batch)) return *refusal;
  if (producer == nullptr) {
    append.lacks_earlier = first != 0;
    return append;
  }
  const std::int32_t next =
      batch.producer_epoch() > producer->epoch() ? 0 : sequence_after(producer->last().last_sequence, 1);
  if (first == next) return append;
  Admission refusal = refused(
      AdmitError::kOutOfOrderSequence,
      fmt::format("producer {} sent sequence {} where {} is next", batch.producer_id().value, first, next));
  const std::int32_t epoch_of_oldest = epochs_.at(producer->batches().front().base_offset);
  refusal.lacks_earlier = epoch_of_oldest != epochs_.newest() && sequence_precedes(next, first);
  return refusal;
}

}  // namespace kontiki::partition
