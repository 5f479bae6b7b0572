#include "broker/queue/batch_cutter.h"

#include "broker/replicas/replicas.h"
#include "broker/shard/shard_context.h"
#include "kafka/compression.h"
#include "kafka/job_headers.h"
#include "share/acquisition.h"

#include <algorithm>
#include <utility>

namespace kontiki::broker {
namespace {

constexpr std::size_t kKeptMax = 64;
constexpr std::int64_t kKeptUs = 10'000'000;
constexpr std::int32_t kRecordsOfShortBatch = 16;  // Reading such a batch again costs less than keeping it.

bool has_few_tries(const RecordBatchView::Record& record) {
  const std::int64_t tries = kafka::own_tries_of(record);
  return tries > 0 && tries < share::kPrefetchTriesMin;
}

}  // namespace

Slice BatchCutter::cut(LogId partition, const Slice& batch, std::span<const share::Part> acquired) {
  const RecordBatchView view = *RecordBatchView::parse(batch.bytes());
  const Offset first = view.base_offset(), last = first + std::int64_t{view.last_offset_delta()};
  std::vector<std::pair<std::int64_t, std::int64_t>> wanted;  // offset deltas
  std::int64_t count = 0;
  for (const share::Part& part : acquired) {
    if (part.last < first || part.first > last) continue;
    wanted.emplace_back(std::max(part.first, first) - first, std::min(part.last, last) - first);
    count += wanted.back().second - wanted.back().first + 1;
  }
  if (count > last - first) return batch;
  std::ranges::sort(wanted);

  const Unpacked& all = unpacked(partition, view);
  const Bytes from = view.codec() == Codec::kNone ? view.records() : all.bytes.bytes();
  std::vector<Bytes> runs;  // of records that follow each other
  std::size_t bytes = 0;
  std::int32_t found = 0;
  for (const auto& [low, high] : wanted)
    for (auto at = std::ranges::lower_bound(all.records, low, {}, &Unpacked::Record::offset_delta);
         at != all.records.end() && at->offset_delta <= high; ++at, ++found) {
      bytes += at->size;
      if (bytes >= view.records().size()) return batch;
      const Bytes one = from.subspan(at->begin, at->size);
      if (!runs.empty() && runs.back().data() + runs.back().size() == one.data())
        runs.back() = {runs.back().data(), runs.back().size() + one.size()};
      else
        runs.push_back(one);
    }
  if (runs.empty()) return batch;
  if (runs.size() == 1) return with_records(view, runs.front(), found, Codec::kNone);
  std::vector<std::byte> records;
  records.reserve(bytes);
  for (const Bytes run : runs) records.insert(records.end(), run.begin(), run.end());
  return with_records(view, records, found, Codec::kNone);
}

Offset BatchCutter::first_with_few_tries(LogId partition, const RecordBatchView& batch, Offset from) {
  const Offset base = batch.base_offset();
  if (batch.codec() != Codec::kNone || batch.record_count() > kRecordsOfShortBatch) {
    const std::vector<std::int32_t>& deltas = unpacked(partition, batch).with_few_tries;
    const auto found = std::ranges::lower_bound(deltas, from - base);
    return found == deltas.end() ? share::kOffsetMax : base + std::int64_t{*found};
  }
  Offset found = share::kOffsetMax;
  batch.for_each([&](const RecordBatchView::Record& record) {
    const Offset job = base + std::int64_t{record.offset_delta};
    if (job >= from && has_few_tries(record)) found = job;
    return found == share::kOffsetMax;
  });
  return found;
}

const BatchCutter::Unpacked& BatchCutter::unpacked(LogId partition, const RecordBatchView& batch) {
  const auto known = std::ranges::find_if(kept_, [&](const Unpacked& one) {
    return one.base_offset == batch.base_offset() && one.partition == partition && one.crc == batch.crc();
  });
  if (known != kept_.end()) {
    kept_.splice(kept_.begin(), kept_, known);
    return kept_.front();
  }
  if (kept_.empty())
    shard_.deadlines().after(kKeptUs, [this] {
      kept_.clear();
      kept_bytes_ = 0;
    });
  kept_.push_front({.partition = partition, .base_offset = batch.base_offset(), .crc = batch.crc()});
  unpack(batch, kept_.front());
  kept_bytes_ += kept_.front().memory();
  const std::size_t bytes_max = 2 * shard_.options().limits.decompressed_bytes_max;
  for (; kept_.size() > kKeptMax || (kept_.size() > 1 && kept_bytes_ > bytes_max); kept_.pop_back())
    kept_bytes_ -= kept_.back().memory();
  return kept_.front();
}

void BatchCutter::unpack(const RecordBatchView& batch, Unpacked& into) const {
  Bytes records = batch.records();
  if (batch.codec() != Codec::kNone) {
    auto bytes =
        shard_.replicas().recent_batches().decompress(batch, shard_.options().limits.decompressed_bytes_max);
    if (!bytes) return;
    into.bytes = std::move(*bytes);
    records = into.bytes.bytes();
  }
  const bool is_sound = batch.for_each(records, [&](const RecordBatchView::Record& record) {
    into.records.push_back({record.offset_delta,
                            static_cast<std::uint32_t>(record.whole.data() - records.data()),
                            static_cast<std::uint32_t>(record.whole.size())});
    if (has_few_tries(record)) into.with_few_tries.push_back(record.offset_delta);
    return true;
  });
  std::ranges::sort(into.with_few_tries);
  // The broker does not check the offsets inside of a compressed batch when it arrives.
  if (!is_sound || !std::ranges::is_sorted(into.records, {}, &Unpacked::Record::offset_delta))
    into.records = {};
}

}  // namespace kontiki::broker
