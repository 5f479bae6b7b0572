#include "toolkit/range_reader.h"

#include "kafka_client/offsets.h"
#include "kafka_client/reader.h"
#include "model/message_runs.h"
#include "toolkit/rdkafka.h"
#include "toolkit/times.h"

#include <fmt/format.h>

#include <algorithm>
#include <chrono>
#include <map>
#include <optional>
#include <string_view>

namespace kontiki::toolkit {
namespace {

constexpr std::chrono::seconds kRangeSilenceMax{30};
constexpr int kEmptyReadsMin = 3;  // one long silence may be a pause of this process

Outcome<MessageRuns> message_runs(Session& session, const TopicPartition& at, OffsetRange range) {
  const std::vector<TopicPartition> partitions{at};
  const auto ends = session.wait(kafka_client::ends_with_gaps(session.client(), partitions));
  if (!ends)
    return unexpected(
        session.failure(ends.error(), fmt::format("look up the offsets of topic '{}'", at.topic)));
  return MessageRuns(ends->gaps_of(at), Offset(range.begin), Offset(range.end));
}

}  // namespace

RecordView view_of(const rd_kafka_message_t& message) {
  const auto bytes = [](const void* data, std::size_t size) -> std::optional<std::string_view> {
    if (data == nullptr) return std::nullopt;
    return std::string_view(static_cast<const char*>(data), size);
  };
  RecordView record;
  record.topic = rd_kafka_topic_name(message.rkt);
  record.partition = message.partition;
  record.offset = message.offset;
  record.timestamp_ms = rd_kafka_message_timestamp(&message, nullptr);
  record.key = bytes(message.key, message.key_len);
  record.value = bytes(message.payload, message.len);
  rd_kafka_headers_t* headers = nullptr;
  if (rd_kafka_message_headers(&message, &headers) == RD_KAFKA_RESP_ERR_NO_ERROR) {
    const char* name = nullptr;
    const void* value = nullptr;
    std::size_t size = 0;
    for (std::size_t i = 0;
         rd_kafka_header_get_all(headers, i, &name, &value, &size) == RD_KAFKA_RESP_ERR_NO_ERROR; ++i) {
      record.headers.emplace_back(name, bytes(value, size));
    }
  }
  return record;
}

Outcome<std::size_t> read_ranges(Session& session, const std::string& topic, const OffsetRanges& ranges,
                                 const RecordVisitor& visit, kafka_client::Isolation isolation,
                                 const RangeWatch* watch) {
  constexpr std::int32_t kRangeFetchBytes = 1 << 20;
  const std::string what = fmt::format("read topic '{}'", topic);
  kafka_client::Reader reader(session.shared_client(), kafka_client::kBeginning, isolation, kRangeFetchBytes);
  if (watch != nullptr) {
    reader.pass_losses(watch->lost);
    reader.watch_batches([&](const TopicPartition& at, Bytes batches, std::int64_t from, std::int64_t to) {
      watch->on_batches(batches, {from, std::min(to, ranges.at(at.partition).end)});
    });
  }
  kafka_client::Offsets& positions = reader.positions();
  for (const auto& [partition, range] : ranges)
    if (range.begin < range.end) positions[{topic, partition}] = range.begin;
  std::size_t deleted = 0;
  auto heard_at = SteadyClock::now();
  int empty_reads = 0;  // since then
  bool lacks_stored = false;
  while (!positions.empty()) {
    const kafka_client::Offsets before = positions;
    const auto fetched = session.wait(reader.read(coro::kSecondUs));
    if (!fetched) return unexpected(session.failure(fetched.error(), what));
    if (positions.empty())
      return failed(ExitCode::kNotFound, fmt::format("cannot {}: it was deleted and created again", what));
    for (const auto& [at, offset] : before)
      if (positions[at] < offset) return unexpected(refused(what, kafka::ErrorCode::kOffsetOutOfRange));
    for (const kafka_client::TopicPartition& at : reader.reset_partitions()) {
      const auto gone =
          message_runs(session, at, {before.at(at), std::min(positions[at], ranges.at(at.partition).end)});
      if (!gone) return unexpected(gone.error());
      for (const auto& [from, to] : *gone) {
        deleted += static_cast<std::size_t>(to - from);
        if (watch != nullptr) watch->on_deleted(at.partition, {from.value, to.value});
      }
    }
    for (const RecordView& record : fetched->records) {
      if (record.offset >= ranges.at(record.partition).end) continue;
      const auto goes_on = visit(record);
      if (!goes_on) return unexpected(goes_on.error());
      if (!*goes_on) return deleted;
    }
    lacks_stored |= reader.has_met_storage_error();
    if (positions != before || reader.is_throttled()) {
      heard_at = SteadyClock::now();
      empty_reads = 0;
      lacks_stored = false;
    } else if (const auto exists = session.topic(topic);
               !exists && exists.error().code == ExitCode::kNotFound) {
      return unexpected(exists.error());
    } else if (++empty_reads >= kEmptyReadsMin && SteadyClock::now() - heard_at > kRangeSilenceMax) {
      return unexpected(
          lacks_stored ? refused(what, kafka::ErrorCode::kKafkaStorageError)
                       : session.failure(kafka_client::unanswered(kafka_client::kAnyBroker).error(), what));
    }
    std::erase_if(positions,
                  [&](const auto& one) { return one.second >= ranges.at(one.first.partition).end; });
  }
  return deleted;
}

Outcome<std::vector<std::int64_t>> offsets_of_last(Client& client, const std::string& topic,
                                                   const std::vector<std::int32_t>& partitions,
                                                   std::int64_t count) {
  const auto earliest = query_offsets(client, topic, partitions, OffsetKind::kEarliest);
  const auto latest = query_offsets(client, topic, partitions, OffsetKind::kLatest);
  std::vector<TopicPartition> places;
  places.reserve(partitions.size());
  for (const std::int32_t partition : partitions) places.push_back({topic, partition});
  const auto ends = client.session().run(kafka_client::known_ends(client.session().client(), places));
  if (!ends) return unexpected(ends.error());
  const auto back_from = [&](std::size_t i, std::int64_t end, std::int64_t messages) {
    return MessageRuns(ends->gaps_of(places[i]), Offset(earliest[i]), Offset(end))
        .start_of_last(messages)
        .value;
  };
  std::vector<std::int64_t> starts;
  OffsetRanges open;
  for (std::size_t i = 0; i < partitions.size(); ++i) {
    const bool is_known = earliest[i] >= 0 && latest[i] >= 0;
    // RD_KAFKA_OFFSET_TAIL would begin before the log where it has fewer.
    starts.push_back(is_known ? back_from(i, latest[i], count) : RD_KAFKA_OFFSET_TAIL(count));
    if (is_known && count <= kMessagesSought) open[partitions[i]] = {starts[i], latest[i]};
  }
  std::vector<std::int64_t> missing(partitions.size(), count);
  while (!open.empty()) {
    std::map<std::int32_t, std::vector<std::int64_t>> found;
    const auto read = read_ranges(
        client.session(), topic, open,
        [&](const RecordView& record) {
          found[record.partition].push_back(record.offset);
          return true;
        },
        isolation_of(client));
    if (!read) return unexpected(read.error());
    for (std::size_t i = 0; i < partitions.size(); ++i) {
      const auto range = open.extract(partitions[i]);
      if (range.empty()) continue;
      const auto [begin, end] = range.mapped();
      const std::vector<std::int64_t>& offsets = found[partitions[i]];
      missing[i] -= std::ssize(offsets);
      starts[i] = missing[i] <= 0 ? offsets[static_cast<std::size_t>(-missing[i])] : begin;
      const std::int64_t searched = ends->gaps_of(places[i]).messages_in(Offset(begin), Offset(end));
      if (missing[i] > 0 && begin > earliest[i])
        open[partitions[i]] = {back_from(i, begin, 2 * std::max(count, searched)), begin};
    }
  }
  return starts;
}

}  // namespace kontiki::toolkit
