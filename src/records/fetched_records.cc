#include "records/fetched_records.h"

#include "kafka/compression.h"
#include "model/marked_batch.h"
#include "model/record_headers.h"

#include <algorithm>
#include <optional>
#include <set>
#include <utility>

namespace kontiki::records {
namespace {

constexpr std::size_t kUnpackedBytesMax = 256u << 20;
constexpr std::size_t kRecordJsonBytes = 400;  // beside its data; also covers its view, and its parsed form
constexpr std::size_t kHeaderJsonBytes = 200;
constexpr std::size_t kEscapeBytesMax = 6;

// Follows the batches in order. An aborted transaction lasts from its first offset to its producer's next marker.
class AbortedProducers {
 public:
  explicit AbortedProducers(std::vector<AbortedTransaction> all) : ahead_(std::move(all)) {
    std::ranges::sort(ahead_, std::greater(), &AbortedTransaction::first_offset);
  }

  bool covers(const RecordBatchView& batch) {
    const std::int64_t last = batch.base_offset().value + batch.last_offset_delta();
    for (; !ahead_.empty() && ahead_.back().first_offset <= last; ahead_.pop_back())
      open_.insert(ahead_.back().producer_id);
    if (batch.is_control()) open_.erase(batch.producer_id().value);
    return batch.is_transactional() && open_.contains(batch.producer_id().value);
  }

 private:
  std::vector<AbortedTransaction> ahead_;  // the next one last
  std::set<std::int64_t> open_;
};

// A byte that is not ASCII may become U+FFFD. Base64 has a third more than the text.
std::size_t escaped_bytes_max(std::string_view text) {
  std::size_t bytes = 0;
  for (const char c : text) {
    const auto byte = static_cast<unsigned char>(c);
    bytes += byte < 0x20 ? kEscapeBytesMax : byte >= 0x80 ? 3 : c == '"' || c == '\\' ? 2 : 1;
  }
  return std::max(bytes, text.size() + text.size() / 3);
}

// None if the record's headers alone exceed `bytes_max`.
std::optional<RecordView> view_of(const RecordBatchView& batch, const RecordBatchView::Record& record,
                                  std::size_t bytes_max) {
  RecordView view;
  view.offset = batch.base_offset().value + record.offset_delta;
  view.timestamp_ms = batch.is_log_append_time() ? batch.max_timestamp() : record.timestamp;
  view.is_moved_or_restored = is_written_by_broker(batch) || has_restored_redrives(batch);
  view.key = record.key.transform(as_text);
  view.value = record.value.transform(as_text);
  bool fits = true;
  for_each_header(record, [&](const RecordHeader& header) {
    fits = view.headers.size() < bytes_max / kHeaderJsonBytes;
    if (fits) view.headers.emplace_back(header.name, header.value.transform(as_text));
  });
  return fits ? std::optional(std::move(view)) : std::nullopt;
}

class Unpacking {
 public:
  Unpacking(std::string_view topic, std::int32_t partition, const Selection& selection)
      : topic_(topic), partition_(partition), selection_(selection) {}

  FetchedRecords fetched;

  Result<void, Unreadable> add(const RecordBatchView& batch, const Unreadable& damaged) {
    Bytes records = batch.records();
    if (batch.codec() != Codec::kNone) {
      const auto unpacked =
          kafka::decompress(batch.codec(), records, std::min(kUnpackedBytesMax, selection_.memory_bytes));
      if (!unpacked)
        return unexpected(Unreadable{damaged.first_offset, damaged.last_offset,
                                     unpacked.error() == kafka::UnpackError::kTooLarge});
      records = fetched.memory.emplace_back(*unpacked).bytes();
    }
    fetched.bytes += records.size();
    std::optional<Unreadable> stop;
    const bool is_sound = batch.for_each(records, [&](const RecordBatchView::Record& record) {
      const std::int64_t offset = batch.base_offset().value + record.offset_delta;
      if (!selection_.wanted(offset)) return true;
      if (!add(batch, record)) stop = Unreadable{offset, offset, true};
      return !stop && fetched.records.size() < selection_.count_max;
    });
    if (!is_sound || stop) return unexpected(stop.value_or(damaged));
    return {};
  }

 private:
  // False if it does not fit. Only a first record is worth an exact look at its bytes.
  bool add(const RecordBatchView& batch, const RecordBatchView::Record& record) {
    auto view = view_of(batch, record, selection_.memory_bytes);
    if (!view) return false;
    const std::size_t frame_bytes = kRecordJsonBytes + view->headers.size() * kHeaderJsonBytes;
    json_bytes_ += frame_bytes + record.whole.size() * kEscapeBytesMax;
    if (json_bytes_ > selection_.memory_bytes &&
        (!fetched.records.empty() || json_bytes_max(*view) > selection_.memory_bytes))
      return false;
    view->topic = topic_;
    view->partition = partition_;
    fetched.bytes += sizeof(RecordView) + view->headers.size() * sizeof(view->headers.front());
    fetched.records.push_back(std::move(*view));
    return true;
  }

  const std::string_view topic_;
  const std::int32_t partition_;
  const Selection& selection_;
  std::size_t json_bytes_ = 0;  // at most
};

}  // namespace

std::size_t json_bytes_max(const RecordView& record) {
  std::size_t bytes = kRecordJsonBytes + escaped_bytes_max(record.key.value_or("")) +
                      escaped_bytes_max(record.value.value_or(""));
  for (const auto& [name, value] : record.headers)
    bytes += kHeaderJsonBytes + escaped_bytes_max(name) + escaped_bytes_max(value.value_or(""));
  return bytes;
}

bool has_compressed(const Slice& batches) {
  Bytes rest = batches.bytes();
  while (const auto batch = RecordBatchView::parse(rest)) {
    if (batch->codec() != Codec::kNone) return true;
    rest = rest.subspan(batch->size());
  }
  return false;
}

Result<FetchedRecords, Unreadable> unpack(std::string_view topic, std::int32_t partition,
                                          const Slice& batches, const Selection& selection) {
  Unpacking unpacking(topic, partition, selection);
  FetchedRecords& fetched = unpacking.fetched;
  fetched.memory.push_back(batches);
  AbortedProducers aborted(selection.aborted);
  for (Bytes rest = batches.bytes(); !rest.empty() && fetched.bytes < selection.bytes_max &&
                                     fetched.records.size() < selection.count_max;) {
    const auto batch = RecordBatchView::parse(rest);
    if (!batch && batch.error() == BatchError::kCut) break;  // Kafka cuts an answer at its size limit
    if (!batch) return unexpected(Unreadable{fetched.next_offset, INT64_MAX});
    const Unreadable whole{batch->base_offset().value,
                           batch->base_offset().value + batch->last_offset_delta()};
    if (batch->crc() != batch->computed_crc()) return unexpected(whole);
    rest = rest.subspan(batch->size());
    fetched.next_offset = whole.last_offset + 1;
    if (aborted.covers(*batch) || batch->is_control() || batch->record_count() == 0) continue;
    const auto added = unpacking.add(*batch, whole);
    if (added) continue;
    if (!added.error().is_too_large || fetched.records.empty()) return unexpected(added.error());
    fetched.next_offset = fetched.records.back().offset + 1;
    break;
  }
  return std::move(fetched);
}

}  // namespace kontiki::records
