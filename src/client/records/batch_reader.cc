#include "client/records/batch_reader.h"

#include "client/connection/client.h"
#include "kafka/compression.h"
#include "kafka/messages/fetch.h"
#include "model/record_headers.h"

#include <fmt/format.h>

#include <string>
#include <string_view>

namespace kontiki::client {
namespace {

constexpr std::size_t kUnpackedBytesMax = 256u << 20;

}  // namespace

Outcome<FetchedRecords> read_batches(const TopicPartition& from, const Slice& batches, std::size_t count_max,
                                     const std::function<bool(std::int64_t)>& wanted) {
  const auto unreadable = [&] {
    return failed(ExitCode::kRefused,
                  fmt::format("partition {} of topic '{}' has a record batch that cannot be decoded",
                              from.partition, from.topic));
  };
  FetchedRecords fetched{{}, {batches}};
  for (Bytes rest = batches.bytes(); !rest.empty() && fetched.records.size() < count_max;) {
    const auto batch = RecordBatchView::parse(rest);
    if (!batch && batch.error() == BatchError::kCut) break;  // Kafka cuts an answer at its size limit
    if (!batch || batch->crc() != batch->computed_crc()) return unreadable();
    rest = rest.subspan(batch->size());
    fetched.next_offset = batch->base_offset().value + batch->last_offset_delta() + 1;
    if (batch->is_control() || batch->record_count() == 0) continue;
    Bytes records = batch->records();
    if (batch->codec() != Codec::kNone) {
      const auto unpacked = kafka::decompress(batch->codec(), records, kUnpackedBytesMax);
      if (!unpacked) return unreadable();
      records = fetched.memory.emplace_back(*unpacked).bytes();
    }
    const bool is_sound = batch->for_each(records, [&](const RecordBatchView::Record& record) {
      const std::int64_t offset = batch->base_offset().value + record.offset_delta;
      if (!wanted(offset)) return true;
      const std::int64_t timestamp = batch->is_log_append_time() ? batch->max_timestamp() : record.timestamp;
      fetched.records.push_back({from.topic,
                                 from.partition,
                                 offset,
                                 timestamp,
                                 record.key.transform(as_text),
                                 record.value.transform(as_text),
                                 {}});
      for_each_header(record, [&](const RecordHeader& header) {
        fetched.records.back().headers.emplace_back(header.name, header.value.transform(as_text));
      });
      return fetched.records.size() < count_max;
    });
    if (!is_sound) return unreadable();
  }
  return fetched;
}

Outcome<FetchedRecords> fetch_first(Routes& routes, const TopicPartition& from, OffsetRange range) {
  constexpr std::int32_t kFetchBytes = 4096;  // a broker always sends at least one batch
  const std::string what = fmt::format("read partition {} of topic '{}'", from.partition, from.topic);
  const BrokerInfo* leader = routes.leader(from);
  if (leader == nullptr) return unexpected(refused(what, kafka::ErrorCode::kLeaderNotAvailable));
  while (range.begin < range.end) {
    kafka::FetchRequest request;
    request.max_wait_ms = 1000;
    request.min_bytes = 1;
    request.topics.push_back(
        {from.topic,
         {},
         {{.partition = from.partition, .fetch_offset = range.begin, .partition_max_bytes = kFetchBytes}}});
    const auto answer = routes.to(*leader).call(request, 11);
    if (!answer || answer->responses.empty() || answer->responses.front().partitions.empty())
      return failed(ExitCode::kUnreachable,
                    fmt::format("cannot {}: broker {} does not answer", what, leader->id));
    const auto& found = answer->responses.front().partitions.front();
    if (found.error_code != kafka::ErrorCode::kNone) return unexpected(refused(what, found.error_code));
    auto fetched =
        read_batches(from, found.records ? found.records->whole() : Slice(), 1,
                     [&](std::int64_t offset) { return offset >= range.begin && offset < range.end; });
    if (!fetched || !fetched->records.empty()) return fetched;
    if (fetched->next_offset <= range.begin)
      return unexpected(refused(what, kafka::ErrorCode::kOffsetNotAvailable));
    range.begin = fetched->next_offset;
  }
  return FetchedRecords{};
}

}  // namespace kontiki::client
