#include "broker/intake/recoding.h"

#include "base/check.h"
#include "kafka/compression_level.h"
#include "partition/scheduled_jobs.h"

#include <algorithm>

namespace kontiki::broker::intake {
namespace {

// A whole second of saved budget would keep the shard from its followers for too long. So compression finds at most the
// budget of so many of the largest batches.
constexpr std::size_t kSavedBatchesMax = 4;

std::optional<Codec> codec_of_type(metadata::CompressionType type) {
  switch (type) {
    case metadata::CompressionType::kProducer:
      return std::nullopt;
    case metadata::CompressionType::kUncompressed:
      return Codec::kNone;
    case metadata::CompressionType::kGzip:
      return Codec::kGzip;
    case metadata::CompressionType::kLz4:
      return Codec::kLz4;
    case metadata::CompressionType::kSnappy:
      return Codec::kSnappy;
    case metadata::CompressionType::kZstd:
      return Codec::kZstd;
  }
  return std::nullopt;
}

}  // namespace

Recoding::Recoding(const RecordBatchView& arrived, metadata::Compression wanted, const Arrival& arrival,
                   const Budget& budget)
    : budget_(budget), stored_bytes_max_(arrival.partition.config().max_message_bytes), level_(wanted.level) {
  const std::optional<Codec> codec = codec_of_type(wanted.type);
  if (!codec || *codec == arrived.codec()) return;
  // A mirror recognises the job of a schedule only without compression.
  if (partition::is_scheduled_job(arrived)) return;
  // A moved batch cannot wait here, and its source would count a failure.
  if (arrival.origin == Origin::kMove && !budget.has_room()) return;
  codec_ = *codec;
  is_needed_ = true;
}

std::optional<Slice> Recoding::recode(const RecordBatchView& batch, Bytes records) const {
  CHECK(is_needed_, "only a batch with another codec is recoded");
  // Compaction, queues and lookups could not unpack such a batch again.
  if (records.size() >= budget_.batch_bytes_max) return std::nullopt;
  const auto [level, cost] = kafka::affordable_level(codec_, level_, records.size(), budget_.batch_bytes_max);
  const std::size_t left = budget_.allowance.left(budget_.now_us);
  budget_.allowance.take(left - std::min(left, kSavedBatchesMax * budget_.batch_bytes_max) + cost);
  const auto packed = kafka::compress_at(codec_, level, records);
  if (!packed || RecordBatchView::kHeaderBytes + packed->size() > stored_bytes_max_) return std::nullopt;
  return with_records(batch, packed->bytes(), batch.record_count(), codec_);
}

}  // namespace kontiki::broker::intake
