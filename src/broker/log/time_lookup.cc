#include "broker/log/time_lookup.h"

#include "broker/log/bucket_reader.h"
#include "broker/shard/shard_context.h"

#include <algorithm>
#include <utility>

namespace kontiki::broker {

TimeLookup::Step TimeLookup::next(const PartitionLog& partition_log, WakeUp* wake_up) {
  if (!partition_log.is_readable()) return {.error = kafka::ErrorCode::kNotLeaderOrFollower};
  from_ = std::max(from_, partition_log.start());
  if (best_ && best_->offset < partition_log.start()) best_.reset();
  std::optional<Step> step = search_bucket(partition_log);
  if (!step) step = partition_log.is_loading(place()) ? Step{.pending = place()} : search(partition_log);
  if (step->pending) partition_log.wake_later(*step->pending, wake_up);
  return *step;
}

std::optional<TimeLookup::Step> TimeLookup::search_bucket(const PartitionLog& partition_log) {
  if (from_ >= partition_log.bucket_end()) return std::nullopt;
  std::optional<BucketReader> bucket = partition_log.bucket();
  if (!bucket) return Step{.error = kafka::ErrorCode::kKafkaStorageError};
  // Local retention may have taken the segments that an earlier step has searched.
  progress_ = {};
  const bool is_newest = wanted_ == Wanted::kNewestRecord;
  for (;;) {
    const std::int64_t newer_ms = best_ && best_->timestamp < INT64_MAX ? best_->timestamp + 1 : 0;
    const auto batch = bucket->find(from_, is_newest ? newer_ms : time_ms_, is_newest);
    if (!batch && batch.error() == BucketReader::Stop::kPending)
      return Step{.pending = ReadPlace::of_download(from_)};
    if (!batch) return Step{.error = kafka::ErrorCode::kKafkaStorageError};
    if (!*batch) return std::nullopt;
    const Entry& entry = **batch;
    if (look_into(partition_log.shard_, {entry.header.max_timestamp, entry.header, entry.payload}) &&
        !is_newest)
      return Step{.found = best_};
    from_ = entry.header.next_offset();
  }
}

ReadPlace TimeLookup::place() const {
  return {std::max(from_, progress_.from), time_ms_};
}

TimeLookup::Step TimeLookup::search(const PartitionLog& partition_log) {
  multiraft::Replica& replica = *partition_log.replica_;
  for (;;) {
    const ReadPlace before = place();
    auto batch = wanted_ == Wanted::kSince ? replica.find_timestamp(time_ms_, from_, &progress_)
                                           : replica.find_max_timestamp(from_, &progress_);
    const bool is_pending = !batch && batch.error().code == storage::ErrorCode::kNotCached;
    if (!is_pending || place() != before) partition_log.was_read(before);
    if (is_pending) {
      if (auto& piece = batch.error().piece)
        partition_log.notes_.edit().loads.missed(place(), std::move(*piece));
      return {.pending = place()};
    }
    if (!batch) return {.error = partition_log.report(batch.error(), before.offset)};
    if (!*batch || look_into(partition_log.shard_, **batch)) return {.found = best_};
    from_ = (*batch)->header.next_offset();
    progress_ = {};
  }
}

// False if the next batch has to be found as well. A deletion may have cut this one, and taken the record that it
// was found for. So may compaction, which keeps the batch's timestamp.
bool TimeLookup::look_into(ShardContext& shard, const storage::TimestampOffset& batch) {
  const Effort effort{shard.options().limits.decompressed_bytes_max, shard.decompression(),
                      shard.clock().monotonic_us()};
  const bool is_newest = wanted_ == Wanted::kNewestRecord;
  auto record = is_newest ? broker::newest_record(batch, from_, effort)
                          : first_record_since(batch, time_ms_, from_, effort);
  const bool is_cut = batch.header.base_offset < from_;
  const auto view = RecordBatchView::parse(batch.batch.bytes());
  if (!record && !is_newest && view && view->record_count() <= view->last_offset_delta()) return false;
  if (!record && !is_cut) record = whole_batch(batch, from_);  // its header promised more than it holds
  if (record) record->batch = whole_batch(batch, from_).offset;
  if (record && (!best_ || record->timestamp > best_->timestamp)) best_ = record;
  return !is_cut || (best_ && !is_newest);
}

}  // namespace kontiki::broker
