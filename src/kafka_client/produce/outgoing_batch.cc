#include "kafka_client/produce/outgoing_batch.h"

#include "env/pipe.h"
#include "kafka/compression.h"

#include <algorithm>
#include <functional>
#include <utility>

namespace kontiki::kafka_client {

RecordBatchBuilder OutgoingBatch::builder_for(std::size_t bytes_expected) {
  constexpr std::size_t kMarginBytes = 512;
  return RecordBatchBuilder(bytes_expected, bytes_expected >= env::kHandedOverBytesMin ? kMarginBytes : 0);
}

OutgoingBatch::Attempt OutgoingBatch::next() {
  if (!std::exchange(is_first_, false))
    return {kafka::compressed(records_.split(records_.count()).front().finish(producer_), codec_)};
  const Slice batch = kafka::compressed(records_.finish(producer_), codec_);
  // A broker counts only the bytes of a batch that it keeps in memory.
  const Slice memory = records_.memory();
  const bool is_nearly_full = batch.size() >= memory.size() - memory.size() / 8;
  return {batch, is_nearly_full ? memory : Slice()};
}

std::vector<Slice> OutgoingBatch::split_by_time() {
  const Slice whole = records_.finish(producer_);
  std::vector<std::vector<NewRecord>> runs;
  RecordBatchView::parse(whole.bytes())->for_each([&runs](const RecordBatchView::Record& record) {
    if (runs.empty() || runs.back().back().timestamp_ms() != record.timestamp) runs.emplace_back();
    NewRecord& copy = runs.back().emplace_back(record.timestamp, record.key, record.value);
    for_each_header(record, [&copy](const RecordHeader& header) { copy.add(header); });
    return true;
  });
  std::vector<Slice> batches;
  ProducerStamp stamp = producer_;
  for (const std::vector<NewRecord>& run : runs) {
    batches.push_back(kafka::compressed(batch_from(run, stamp), codec_));
    stamp = stamp_behind(stamp, run.size());
  }
  return batches;
}

ProducerStamp stamp_behind(ProducerStamp stamp, std::size_t records) {
  if (stamp.id != kNoProducer)
    stamp.base_sequence =
        static_cast<std::int32_t>((static_cast<std::size_t>(stamp.base_sequence) + records) & INT32_MAX);
  return stamp;
}

std::vector<Slice> joined_in(const Slice& memory, std::vector<Slice> frame) {
  const std::less<> is_before;
  const auto inside = std::ranges::find_if(frame, [&](const Slice& piece) {
    return !is_before(piece.data(), memory.data()) && is_before(piece.data(), memory.data() + memory.size());
  });
  if (inside == frame.end()) return frame;
  std::size_t before = 0;
  std::size_t all = 0;
  for (auto piece = frame.begin(); piece != frame.end(); all += piece->size(), ++piece)
    if (piece == inside) before = all;
  const auto at = static_cast<std::size_t>(inside->data() - memory.data());
  if (before > at || at - before + all > memory.size()) return frame;
  const Slice whole = memory.sub(at - before, all);
  std::byte* out = whole.writable().data();
  for (auto piece = frame.begin(); piece != frame.end(); out += piece->size(), ++piece)
    if (piece != inside) copy_bytes(piece->bytes(), out);
  return {whole};
}

}  // namespace kontiki::kafka_client
