#include "mirror/tail_check.h"

#include "base/fnv.h"
#include "base/limits.h"
#include "kafka/compression.h"
#include "kafka/messages/fetch.h"
#include "kafka/messages/list_offsets.h"
#include "mirror/old_messages.h"
#include "mirror/trouble.h"
#include "model/record_batch.h"

#include <fmt/format.h>

#include <algorithm>
#include <functional>
#include <map>
#include <utility>

namespace kontiki::mirror {
namespace {

constexpr std::size_t kProbesAtOnce = 500;
constexpr std::int32_t kProbeAnswerBytes = 4 << 20;
constexpr std::int32_t kProbeBytes = 1 << 20;
constexpr std::size_t kProbeSpareBytes = 4 << 10;

// As a consumer sees the record. Compaction changes other bytes of its batch.
struct RecordPrint {
  std::int64_t timestamp_ms = 0;
  std::uint64_t key = 0;
  std::uint64_t value = 0;
  friend bool operator==(const RecordPrint&, const RecordPrint&) = default;
};

struct Probe {
  Tail* tail = nullptr;
  std::int64_t offset = 0;  // to fetch
  std::int32_t bytes = kProbeBytes;
  RecordPrint print = {};  // of the copy's record, once it is found
};
using Probes = std::map<TopicPartition, Probe>;
using ProbeAnswer = kafka::FetchResponse::Partition;

std::vector<RecordBatchView> whole_batches(Bytes bytes) {
  std::vector<RecordBatchView> all;
  for (auto batch = RecordBatchView::parse(bytes); batch; batch = RecordBatchView::parse(bytes)) {
    all.push_back(*batch);
    bytes = bytes.subspan(batch->size());
  }
  return all;
}

// The last record of a batch that lies at or below `offset`, with its offset. None if the batch cannot be read.
std::optional<std::pair<std::int64_t, RecordPrint>> last_record_to(const RecordBatchView& batch,
                                                                   std::int64_t offset) {
  const std::int64_t base = batch.base_offset().value;
  if (batch.is_control() || base < 0 || base > offset || batch.codec() > Codec::kZstd ||
      batch.crc() != batch.computed_crc())
    return std::nullopt;
  std::optional<Slice> unpacked;
  if (batch.codec() != Codec::kNone) {
    auto records = kafka::decompress(batch.codec(), batch.records(), limits::kRequestBytesMax);
    if (!records) return std::nullopt;
    unpacked = std::move(*records);
  }
  std::optional<RecordBatchView::Record> last;
  batch.for_each(unpacked ? unpacked->bytes() : batch.records(), [&](const RecordBatchView::Record& record) {
    if (record.offset_delta <= offset - base) last = record;
    return true;
  });
  if (!last) return std::nullopt;
  if (batch.is_log_append_time()) last->timestamp = batch.max_timestamp();
  return std::pair(base + last->offset_delta, RecordPrint{last->timestamp, fnv1a(last->key.value_or(Bytes())),
                                                          fnv1a(last->value.value_or(Bytes()))});
}

// `records` are the source's, from the probe's offset on.
bool has_other_record(const Probe& probe, Bytes records) {
  return std::ranges::any_of(whole_batches(records), [&probe](const RecordBatchView& batch) {
    // The marker with which Kontiki ends a gap has no time.
    if (batch.is_control()) return batch.base_offset().value == probe.offset && batch.max_timestamp() > 0;
    const auto found = last_record_to(batch, probe.offset);
    return found && found->first == probe.offset && found->second != probe.print;
  });
}

void fail_probe(const Probe& probe, ErrorCode error, std::string_view where) {
  const TopicPartition& at = probe.tail->at;
  probe.tail->problem =
      check(error, fmt::format("read partition {} of the topic '{}' {}", at.partition, at.topic, where))
          .error();
}

// Fetches until each probe has had its answer. A broker leaves out batches that do not fit, but never the first one of an
// answer. So a partition without records counts only if the whole answer is empty.
Task<> run_probes(kafka_client::Link& link, bool uses_ids, Probes probes,
                  const std::function<void(const Probe&, const ProbeAnswer&, Bytes)>& take) {
  while (!probes.empty()) {
    kafka::FetchRequest request;
    request.max_bytes = kProbeAnswerBytes;
    std::map<TopicId, std::string> names;
    std::vector<TopicPartition> asked;
    for (auto one = probes.begin(); one != probes.end() && asked.size() < kProbesAtOnce; ++one) {
      const auto& [at, probe] = *one;
      auto& topic = entry_for(request.topics, &kafka::FetchRequest::Topic::topic, at.topic);
      topic.topic_id = probe.tail->source_id;
      topic.partitions.push_back(
          {.partition = at.partition, .fetch_offset = probe.offset, .partition_max_bytes = probe.bytes});
      names[topic.topic_id] = at.topic;
      asked.push_back(at);
    }
    const auto asking = uses_ids ? link.call_in(kafka::kFetchByIdSince, request, Wait()) : link.call(request);
    const kafka::FetchResponse response = co_await asking;
    const std::size_t before = probes.size();
    for (const bool takes_empty : {false, true}) {
      if (probes.size() < before || (takes_empty && response.throttle_time_ms > 0)) break;
      for (const auto& topic : response.responses)
        for (const ProbeAnswer& answer : topic.partitions) {
          const auto found =
              probes.find({uses_ids ? names[topic.topic_id] : topic.topic, answer.partition_index});
          const Slice records = answer.records ? without_old_messages(answer.records->whole()) : Slice();
          const bool is_empty =
              answer.error_code == ErrorCode::kNone && !RecordBatchView::parse(records.bytes());
          if (found == probes.end() || (is_empty && !takes_empty)) continue;
          take(found->second, answer, records.bytes());
          probes.erase(found);
        }
    }
    if (probes.size() < before) continue;
    ProbeAnswer missing;
    missing.error_code =
        response.error_code == ErrorCode::kNone ? ErrorCode::kRequestTimedOut : response.error_code;
    for (const TopicPartition& at : asked) take(probes.extract(at).mapped(), missing, {});
  }
}

// A copy may end in offsets without records, so the search doubles its distance from the end.
Task<> find_last_records(Home& home, std::int32_t node, Probes wanted, Probes& found) {
  if (wanted.empty()) co_return;
  auto link = co_await home.client().take_link(node);
  const std::function<void(const Probe&, const ProbeAnswer&, Bytes)> take =
      [&](const Probe& probe, const ProbeAnswer& answer, Bytes records) {
        Tail& tail = *probe.tail;
        if (answer.error_code != ErrorCode::kNone)
          return fail_probe(probe, answer.error_code, "in this cluster");
        const std::vector<RecordBatchView> batches = whole_batches(records);
        for (std::size_t i = batches.size(); i-- > 0;)
          if (const auto last = last_record_to(batches[i], tail.end - 1)) {
            found[tail.at] = {&tail, last->first,
                              static_cast<std::int32_t>(batches[i].size() + kProbeSpareBytes), last->second};
            return;
          }
        if (probe.offset > tail.start)
          wanted[tail.at] = {&tail, std::max(tail.start, probe.offset - (tail.end - probe.offset))};
        else
          tail.finding = Tail::Finding::kAgrees;
      };
  while (!wanted.empty()) {
    const Task<> probing = run_probes(*link, false, std::exchange(wanted, {}), take);
    co_await probing;
  }
  home.client().give_back(std::move(link));
}

Task<> compare_last_records(kafka_client::Link& source, Probes probes) {
  // By its name, a topic that is made anew would look like one that is cut back.
  const bool uses_ids =
      source.serves(kafka::ApiKey::kFetch, kafka::kFetchByIdSince) &&
      std::ranges::none_of(probes, [](const auto& one) { return one.second.tail->source_id.is_zero(); });
  Probes outside;
  const std::function<void(const Probe&, const ProbeAnswer&, Bytes)> take =
      [&](const Probe& probe, const ProbeAnswer& answer, Bytes records) {
        Tail& tail = *probe.tail;
        tail.offset = probe.offset;
        if (answer.error_code == ErrorCode::kOffsetOutOfRange) outside[tail.at] = probe;
        if (answer.error_code != ErrorCode::kNone)
          fail_probe(probe, answer.error_code, "at the source");
        else if (answer.high_watermark <= probe.offset)
          fail_probe(probe, ErrorCode::kOffsetNotAvailable, "at the source");
        else
          tail.finding = has_other_record(probe, records) ? Tail::Finding::kDiffers : Tail::Finding::kAgrees;
      };
  const Task<> probing = run_probes(source, uses_ids, std::move(probes), take);
  co_await probing;
  if (outside.empty()) co_return;
  std::vector<TopicPartition> asked;
  for (const auto& [at, probe] : outside) asked.push_back(at);
  const Offsets starts = co_await offsets_by_link(source, asked, kafka_client::kBeginning);
  for (const auto& [at, probe] : outside) {
    if (kafka_client::offset_in(starts, at) > probe.offset)
      probe.tail->finding = Tail::Finding::kAgrees;
    else
      probe.tail->is_beyond_source = starts.contains(at);
  }
}

using ListedOffsets = std::map<TopicPartition, kafka::ListOffsetsResponse::Partition>;

Task<ListedOffsets> list_by_link(kafka_client::Link& link, const std::vector<TopicPartition>& asked,
                                 std::int64_t time_ms, bool with_gaps) {
  kafka::ListOffsetsRequest request;
  for (const TopicPartition& at : asked)
    entry_for(request.topics, &kafka::ListOffsetsRequest::Topic::name, at.topic)
        .partitions.push_back(
            {.partition_index = at.partition, .timestamp = time_ms, .include_gaps = with_gaps});
  const auto response = co_await link.call(request);
  ListedOffsets found;
  for (const auto& topic : response.topics)
    for (const auto& one : topic.partitions)
      if (one.error_code == ErrorCode::kNone && one.offset >= 0)
        found[{topic.name, one.partition_index}] = one;
  co_return found;
}

}  // namespace

Task<Offsets> offsets_by_link(kafka_client::Link& link, const std::vector<TopicPartition>& asked,
                              std::int64_t time_ms) {
  const ListedOffsets listed = co_await list_by_link(link, asked, time_ms, false);
  Offsets found;
  for (const auto& [at, one] : listed) found[at] = one.offset;
  co_return found;
}

Task<std::map<TopicPartition, OffsetGaps>> gaps_by_link(kafka_client::Link& link,
                                                        const std::vector<TopicPartition>& asked) {
  const ListedOffsets listed = co_await list_by_link(link, asked, kafka_client::kEnd, true);
  std::map<TopicPartition, OffsetGaps> found;
  for (const auto& [at, one] : listed) found[at] = kafka_client::gaps_in(one);
  co_return found;
}

Task<bool> has_record_in(Home& home, std::int32_t node, Tail& tail, OffsetGap offsets) {
  ErrorCode error = ErrorCode::kNone;
  bool is_found = false;
  const std::function<void(const Probe&, const ProbeAnswer&, Bytes)> take =
      [&](const Probe&, const ProbeAnswer& answer, Bytes records) {
        error = answer.error_code;
        is_found = std::ranges::any_of(whole_batches(records), [&](const RecordBatchView& batch) {
          const auto last = last_record_to(batch, offsets.to.value - 1);
          return last && last->first >= offsets.from.value;
        });
      };
  auto link = co_await home.client().take_link(node);
  Probes probes;
  probes[tail.at] = {&tail, offsets.from.value};
  const Task<> probing = run_probes(*link, false, std::move(probes), take);
  co_await probing;
  home.client().give_back(std::move(link));
  co_await check(error, fmt::format("read the copy of the topic '{}'", tail.at.topic));
  co_return is_found;
}

Task<> check_tails(Home& home, std::int32_t node, kafka_client::Link& source, std::vector<Tail>& tails) {
  Probes wanted;
  for (Tail& tail : tails) {
    if (tail.end > tail.start)
      wanted[tail.at] = {&tail, tail.end - 1};
    else
      tail.finding = Tail::Finding::kAgrees;
  }
  Probes found;
  const Task<> finding = at_home(find_last_records(home, node, std::move(wanted), found));
  const Outcome<> read = co_await attempt(finding);
  for (Tail& tail : tails)
    if (!read) tail.problem = read.error();
  if (found.empty()) co_return;
  const Task<> comparing = compare_last_records(source, std::move(found));
  co_await comparing;
}

std::string difference_of(const Tail& tail) {
  if (tail.has_lost_job)
    return fmt::format(
        "The source has lost jobs that are unfinished in the copy, from offset {} in partition {} of the topic '{}'. {}",
        tail.offset, tail.at.partition, tail.at.topic, kSaveTheCopy);
  return fmt::format(
      "The source has another message than the copy at offset {} in partition {} of the topic '{}', so it was put back "
      "to an older state. {}",
      tail.offset, tail.at.partition, tail.at.topic, kSaveTheCopy);
}

}  // namespace kontiki::mirror
