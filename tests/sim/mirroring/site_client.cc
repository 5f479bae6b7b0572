#include "sim/mirroring/site_client.h"

#include "base/crc32c.h"
#include "kafka/compression.h"
#include "kafka/messages/find_coordinator.h"
#include "model/record_headers.h"
#include "model/transaction.h"

#include <fmt/format.h>

#include <algorithm>
#include <set>

namespace kontiki::sim::mirroring {
namespace {

// Moves `reading.end` behind the answer's batches.
void read_committed(const kafka::FetchResponse::Partition& fetched, Reading& reading) {
  const Slice all = fetched.records.value_or(kafka::Pieces()).whole();
  auto aborted =
      fetched.aborted_transactions.value_or(std::vector<kafka::FetchResponse::AbortedTransaction>());
  std::set<std::int64_t> aborting;
  for (std::size_t at = 0; const auto batch = RecordBatchView::parse(all.bytes().subspan(at));) {
    const std::int64_t behind = batch->base_offset().value + batch->last_offset_delta() + 1;
    std::erase_if(aborted, [&](const auto& one) {
      if (one.first_offset < behind) aborting.insert(one.producer_id);
      return one.first_offset < behind;
    });
    const auto end = read_end_marker(*batch);
    if (end && end->kind == TransactionEvent::Kind::kAbort) aborting.erase(end->producer.value);
    if (!batch->is_transactional() || !aborting.contains(batch->producer_id().value))
      for (SeenRecord& record : records_in(all.sub(at, batch->size())))
        if (record.offset >= reading.end) reading.records.push_back(std::move(record));
    reading.end = std::max(reading.end, behind);
    at += batch->size();
  }
}

}  // namespace

std::vector<SeenRecord> records_in(const Slice& batches) {
  std::vector<SeenRecord> records;
  for (std::size_t at = 0; const auto batch = RecordBatchView::parse(batches.bytes().subspan(at));) {
    at += batch->size();
    CHECK(batch->crc() == batch->computed_crc(), "a batch matches its checksum");
    if (batch->is_control()) continue;
    const auto unpacked = kafka::unpack_each(*batch, 1u << 24, [&](const RecordBatchView::Record& record) {
      std::string rest = fmt::format("{}@{}", as_text(record.key.value_or(as_bytes("null"))),
                                     batch->is_log_append_time() ? batch->max_timestamp() : record.timestamp);
      for_each_header(record, [&](const RecordHeader& header) {
        rest += fmt::format(" {}={:08x}", header.name, crc32c(header.value.value_or(Bytes())));
      });
      records.push_back({batch->base_offset().value + record.offset_delta,
                         std::string(as_text(record.value.value_or(Bytes()))), std::move(rest)});
      return true;
    });
    CHECK(unpacked.has_value(), "a batch can be unpacked");
  }
  return records;
}

Task<bool> SiteClient::refresh() {
  coro::Future<bool> future(loop_.executor);
  client_.refresh([set = future.setter()] { set(true); });
  return coro::wait_for(std::move(future));
}

Task<> SiteClient::recover() {
  co_await pause(200'000);
  co_await refresh();
}

Task<std::int32_t> SiteClient::leader(const Place& place) {
  client_.follow(place.topic);
  if (client_.place(place.topic, place.partition).leader < 0) co_await refresh();
  const std::int32_t node = client_.place(place.topic, place.partition).leader;
  if (node < 0) co_await failure();
  co_return node;
}

Uuid SiteClient::topic_id(const std::string& topic) const {
  return client_.topic(topic)->id;
}

Task<std::int32_t> SiteClient::coordinator(std::string key, std::int8_t type) {
  kafka::FindCoordinatorRequest request;
  request.key = std::move(key);
  request.key_type = type;
  const auto found = co_await ask(kAnyNode, request, 3);
  co_await expect_none(found.error_code);
  co_return found.node_id;
}

Task<Reading> SiteClient::read(Place place, std::int64_t from) {
  Reading reading;
  reading.end = from;
  kafka::FetchRequest request;
  request.isolation_level = 1;
  request.min_bytes = 1;
  request.topics.emplace_back().topic = place.topic;
  kafka::FetchRequest::Partition& wanted = request.topics[0].partitions.emplace_back();
  wanted.partition = place.partition;
  wanted.partition_max_bytes = 1 << 20;
  for (int empty_answers = 0; empty_answers < 5;) {
    wanted.fetch_offset = reading.end;
    const auto response = co_await ask_leader(place, request, 12);
    if (response.responses.empty()) co_await failure();
    const kafka::FetchResponse::Partition& fetched = response.responses[0].partitions.at(0);
    reading.start = std::max(reading.start, fetched.log_start_offset);
    if (fetched.error_code == kafka::ErrorCode::kOffsetOutOfRange && reading.end < reading.start) {
      reading.end = reading.start;
      continue;
    }
    co_await expect_none(fetched.error_code);
    if (fetched.high_watermark < 0) co_await failure();  // the leader has not applied its log yet
    read_committed(fetched, reading);
    if (reading.end >= fetched.last_stable_offset) co_return reading;
    if (reading.end == wanted.fetch_offset) ++empty_answers;
    request.max_wait_ms = 100;
  }
  co_await failure();
  co_return reading;
}

}  // namespace kontiki::sim::mirroring
