#include "backup/contents/restored_offsets.h"

#include "model/era.h"
#include "model/job_batch_headers.h"
#include "model/offset_gaps.h"

#include <algorithm>
#include <iterator>

namespace kontiki::backup {
namespace {

void set_header(RecordView& record, std::string_view name, std::string_view value) {
  bool is_set = false;
  for (auto& header : record.headers) {
    if (header.first != name) continue;
    header.second = value;
    is_set = true;
  }
  if (!is_set) record.headers.emplace_back(name, value);
}

}  // namespace

std::optional<kafka::DeadLetter> share_letter_in(const RecordView& record) {
  if (std::ranges::none_of(record.headers,
                           [](const auto& header) { return header.first == kafka::kLetterOffsetHeader; }))
    return std::nullopt;
  return kafka::read_dead_letter(record.headers, record.key || record.value);
}

RestoredOffsets::RestoredOffsets(const std::vector<SavedTopic>& topics) {
  for (const SavedTopic& topic : topics) {
    topics_[topic.name].id = topic.id;
    topics_[topic.name].earlier_ids = topic.earlier_ids;
  }
}

void RestoredOffsets::keep(const TopicPartition& partition, std::int64_t first, std::int64_t end) {
  Partition& kept = topics_.at(partition.topic).partitions[partition.partition];
  kept.runs = {{first, 0}};
  kept.count = end - first;
  kept.base = first;
  kept.saved_end = end;
}

void RestoredOffsets::add(const RecordView& record) {
  Partition& partition = topics_.find(record.topic)->second.partitions[record.partition];
  if (partition.runs.empty() ||
      record.offset - partition.count != partition.runs.back().saved - partition.runs.back().restored)
    partition.runs.push_back({record.offset, partition.count});
  ++partition.count;
  partition.saved_end = std::min(record.offset, kSkippedOffsetMax) + 1;
  const auto letter = share_letter_in(record);
  const auto origin = letter ? topics_.find(letter->topic) : topics_.end();
  if (origin == topics_.end() || (letter->topic_id && origin->second.id)) return;
  origin->second.needs_dates = true;
  origin->second.partitions[letter->partition].timestamps.emplace(letter->offset, 0);
}

bool RestoredOffsets::keep_holes(const TopicPartition& partition) {
  Partition& its = topics_.at(partition.topic).partitions[partition.partition];
  // Two more gaps lie before the records and behind them.
  if (its.runs.size() + 1 > OffsetGaps::kCountMax) return false;
  if (its.runs.size() <= 1) return true;
  const std::int64_t first = its.runs.front().saved;
  for (const OffsetRange& hole : without_records(partition, {first, its.saved_end}))
    its.holes[hole.end] = hole.end - hole.begin;
  its.runs.resize(1);
  its.count = its.saved_end - first;
  return true;
}

std::int64_t RestoredOffsets::hole_before(const TopicPartition& partition, std::int64_t offset) const {
  const auto& holes = partition_at(partition).holes;
  const auto hole = holes.find(offset);
  return hole == holes.end() ? 0 : hole->second;
}

void RestoredOffsets::avoid_old_offsets(const Manifest& manifest) {
  kafka_client::Offsets of_groups;  // an older backup has no ends
  for (const SavedGroup& group : manifest.groups)
    for (const auto& [at, one] : group.offsets)
      if (one.offset < kSkippedOffsetMax / 2) of_groups[at] = std::max(of_groups[at], one.offset);
  for (const SavedTopic& topic : manifest.topics)
    for (const TopicPartition& at : topic.all_partitions()) {
      Partition& its = topics_.at(topic.name).partitions[at.partition];
      const std::int64_t aligned = its.saved_end - its.count;
      const std::int64_t known =
          at.partition < std::ssize(topic.ends) ? topic.ends[at.partition] : of_groups[at];
      its.saved_end = std::max(its.saved_end, std::min(known, kSkippedOffsetMax));
      // Requests name a job by its offset, so that offset must not go to another job.
      const bool moves_away = topic.frees_finished() && (its.runs.size() > 1 || aligned < 0);
      its.base = moves_away ? its.saved_end + kSkippedOffsets : std::max<std::int64_t>(aligned, 0);
    }
}

std::int64_t RestoredOffsets::used_end(const TopicPartition& partition) const {
  return std::max(end(partition), partition_at(partition).saved_end);
}

bool RestoredOffsets::needs_dates(const std::string& topic) const {
  return topics_.at(topic).needs_dates;
}

void RestoredOffsets::date(const RecordView& record) {
  auto& timestamps = topics_.find(record.topic)->second.partitions[record.partition].timestamps;
  if (const auto wanted = timestamps.find(record.offset); wanted != timestamps.end())
    wanted->second = record.timestamp_ms;
}

const RestoredOffsets::Partition& RestoredOffsets::partition_at(const TopicPartition& partition) const {
  static const Partition kEmpty;
  const auto topic = topics_.find(partition.topic);
  if (topic == topics_.end()) return kEmpty;
  const auto found = topic->second.partitions.find(partition.partition);
  return found == topic->second.partitions.end() ? kEmpty : found->second;
}

std::int64_t RestoredOffsets::count(const TopicPartition& partition) const {
  return partition_at(partition).count;
}

std::int64_t RestoredOffsets::translate(const TopicPartition& partition, std::int64_t offset) const {
  const Partition& found = partition_at(partition);
  const auto next = std::ranges::upper_bound(found.runs, offset, {}, &Run::saved);
  if (next == found.runs.begin()) return found.base;
  const Run& run = *std::prev(next);
  const std::int64_t size = (next == found.runs.end() ? found.count : next->restored) - run.restored;
  return found.base + run.restored + std::min(offset - std::max<std::int64_t>(run.saved, 0), size);
}

std::vector<OffsetRange> RestoredOffsets::without_records(const TopicPartition& partition,
                                                          OffsetRange saved) const {
  const Partition& found = partition_at(partition);
  std::vector<OffsetRange> holes;
  auto run = std::ranges::upper_bound(found.runs, saved.begin, {}, &Run::saved);
  if (run != found.runs.begin()) --run;
  for (; run != found.runs.end() && run->saved < saved.end; ++run) {
    if (saved.begin < run->saved) holes.push_back({saved.begin, run->saved});
    const auto next = std::next(run);
    const std::int64_t size = (next == found.runs.end() ? found.count : next->restored) - run->restored;
    saved.begin = std::max(saved.begin, run->saved + size);
  }
  if (saved.begin < saved.end) holes.push_back(saved);
  return holes;
}

bool RestoredOffsets::has_original(const kafka::DeadLetter& letter, std::int64_t letter_ms) const {
  const TopicPartition origin{letter.topic, letter.partition};
  if (letter.offset < 0 || translate(origin, letter.offset + 1) == translate(origin, letter.offset))
    return false;
  const std::optional<Uuid>& saved_id = topics_.at(letter.topic).id;
  if (letter.topic_id && saved_id)
    return letter.topic_id == saved_id ||
           std::ranges::count(topics_.at(letter.topic).earlier_ids, *letter.topic_id) > 0;
  const auto& timestamps = partition_at(origin).timestamps;
  const auto original = timestamps.find(letter.offset);
  return letter.topic_id != Uuid{} && original != timestamps.end() && original->second <= letter_ms;
}

bool RestoredOffsets::translate_letter(RecordView& record, const TopicIds& ids) {
  const auto letter = share_letter_in(record);
  if (!letter) return true;
  const auto id = ids.find(letter->topic);
  if (has_original(*letter, record.timestamp_ms)) {
    offset_text_ = std::to_string(translate({letter->topic, letter->partition}, letter->offset));
    set_header(record, kafka::kLetterOffsetHeader, offset_text_);
    if (id == ids.end()) return true;
    id_text_ = id->second.text();
    set_header(record, kafka::kLetterTopicIdHeader, id_text_);
    return true;
  }
  // A batch knows its member by the old offset, and takes no letter of another queue with this name.
  const bool is_of_batch = header_in(record, kBatchHeader) || header_in(record, kAfterHeader);
  if (const auto saved = topics_.find(letter->topic);
      is_of_batch && saved != topics_.end() && id != ids.end() && letter->topic_id &&
      (letter->topic_id == saved->second.id ||
       std::ranges::count(saved->second.earlier_ids, *letter->topic_id) > 0)) {
    id_text_ = id->second.text();
    set_header(record, kafka::kLetterTopicIdHeader, id_text_);
    return true;
  }
  // The letter may return to its own cluster, where its topic still is.
  if (!letter->is_pointer || (id != ids.end() && letter->topic_id == id->second)) return true;
  id_text_ = letter->topic_id.value_or(Uuid{}).text();
  set_header(record, kafka::kLetterTopicIdHeader, id_text_);
  return false;
}

}  // namespace kontiki::backup
