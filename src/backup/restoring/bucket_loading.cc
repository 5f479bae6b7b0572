// BucketTopics: the way of objects, and of the backup's later records, into a topic.
#include "backup/files/shared.h"
#include "backup/restoring/bucket_topics.h"
#include "backup/restoring/record_loader.h"
#include "backup/restoring/restore_plan.h"
#include "cli/notice.h"
#include "kafka/compression.h"
#include "metadata/tiering.h"
#include "model/object_bytes.h"
#include "model/record_batch_builder.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

namespace kontiki::backup {
namespace {

constexpr std::size_t kCopiedRequestBytes = 4u << 20;

// Writes batches to one partition of a copy after the other, and leaves out those that the copy has.
class CopyFiller {
 public:
  CopyFiller(Io& io, Session& session, const Uuid& topic_id, std::size_t& messages)
      : session_(session), part_{topic_id, {}}, messages_(messages), progress_(io.err, "restored") {}

  Outcome<void> turn_to(const TopicPartition& at, std::int64_t start) {
    if (at == part_.at) return {};
    if (auto flushed = flush(); !flushed) return flushed;
    part_ = {part_.topic_id, at, start};
    return send();
  }
  std::int64_t end() const { return part_.end; }

  Outcome<void> add(const RecordBatchView& batch) {
    if (batch.base_offset().value + batch.last_offset_delta() < std::max(end(), part_.start)) return {};
    if (waiting_.size() + batch.size() > kCopiedRequestBytes)
      if (auto flushed = flush(); !flushed) return flushed;
    waiting_.append(as_text(batch.bytes()));
    const std::int64_t deleted =
        std::clamp<std::int64_t>(part_.start - batch.base_offset().value, 0, batch.record_count());
    messages_ += static_cast<std::size_t>(batch.record_count() - deleted);
    return {};
  }

  Outcome<void> flush() { return waiting_.empty() ? Outcome<void>() : send(); }

 private:
  Outcome<void> send() {
    if (interrupted()) return unexpected(interruption());
    part_.batches = Slice::copy_of(waiting_);
    waiting_.clear();
    const auto end =
        session_.run(kafka_client::append_to_copy(session_.client(), part_), "write the messages");
    if (!end) return unexpected(end.error());
    part_.end = *end;
    progress_.show(messages_);
    return {};
  }

  Session& session_;
  kafka_client::CopiedPart part_;
  std::size_t& messages_;
  Progress progress_;
  // Invariant: it has at most kCopiedRequestBytes, or one batch.
  std::string waiting_;
};

Outcome<void> load_object(Io& io, const RestoreOptions& options, bucket::Bucket& bucket,
                          const StoredObject& object, CopyFiller& filler) {
  const auto bytes = bucket.get(object.path);
  if (!bytes && bucket::lacks_object(bytes.error())) return tell_missing(io, options, bytes.error());
  if (!bytes) return unexpected(bytes.error());
  const auto batches = batches_of_object(object.name, Slice::copy_of(*bytes));
  if (!batches)
    return tell_missing(
        io, options,
        {ExitCode::kDamaged, fmt::format("{} {}", bucket.address_of(object.path), batches.error())});
  for (const Slice& one : *batches) {
    const RecordBatchView batch = *RecordBatchView::parse(one.bytes());
    if (batch.base_offset().value >= object.below) break;
    if (auto added = filler.add(batch); !added) return added;
  }
  return {};
}

// Gathers saved records with consecutive offsets into batches.
class PlacedBatches {
 public:
  PlacedBatches(CopyFiller& filler, const SavedTopic& topic)
      : filler_(filler),
        form_(batch_form_of(topic, topic)),
        has_append_times_(topic.value_of("message.timestamp.type") == "LogAppendTime") {}

  Outcome<void> add(const RecordView& record) {
    NewRecord made(record.timestamp_ms, record.key.transform(as_bytes), record.value.transform(as_bytes));
    for (const auto& [name, value] : record.headers) made.add({name, value.transform(as_bytes)});
    const bool follows = record.offset == base_ + static_cast<std::int64_t>(builder_.count()) &&
                         builder_.bytes() < std::min(form_.bytes_max / 2, kPlacedBatchBytes) &&
                         (!has_append_times_ || record.timestamp_ms == time_ms_);
    if (!follows)
      if (auto closed = close(); !closed) return closed;
    if (builder_.count() == 0) base_ = record.offset;
    time_ms_ = record.timestamp_ms;
    builder_.add(made);
    return {};
  }

  Outcome<void> close() {
    if (builder_.count() == 0) return {};
    Slice batch = kafka::compressed(std::exchange(builder_, RecordBatchBuilder()).finish(), form_.codec);
    stamp(batch.writable(), Offset(base_), 0);
    if (has_append_times_) stamp_log_append_time(batch.writable(), time_ms_);
    return filler_.add(*RecordBatchView::parse(batch.bytes()));
  }

 private:
  static constexpr std::size_t kPlacedBatchBytes = 64u << 10;

  CopyFiller& filler_;
  const BatchForm form_;
  const bool has_append_times_;
  RecordBatchBuilder builder_;
  // These are the offset of the builder's first record, and the time of its last one.
  std::int64_t base_ = 0;
  std::int64_t time_ms_ = 0;
};

// The later records of each partition begin at its entry of `ends`.
Outcome<void> load_later_records(const RestorePlan& plan, const SavedTopic& saved,
                                 const std::map<std::int32_t, std::int64_t>& ends, CopyFiller& filler) {
  PlacedBatches batches(filler, saved);
  std::int32_t partition = -1;
  auto read = plan.reader.read_records(saved, [&](const RecordView& record) -> Outcome<bool> {
    if (record.offset < ends.at(record.partition)) return true;
    Outcome<void> step;
    if (std::exchange(partition, record.partition) != record.partition) {
      const TopicPartition at{saved.name, partition};
      step = batches.close();
      if (step) step = filler.turn_to(at, plan.offsets.base(at));
    }
    if (step && record.offset >= filler.end()) step = batches.add(record);
    if (!step) return unexpected(step.error());
    return true;
  });
  return read ? batches.close() : read;
}

}  // namespace

Outcome<void> BucketTopics::load(Io& io, Session& session, const RestoreOptions& options,
                                 const RestorePlan& plan, const SavedTopic& topic) {
  const Topic& stored = topics_.at(topic.id.value_or(Uuid()));
  const NamedValues settings = first_settings(topic, plan, false);
  kafka_client::WantedCopy copy{
      topic.name, topic.id.value_or(Uuid()), topic.partitions, {settings.begin(), settings.end()}};
  // Messages that are too young for local.retention.ms could fill the disks, and stop the loading.
  if (metadata::is_tiered(topic.settings)) copy.settings[std::string(metadata::kLocalRetentionBytes)] = "1";
  if (stored.stage != kafka_client::CopyStage::kPromoted) {
    const auto id = session.run(kafka_client::open_copy(session.client(), copy),
                                fmt::format("create topic '{}'", topic.name));
    if (!id) return unexpected(id.error());
    CopyFiller filler(io, session, *id, messages_);
    for (const auto& [partition, log] : stored.logs) {
      const TopicPartition at{topic.name, partition};
      if (auto turned = filler.turn_to(at, plan.offsets.base(at)); !turned) return turned;
      for (const StoredObject& object : log)
        if (object.below > filler.end())
          if (auto loaded = load_object(io, options, bucket_, object, filler); !loaded) return loaded;
    }
    SavedTopic saved = topic;
    saved.records = stored.later;
    std::map<std::int32_t, std::int64_t> ends;
    for (std::int32_t partition = 0; partition < topic.partitions; ++partition)
      ends[partition] = stored.objects_end(partition);
    if (auto loaded = load_later_records(plan, saved, ends, filler); !loaded) return loaded;
    if (auto flushed = filler.flush(); !flushed) return flushed;
  }
  auto closed = session.run(kafka_client::close_copy(session.client(), copy),
                            fmt::format("open topic '{}' for writes", topic.name));
  if (!closed || stored.logs.empty()) return closed;
  const std::string& path = stored.logs.begin()->second.front().path;
  cli::print_notice(io.err, "kontiki: topic '{}' has come from {}, which stays as it is\n", topic.name,
                    bucket_.address_of(path.substr(0, path.find('/') + 1)));
  return {};
}

}  // namespace kontiki::backup
