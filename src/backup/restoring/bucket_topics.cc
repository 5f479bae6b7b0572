// BucketTopics: its part of the restore's plan.
#include "backup/restoring/bucket_topics.h"

#include "backup/restoring/expired_messages.h"
#include "backup/restoring/restore_plan.h"
#include "cli/notice.h"
#include "cli/units.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

namespace kontiki::backup {
namespace {

// The brokers choose the replicas of a copy.
Outcome<void> check_replicas_of_copy(Io& io, Session& session, const RestoreOptions& options,
                                     SavedTopic& topic) {
  const kafka_client::NewTopic trial{topic.name, topic.partitions, -1, {}, true};
  const auto usual = session.run(kafka_client::create_topic(session.client(), trial),
                                 fmt::format("create topic '{}'", topic.name));
  if (!usual) return unexpected(usual.error());
  const std::int32_t wanted = std::exchange(topic.replication_factor, usual->replication_factor);
  if (wanted <= 0 || wanted == topic.replication_factor) return {};
  const std::string message = fmt::format(
      "topic '{}' comes from the bucket, so it gets the brokers' default replication factor of {}, not {}; "
      "`kontiki topic reassign` changes that afterwards",
      topic.name, topic.replication_factor, wanted);
  if (options.replication_factor > 0)
    return failed(ExitCode::kUsage, message + ". Leave --replication-factor out");
  cli::print_notice(io.err, "kontiki: {}\n", message);
  return {};
}

// Only reading all objects would show whether a message has expired. So --keep-expired applies in any case.
void judge_retention_of_objects(Io& io, const RestoreOptions& options, const StoredLogs& logs,
                                RestorePlan& plan, ExpiredMessages& expired, SavedTopic& topic) {
  if (options.keeps_expired && topic.retention("retention.ms") >= 0) {
    topic.settings["retention.ms"] = "-1";
    cli::print_notice(io.err, "kontiki: topic '{}' gets retention.ms=-1\n", topic.name);
    return;
  }
  for (const auto& [partition, log] : logs)
    for (const StoredObject& object : log) expired.add(partition, object.below - 1, object.name.newest_ms);
  const std::string notice = expired.settle(options, !plan.begun.empty(), plan.expiry_losses);
  if (!notice.empty()) cli::print_notice(io.err, "kontiki: {}\n", notice);
}

void tell_of_left_out_objects(Io& io, const StoredLogs& logs, const SavedTopic& topic) {
  for (const auto& [partition, log] : logs) {
    std::size_t objects = 0;
    std::int64_t end = 0;
    for (const StoredObject& object : log) {
      if (!object.is_left_out) continue;
      ++objects;
      end = object.below;
    }
    if (objects > 0)
      cli::print_notice(
          io.err,
          "kontiki: partition {} of topic '{}' also gets {} with messages up to offset {}, which a "
          "recovery or a start from an old copy may have left out\n",
          partition, topic.name, count_of(objects, "object"), end - 1);
  }
}

}  // namespace

Outcome<void> tell_missing(Io& io, const RestoreOptions& options, const Failure& missing) {
  if (!options.skips_missing)
    return failed(missing.code, missing.message + "; --skip-missing restores the rest");
  cli::print_notice(io.err, "kontiki: {}; the restore goes on without those messages\n", missing.message);
  return {};
}

std::int64_t BucketTopics::Topic::objects_end(std::int32_t partition) const {
  const auto log = logs.find(partition);
  return log == logs.end() ? 0 : log->second.back().below;
}

Outcome<void> BucketTopics::check_whole(Io& io, const RestoreOptions& options, const Manifest& manifest,
                                        const SavedTopic& topic) const {
  const Topic& stored = topics_.at(topic.id.value_or(Uuid()));
  const auto lacks = [&](std::int32_t partition, std::int64_t from, std::int64_t to) {
    return tell_missing(
        io, options,
        {ExitCode::kDamaged,
         fmt::format("{} lacks the offsets {} to {} of partition {} of topic '{}'", options.bucket, from,
                     to - 1, partition, options.new_name.empty() ? topic.name : options.topics.front())});
  };
  for (const auto& [partition, log] : stored.logs)
    for (const StoredObject& object : log)
      if (object.missing_from >= 0)
        if (auto told = lacks(partition, object.missing_from, object.name.first.value); !told) return told;
  const auto left = manifest.left_in_bucket.find(topic.id.value_or(Uuid()));
  if (left == manifest.left_in_bucket.end()) return {};
  for (const auto& [partition, below] : left->second)
    if (std::max(stored.objects_end(partition), topic.start_of(partition)) < below)
      if (auto told = lacks(partition, stored.objects_end(partition), below); !told) return told;
  return {};
}

Outcome<void> BucketTopics::plan_offsets(Io& io, RestorePlan& plan, SavedTopic& topic,
                                         ExpiredMessages& expired) {
  Topic& stored = topics_.at(topic.id.value_or(Uuid()));
  OffsetRanges ranges;
  for (const auto& [partition, log] : stored.logs)
    ranges[partition] = {std::max(log.front().name.first.value, topic.start_of(partition)), log.back().below};
  std::size_t earlier = 0;
  auto read = plan.reader.read_records(topic, [&](const RecordView& record) {
    OffsetRange& range =
        ranges.try_emplace(record.partition, OffsetRange{record.offset, record.offset}).first->second;
    if (record.offset < range.begin && record.offset >= topic.start_of(record.partition)) ++earlier;
    if (record.offset >= range.end) {
      range.end = record.offset + 1;
      stored.later = topic.records;
      expired.add(record.partition, record.offset, record.timestamp_ms);
    }
    return true;
  });
  if (!read) return read;
  if (earlier > 0)
    cli::print_notice(io.err,
                      "kontiki: the backup has {} of topic '{}' that the bucket no longer has; only a "
                      "restore without --bucket brings those back\n",
                      count_of(earlier, "old message"), topic.name);
  topic.records.count = 0;
  for (const auto& [partition, range] : ranges)
    plan.offsets.keep({topic.name, partition}, range.begin, range.end);
  return {};
}

Outcome<void> BucketTopics::plan(Io& io, Session& session, const RestoreOptions& options, RestorePlan& plan,
                                 SavedTopic& topic) {
  Topic& stored = topics_.at(topic.id.value_or(Uuid()));
  if (auto checked = check_whole(io, options, plan.manifest, topic); !checked) return checked;
  ExpiredMessages expired(plan.manifest, topic, wall_clock_ms());
  if (auto planned = plan_offsets(io, plan, topic, expired); !planned) return planned;
  judge_retention_of_objects(io, options, stored.logs, plan, expired, topic);
  tell_of_left_out_objects(io, stored.logs, topic);
  for (const auto& [partition, log] : stored.logs) {
    objects_ += log.size();
    for (const StoredObject& object : log) bytes_ += object.bytes;
  }
  if (!plan.begun.contains(topic.name)) return check_replicas_of_copy(io, session, options, topic);
  continues_ = true;
  const auto begun = session.topic(topic.name);
  if (!begun) return unexpected(begun.error());
  topic.replication_factor = static_cast<std::int32_t>(begun->replication_factor());
  const kafka_client::WantedCopy copy{topic.name, topic.id.value_or(Uuid()), topic.partitions, {}};
  const auto stage = session.run(kafka_client::stage_of_copy(session.client(), copy),
                                 fmt::format("look at topic '{}'", topic.name));
  if (!stage) return unexpected(stage.error());
  stored.stage = *stage;
  if (*stage != kafka_client::CopyStage::kNone) return {};
  return failed(ExitCode::kRefused,
                fmt::format("topic '{0}' is left from an incomplete restore without --bucket; delete it with "
                            "`kontiki topic delete {0}`, and run the restore again",
                            topic.name));
}

std::string BucketTopics::objects_text() const {
  return fmt::format("{} of {}", count_of(objects_, "object"),
                     cli::size_text(static_cast<std::int64_t>(bytes_)));
}

void BucketTopics::add_objects_json(json::object& into) const {
  into["objects"] = objects_;
  into["object_bytes"] = bytes_;
}

}  // namespace kontiki::backup
