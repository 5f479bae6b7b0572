#include "backup/saving/topic_saver.h"

#include "backup/contents/job_batch_facts.h"
#include "backup/contents/saved_steps.h"
#include "backup/saving/batch_census.h"
#include "metadata/queues.h"
#include "metadata/settings/topic_configs.h"

#include <fmt/format.h>

#include <algorithm>
#include <charconv>
#include <chrono>
#include <thread>
#include <utility>

namespace kontiki::backup {
namespace {

// The last stable offset, once it has reached `end` or the time is over.
Outcome<std::int64_t> await_stable_offset(Session& session, const TopicPartition& at, std::int64_t end,
                                          std::int64_t wait_ms) {
  const std::vector<TopicPartition> one(1, at);
  for (const std::int64_t since_us = session.loop().now_us();;) {
    const auto stable = session.run(kafka_client::offsets_at(session.client(), one, kafka_client::kEnd),
                                    fmt::format("look up the offsets of topic '{}'", at.topic));
    if (!stable) return unexpected(stable.error());
    if (stable->at(at) >= end || (session.loop().now_us() - since_us) / coro::kMillisecondUs >= wait_ms)
      return std::min(stable->at(at), end);
    std::this_thread::sleep_for(std::chrono::milliseconds(50));
  }
}

Outcome<std::int64_t> count_committed(Session& session, const TopicPartition& at, OffsetRange range) {
  CommittedCount committed;
  kafka_client::LostOffsets lost;
  std::int64_t deleted = 0;
  const RangeWatch watch{lost, [&](std::int32_t, OffsetRange gone) { deleted += gone.end - gone.begin; },
                         [&](Bytes batches, OffsetRange read) { committed.add(batches, read.end); }};
  const auto read = read_ranges(
      session, at.topic, {{at.partition, range}}, [](const RecordView&) { return true; },
      kafka_client::Isolation::kUncommitted, &watch);
  if (!read) return unexpected(read.error());
  return committed.records() + lost.count() + deleted;
}

// None if the topic is not compacted.
std::optional<std::int64_t> tombstone_life_ms(const SavedTopic& topic) {
  constexpr std::string_view kSetting = "delete.retention.ms";
  if (!topic.value_of("cleanup.policy").contains("compact")) return std::nullopt;
  std::string text = topic.value_of(kSetting);
  if (text.empty()) text = metadata::find_topic_config(kSetting)->default_value;
  std::int64_t ms = 0;
  std::from_chars(text.data(), text.data() + text.size(), ms);
  return ms;
}

}  // namespace

void TopicSaver::begin_at(std::int32_t partition, std::int64_t first, std::int64_t owed_from) {
  topic().read[partition] = {first, first};
  partitions_[partition].owed_from = owed_from;
}

Outcome<void> TopicSaver::list_waiting() {
  auto listed = WaitingMessages::list(job_.session, topic().name);
  if (!listed) return unexpected(listed.error());
  waiting_ = std::move(*listed);
  return {};
}

Outcome<std::int64_t> TopicSaver::save_round(const kafka_client::Offsets& ends,
                                             const kafka_client::Offsets& stable) {
  OffsetRanges ranges;
  std::int64_t offsets = 0;
  for (const TopicPartition& at : topic().all_partitions()) {
    partitions_[at.partition].behind_transaction = 0;
    const auto end = stable.at(at) < ends.at(at) ? readable_end(at.partition, ends.at(at)) : ends.at(at);
    if (!end) return end;
    std::int64_t& position = topic().read[at.partition].end;
    if (*end <= position) continue;
    offsets += *end - position;
    ranges[at.partition] = {std::exchange(position, *end), *end};
  }
  has_missed_ = false;
  if (ranges.empty() && has_file_) return 0;
  if (const auto saved = save_ranges(ranges); !saved) return unexpected(saved.error());
  return offsets;
}

// Records behind an open transaction are acknowledged, but no consumer can read them yet. The backup does not owe the
// transaction's own records. It still waits a moment for those, since a commit may be confirmed before its marker is written.
Outcome<std::int64_t> TopicSaver::readable_end(std::int32_t partition, std::int64_t end) {
  constexpr std::int64_t kMarkerMs = 500;
  const TopicPartition at{topic().name, partition};
  Outcome<std::int64_t> stable, behind;
  for (const std::int64_t wait_ms : {std::min(kMarkerMs, job_.wait_ms), job_.wait_ms}) {
    stable = await_stable_offset(job_.session, at, end, wait_ms);
    if (!stable) return stable;
    behind = count_committed(job_.session, at, {*stable, end});
    if (!behind) return behind;
    if (*behind == 0) return stable;
  }
  partitions_[partition].behind_transaction = *behind;
  job_.wait_ms = 0;
  return stable;
}

Outcome<void> TopicSaver::save_ranges(const OffsetRanges& ranges) {
  const SavedTopic& saved = topic();
  if (auto turned = job_.writer.turn_to(records_file(saved.name)); !turned) return turned;
  has_file_ = true;
  const bool frees_finished = saved.frees_finished();
  const bool is_queue = metadata::is_queue(saved.settings);
  Progress progress(job_.err, "saved");
  const auto visit = [&](RecordView record) -> Outcome<bool> {
    if (frees_finished) partitions_[record.partition].seen.add(record.offset);
    if (saved.has_only_waiting && !waiting_.select(record)) return true;
    if (is_queue && batch_fields_in(record).after) topic().has_batches = true;
    settle_steps_in(record, topic());
    if (!job_.chosen.empty()) job_.marks.add(record);
    const bool is_carried = !saved.has_only_waiting && waiting_.is_listed(record);
    if (const auto kept = is_carried ? carried_.add(record) : write(to_json_line(record)); !kept)
      return unexpected(kept.error());
    progress.show(static_cast<std::uint64_t>(saved.records.count));
    return true;
  };
  const auto on_deleted = [&](std::int32_t partition, OffsetRange gone) {
    const std::int64_t owed_from =
        frees_finished ? gone.end : std::clamp(partitions_[partition].owed_from, gone.begin, gone.end);
    job_.expired += owed_from - gone.begin;
    deleted_ += gone.end - owed_from;
    has_missed_ |= owed_from > gone.begin;
  };
  const auto on_batches = [&](Bytes batches, OffsetRange read) {
    codecs_.add(batches);
    has_missed_ |= has_removed_records(batches, read.begin, read.end);
  };
  const RangeWatch watch{lost_, on_deleted, on_batches};
  const coro::Loop& loop = job_.session.loop();
  const std::int64_t since_us = first_read_us_.value_or(loop.now_us());
  first_read_us_ = since_us;
  const auto read =
      read_ranges(job_.session, saved.name, ranges, visit, kafka_client::Isolation::kCommitted, &watch);
  if (!read) return unexpected(read.error());
  if (const auto life_ms = tombstone_life_ms(saved); life_ms && has_missed_)
    has_outlasted_tombstones_ |= (loop.now_us() - since_us) / coro::kMillisecondUs >= *life_ms;
  return {};
}

// A tombstone outlives the value that it deletes. So none is missing while the log still has every saved record.
Outcome<void> TopicSaver::check_tombstones() {
  if (!has_outlasted_tombstones_) return {};
  const SavedTopic& saved = topic();
  std::int64_t present = 0;
  kafka_client::LostOffsets lost;
  const RangeWatch watch{lost, [](std::int32_t, OffsetRange) {}, [](Bytes, OffsetRange) {}};
  const auto count = [&present](const RecordView&) {
    ++present;
    return true;
  };
  const auto read =
      read_ranges(job_.session, saved.name, saved.read, count, kafka_client::Isolation::kCommitted, &watch);
  if (!read) return unexpected(read.error());
  if (present >= saved.records.count) return {};
  job_.manifest.lacks.push_back(
      {"tombstones", saved.name,
       fmt::format(
           "the backup may have values of deleted keys, because it has read topic '{}' for longer than its "
           "delete.retention.ms; raise that setting, and make a new backup",
           saved.name)});
  return {};
}

Outcome<void> TopicSaver::write(std::string_view line) {
  topic().records.add(line.substr(0, line.size() - 1));
  return job_.writer.write(line);
}

bool TopicSaver::has_missed(std::int32_t partition, std::int64_t offset) const {
  const auto known = partitions_.find(partition);
  return known != partitions_.end() && offset >= 0 && offset < topic().read[partition].end &&
         !known->second.seen.contains(offset);
}

Outcome<void> TopicSaver::finish() {
  enter_lacks();
  topic().codec = codecs_.usual();
  if (carried_.is_empty()) return {};
  if (auto turned = job_.writer.turn_to(records_file(topic().name)); !turned) return turned;
  return carried_.for_each_line(topic().name, topic().read,
                                [&](std::string_view line) { return write(line); });
}

void TopicSaver::enter_lacks() {
  const std::string& name = topic().name;
  std::vector<BackupLack>& lacks = job_.manifest.lacks;
  if (lost_.count() > 0) lacks.push_back({"lost", name, "the backup has " + lost_.warning(name)});
  if (deleted_ > 0)
    lacks.push_back(
        {"deleted", name,
         fmt::format("the backup lacks up to {} of topic '{}', which retention or a trim deleted meanwhile; "
                     "to save all messages, raise the retention and make a new backup",
                     count_of(static_cast<std::size_t>(deleted_), "message"), name)});
  std::size_t behind = 0;
  for (const auto& [number, partition] : partitions_)
    behind += static_cast<std::size_t>(partition.behind_transaction);
  if (behind > 0)
    lacks.push_back(
        {"open_transaction", name,
         fmt::format(
             "an open transaction keeps the last {} of topic '{}' out of the backup; see `kontiki transaction list`, "
             "or raise --wait",
             count_of(behind, "message"), name)});
}

}  // namespace kontiki::backup
