#include "sim/check/batch_facts.h"

#include "model/record_batch.h"
#include "model/record_headers.h"
#include "model/time_headers.h"
#include "model/transaction.h"

#include <fmt/format.h>
#include <xxhash.h>

namespace kontiki::sim {
namespace {

std::uint64_t digest(Bytes bytes) {
  return XXH3_64bits(bytes.data(), bytes.size());
}

// A queue gives a job with a relative delay the broker's time, so that timestamp does not count. All others do.
std::uint64_t digest_of_delayed(const RecordBatchView& batch) {
  std::uint64_t sum = 0;
  const auto add = [&](std::uint64_t part) { sum = XXH3_64bits_withSeed(&part, sizeof(part), sum); };
  batch.for_each([&](const RecordBatchView::Record& record) {
    bool is_delayed = false;
    for_each_header(record, [&](const RecordHeader& header) {
      is_delayed = is_delayed || header.name == kDeliveryDelayHeader;
      add(digest(as_bytes(header.name)));
      add(header.value ? digest(*header.value) : 0);
    });
    add(is_delayed ? 0 : static_cast<std::uint64_t>(record.timestamp));
    add(record.key ? digest(*record.key) : 0);
    add(record.value ? digest(*record.value) : 0);
    return true;
  });
  return sum;
}

BatchFacts facts(const RecordBatchView& batch) {
  const std::uint64_t records = digest(batch.records());
  const bool has_delays = as_text(batch.records()).contains(kDeliveryDelayHeader);
  const auto end = read_end_marker(batch);
  const std::uint64_t header = digest(batch.bytes().first(RecordBatchView::kHeaderBytes));
  return {.base = batch.base_offset(),
          .count = batch.last_offset_delta() + 1,
          .bytes = header ^ (records * 0x9E3779B97F4A7C15ull),
          .records = has_delays ? digest_of_delayed(batch) : records,
          .producer = batch.producer_id(),
          .epoch = batch.producer_epoch(),
          .sequence = batch.base_sequence(),
          .is_transactional = batch.is_transactional(),
          .is_control = batch.is_control(),
          .commits = end && end->kind == TransactionEvent::Kind::kCommit,
          .max_timestamp = batch.max_timestamp(),
          .lacks_records = batch.record_count() <= batch.last_offset_delta()};
}

}  // namespace

std::string BatchFacts::text() const {
  std::string out = fmt::format("[{}, {}) {:016x}", base.value, end().value, records);
  if (producer != kNoProducer)
    out += fmt::format(" of producer {}/{} sequence {}", producer.value, epoch, sequence);
  return out;
}

std::optional<BatchFacts> facts_of(Bytes bytes, bool compacted) {
  const auto batch = compacted ? RecordBatchView::parse(bytes) : RecordBatchView::validate(bytes);
  if (!batch || batch->size() != bytes.size() || batch->crc() != batch->computed_crc()) return std::nullopt;
  return facts(*batch);
}

std::optional<std::vector<BatchFacts>> all_facts_of(Bytes rest) {
  std::vector<BatchFacts> all;
  while (!rest.empty()) {
    const auto batch = RecordBatchView::parse(rest);
    if (!batch || batch->crc() != batch->computed_crc()) return std::nullopt;
    all.push_back(facts(*batch));
    rest = rest.subspan(batch->size());
  }
  return all;
}

}  // namespace kontiki::sim
