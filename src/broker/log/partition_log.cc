#include "broker/log/partition_log.h"

#include "base/log.h"
#include "broker/log/bucket_reader.h"
#include "broker/shard/shard_context.h"

#include <algorithm>
#include <iterator>
#include <utility>

namespace kontiki::broker {

Offset PartitionLog::start() const {
  return partition_.tier().rows().empty() && !partition_.awaits_objects() ? local_start()
                                                                          : partition_.log_start_offset();
}

Offset PartitionLog::local_start() const {
  const Offset of_log = replica_ == nullptr ? Offset(0) : replica_->first_offset();
  return std::max(of_log, partition_.log_start_offset());
}

// Local retention may take records out of the middle of held segments, so the objects come before those.
Offset PartitionLog::bucket_end() const {
  if (!partition_.is_tiered() || replica_ == nullptr) return Offset(0);
  const Offset uploaded_held = std::min(replica_->log_start().next_offset, partition_.tier().end());
  return std::max(local_start(), uploaded_held);
}

std::optional<BucketReader> PartitionLog::bucket() const {
  if (partition_.awaits_objects()) return std::nullopt;
  return BucketReader(shard_.downloads(), replica_->id(), partition_.tier(), bucket_end());
}

// Retention may have taken the first records of an open transaction.
Offset PartitionLog::last_stable_offset() const {
  return std::max(partition_.last_stable_offset(), std::min(start(), partition_.high_watermark()));
}

std::vector<storage::LostEntries> PartitionLog::lost() const {
  std::vector<storage::LostEntries> certain;
  if (replica_ != nullptr)
    std::ranges::copy_if(replica_->lost_entries(), std::back_inserter(certain),
                         &storage::LostEntries::is_certain);
  return certain;
}

bool PartitionLog::is_lost(Index entry) const {
  return std::ranges::any_of(lost(),
                             [entry](const auto& run) { return run.first <= entry && entry <= run.last; });
}

Offset PartitionLog::behind_lost(Offset from) const {
  for (const storage::LostEntries& run : lost())
    if (run.from <= from) from = std::max(from, run.to);
  return from;
}

std::int64_t PartitionLog::lost_in(Offset from, Offset to) const {
  std::int64_t count = 0;
  for (const storage::LostEntries& run : lost())
    count += std::max<std::int64_t>(std::min(to, run.to) - std::max(from, run.from), 0);
  return count;
}

PartitionLog::FoundEntry PartitionLog::entry_at(Index index, WakeUp* wake_up) const {
  if (!is_readable()) return {.error = kafka::ErrorCode::kNotLeaderOrFollower};
  const ReadPlace place = ReadPlace::of_entry(index);
  if (!is_loading(place)) {
    auto piece = replica_->read_held(index, index, 1, storage::Wait::kNo);
    if (piece || piece.error().code != storage::ErrorCode::kNotCached) {
      was_read(place);
      if (!piece) return {.error = report(piece.error(), local_start())};
      if (piece->entries.empty()) return {};
      return {.entry = std::move(piece->entries.front())};
    }
    Loads& loads = notes_.edit().loads;
    loads.missed(place, std::move(*piece.error().piece));
    loads.load_ahead(*replica_, place);
  }
  wake_later(place, wake_up);
  return {.pending = place};
}

void PartitionLog::await(const ReadPlace& place, env::Task task) const {
  if (place.is_download() && replica_ != nullptr)
    return shard_.downloads().await(replica_->id(), std::move(task));
  ReadNotes* notes = replica_ == nullptr ? nullptr : notes_.find();
  auto* waiters = notes == nullptr ? nullptr : notes->loads.waiters_of(*replica_, place);
  if (waiters == nullptr) return shard_.executor().post(std::move(task));
  waiters->push_back(std::move(task));
}

void PartitionLog::wake_later(const ReadPlace& place, WakeUp* wake_up) const {
  if (wake_up != nullptr && !wake_up->is_set()) await(place, wake_up->set());
}

kafka::ErrorCode PartitionLog::report(const storage::Error& error, Offset offset) const {
  // That error resets consumers, and the bucket may have the record.
  const bool may_be_deleted = !partition_.is_tiered() || offset < start();
  if (error.code == storage::ErrorCode::kNotFound && may_be_deleted)
    return kafka::ErrorCode::kOffsetOutOfRange;
  log(LogLevel::kError, "Partition {}-{}: cannot read offset {}: {}", name_.topic, name_.partition,
      offset.value, error.message);
  return kafka::ErrorCode::kKafkaStorageError;
}

void PartitionLog::role_changed() const {
  if (ReadNotes* notes = notes_.find()) notes->gaps.clear();
}

void PartitionLog::upkeep() const {
  ReadNotes* notes = notes_.find();
  if (notes == nullptr) return;
  notes->loads.upkeep();
  if (notes->loads.is_empty() && notes->gaps.is_empty()) notes_.reset();
}

}  // namespace kontiki::broker
