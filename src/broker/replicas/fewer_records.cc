#include "broker/replicas/fewer_records.h"

#include "kafka/compression.h"

#include <cstdint>
#include <utility>
#include <vector>

namespace kontiki::broker {

std::optional<Slice> unpacked_records(const Slice& payload, const RecordBatchView& batch,
                                      std::size_t bytes_max) {
  if (batch.codec() == Codec::kNone)
    return payload.sub(RecordBatchView::kHeaderBytes, batch.records().size());
  auto records = kafka::decompress(batch.codec(), batch.records(), bytes_max);
  if (!records) return std::nullopt;
  return std::move(*records);
}

std::optional<Slice> with_only(const RecordBatchView& batch, std::span<const Bytes> records) {
  if (records.empty()) return with_records(batch, {}, 0, Codec::kNone);
  std::vector<std::byte> joined;
  for (const Bytes record : records) joined.insert(joined.end(), record.begin(), record.end());
  const auto packed = kafka::compress(batch.codec(), joined);
  if (!packed) return std::nullopt;
  return with_records(batch, packed->bytes(), static_cast<std::int32_t>(records.size()), batch.codec());
}

}  // namespace kontiki::broker
