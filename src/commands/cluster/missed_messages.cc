#include "commands/cluster/missed_messages.h"

#include "base/check.h"
#include "kafka/first_place.h"
#include "kafka_client/reader.h"
#include "metadata/queues.h"
#include "metadata/settings/queue_configs.h"
#include "metadata/settings/topic_configs.h"
#include "model/era.h"
#include "model/marked_batch.h"
#include "model/record_batch.h"
#include "model/time_headers.h"
#include "records/json_record.h"

#include <boost/json/serialize.hpp>
#include <fmt/format.h>

#include <algorithm>
#include <utility>

namespace kontiki::commands {
namespace {

// Says by the last offset of each batch whether a broker has written it.
std::map<std::int64_t, bool> written_by_brokers(Bytes batches) {
  std::map<std::int64_t, bool> all;
  while (const auto batch = RecordBatchView::parse(batches)) {
    all[batch->base_offset().value + batch->last_offset_delta()] = is_written_by_broker(*batch);
    batches = batches.subspan(batch->size());
  }
  return all;
}

// The offsets rise from call to call, and `page` keeps the latest fetch.
Outcome<bool> source_has(Session& source, const TopicPartition& at, const RecordView& record,
                         records::FetchedRecords& page) {
  if (record.offset >= page.next_offset) {
    auto fetched = source.run(kafka_client::fetch_once(source.client(), at, record.offset));
    if (!fetched) return failed_at_source(fetched.error());
    page = std::move(*fetched);
  }
  const auto other = std::ranges::lower_bound(page.records, record.offset, {}, &RecordView::offset);
  return other != page.records.end() && other->offset == record.offset &&
         other->timestamp_ms == record.timestamp_ms && other->key == record.key &&
         other->value == record.value && other->headers == record.headers;
}

Outcome<void> check_topic_is_as_compared(Session& session, const TopicInfo& compared) {
  const auto now = session.topic(compared.name);
  if (!now) return unexpected(now.error());
  if (now->id == compared.id && now->partitions.size() == compared.partitions.size()) return {};
  return failed(ExitCode::kRefused,
                fmt::format("topic '{}' was created again or got partitions meanwhile", compared.name));
}

}  // namespace

MissedMessages::MissedMessages(Sites sites, const ReplacedTopic& topic, const std::string& folder)
    : sites_(sites),
      topic_(topic),
      folder_(folder + "/" + topic.here.name),
      is_queue_(metadata::is_queue(topic.settings)),
      obeys_delays_(is_queue_ ||
                    !metadata::topic_config_value(topic.settings, metadata::kDeliveryTopic).empty()),
      batches_(sites, topic.here.name),
      of_clients_{path_of("clients", "jsonl")},
      held_{path_of("held", "jsonl")},
      of_brokers_{path_of("brokers", "jsonl")} {}

std::string MissedMessages::path_of(std::string_view kind, std::string_view ending) const {
  return fmt::format("{}/{}-{}.{}", folder_, kind, topic_.here.id.value_or(Uuid()).text(), ending);
}

Outcome<void> MissedMessages::Lines::add(const RecordView& record) {
  if (!file) {
    auto opened = count == 0 ? NewFile::create(path) : NewFile::extend(path);
    if (!opened) return unexpected(opened.error());
    file = std::move(*opened);
  }
  ++count;
  return file->write(records::to_json_line(record));
}

Outcome<void> MissedMessages::Lines::finish() {
  auto finished = file ? file->finish() : Outcome<void>{};
  file.reset();
  return finished;
}

Outcome<void> MissedMessages::begin() {
  CHECK(partitions_.empty(), "the first ends are noted once");
  const auto ranges = log_ranges(sites_.here, topic_.here.name);
  if (!ranges) return unexpected(ranges.error());
  for (const auto& [number, range] : *ranges) {
    const std::int64_t cut = kafka_client::offset_in(topic_.cuts, {topic_.here.name, number});
    // A log that ends below its cut has gone back in time.
    const bool has_cut = cut >= 0 && cut <= range.end;
    partitions_[number] = {.next = has_cut ? std::max(cut, range.begin) : range.begin,
                           .first_end = range.end,
                           .is_compared = !has_cut && number < std::ssize(topic_.at_source.partitions)};
  }
  if (auto noted = note_skipped_offsets(); !noted) return noted;
  json::object settings;
  for (const auto& [name, value] : topic_.settings) settings[name] = value;
  const json::object state{{"partitions", partitions_.size()},
                           {"settings", settings},
                           {"schedules", topic_.schedules},
                           {"offsets", topic_.offsets}};
  return write_file(path_of("topic", "json"), json::serialize(state) + "\n");
}

// A forced promotion leaves a gap behind its cut.
Outcome<void> MissedMessages::note_skipped_offsets() {
  if (!is_queue_ || topic_.cuts.empty()) return {};
  const auto ranges = log_ranges(sites_.source, topic_.at_source.name);
  if (!ranges) return failed_at_source(ranges.error());
  for (auto& [number, partition] : partitions_) {
    const std::int64_t cut = kafka_client::offset_in(topic_.cuts, {topic_.here.name, number});
    const auto range = ranges->find(number);
    if (cut >= 0 && !partition.is_compared && range != ranges->end() &&
        range->second.end - cut >= kSkippedOffsets)
      partition.skipped_end = cut + kSkippedOffsets;
  }
  return {};
}

Outcome<void> MissedMessages::save_for_resending(RecordView record) {
  // An older timestamp is not the time of the arrival, and a broker may refuse it as a due time.
  constexpr std::int64_t kEarliestArrivalMs = 1'000'000'000'000;
  const std::string& name = topic_.here.name;
  std::string due, place;
  if (obeys_delays_ && record.timestamp_ms >= kEarliestArrivalMs && header_in(record, kDeliveryDelayHeader))
    set_due_time(record, due_time_in(record), due);
  if (record.offset < partitions_.at(record.partition).skipped_end && !first_place_in(record, name)) {
    place = kafka::first_place(name, record.partition, record.offset);
    set_first_place(record, name, place);
  }
  // The source's clients go on writing, so any key may have a newer value there by the time of the sending.
  if (topic_.is_compacted) return held_.add(record);
  if (topic_.is_ordered && record.key) {
    ++out_of_order_;
    return held_.add(record);
  }
  const auto is_safe = is_queue_ ? batches_.admit(record) : Outcome<bool>(true);
  if (!is_safe) return unexpected(is_safe.error());
  if (!*is_safe) return held_.add(record);
  return of_clients_.add(record);
}

std::string MissedMessages::held_warning() const {
  std::string why;
  if (out_of_order_ > 0) why = "those with a key would run after the source's newer jobs of that key";
  if (held_.count > out_of_order_)
    why.append(why.empty() ? "" : ", and ")
        .append(
            topic_.is_compacted
                ? "the topic is compacted, so each would replace a newer value, or bring back a deleted key"
                : "their batches would lack members at the source, or have some twice");
  return fmt::format("{} has {} of '{}' that you should check before you send any: {}", held_.path,
                     count_of(static_cast<std::size_t>(held_.count), "message"), topic_.here.name, why);
}

Outcome<void> MissedMessages::save() {
  CHECK(!partitions_.empty(), "begin() has noted the first ends");
  if (const auto same = check_topic_is_as_compared(sites_.source, topic_.at_source); !same)
    return failed_at_source(same.error());
  Session& here = sites_.here;
  if (auto same = check_topic_is_as_compared(here, topic_.here); !same) return same;
  const std::vector<TopicPartition> all = partitions_in(topic_.here);
  const auto ends = here.run(kafka_client::offsets_at(here.client(), all, kafka_client::kEnd,
                                                      kafka_client::Isolation::kUncommitted));
  if (!ends) return unexpected(ends.error());
  const auto stable = here.run(kafka_client::offsets_at(here.client(), all, kafka_client::kEnd));
  if (!stable) return unexpected(stable.error());
  for (const auto& [at, end] : *ends) {
    if (stable->at(at) < end)
      return failed(ExitCode::kRefused,
                    fmt::format("topic '{}' has an open transaction at this site; stop its producer, and see "
                                "`kontiki transaction list`",
                                at.topic));
    if (auto saved = save_up_to(at, end); !saved) return saved;
  }
  if (auto finished = of_clients_.finish(); !finished) return finished;
  if (auto finished = held_.finish(); !finished) return finished;
  return of_brokers_.finish();
}

Outcome<void> MissedMessages::save_up_to(const TopicPartition& at, std::int64_t end) {
  Partition& partition = partitions_.at(at.partition);
  std::map<std::int64_t, bool> by_brokers;
  records::FetchedRecords page;
  const auto visit = [&](const RecordView& record) -> Outcome<bool> {
    const auto batch = by_brokers.lower_bound(record.offset);
    const bool is_of_client = batch == by_brokers.end() || !batch->second;
    if (is_of_client && record.offset >= partition.first_end)
      return failed(
          ExitCode::kRefused,
          fmt::format(
              "clients still write to topic '{}' at this site; stop them, and see `kontiki client list`",
              at.topic));
    if (partition.is_compared)
      if (auto is_shared = source_has(sites_.source, at, record, page); !is_shared || *is_shared)
        return is_shared;
    if (is_of_client) newest_ms_ = std::max(newest_ms_, record.timestamp_ms);
    if (const auto added = is_of_client ? save_for_resending(record) : of_brokers_.add(record); !added)
      return unexpected(added.error());
    return true;
  };
  // Retention goes on meanwhile, and the topic no longer has what it deletes.
  const RangeWatch watch{
      lost_, [](std::int32_t, OffsetRange) {},
      [&by_brokers](Bytes batches, OffsetRange) { by_brokers = written_by_brokers(batches); }};
  const auto read = read_ranges(sites_.here, at.topic, {{at.partition, {partition.next, end}}}, visit,
                                kafka_client::Isolation::kCommitted, &watch);
  if (!read) return unexpected(read.error());
  partition.next = std::max(partition.next, end);
  return {};
}

}  // namespace kontiki::commands
