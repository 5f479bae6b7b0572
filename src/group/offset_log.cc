#include "group/offset_log.h"

#include "base/check.h"
#include "model/record_batch_builder.h"

#include <algorithm>
#include <utility>

namespace kontiki::group {

std::size_t OffsetLog::Record::bytes() const {
  constexpr std::size_t kNodesBytes = 160;  // in the maps
  return sizeof(Record) + kNodesBytes + group->size() + topic.size() + (value ? value->size() : 0);
}

std::shared_ptr<const std::string> OffsetLog::shared_name(std::string_view group) const {
  const auto known = newest_.lower_bound({group});
  if (known != newest_.end() && known->first.group == group) return records_.at(known->second).group;
  return std::make_shared<const std::string>(group);
}

void OffsetLog::append(const RecordKey& key, std::optional<std::string> value, std::int64_t time_ms) {
  const Offset offset = std::exchange(end_, end_ + 1);
  const Record& record = records_
                             .emplace_hint(records_.end(), offset,
                                           Record{shared_name(key.group), std::string(key.topic),
                                                  key.partition, std::move(value), time_ms})
                             ->second;
  if (const auto old = newest_.extract(key)) replace(old.mapped(), offset);
  newest_.emplace(record.key(), offset);
  if (!record.value) {
    tombstones_.insert(tombstones_.end(), offset);
    tombstone_bytes_ += record.bytes();
  }
  while (replaced_bytes_ > kReplacedBytesMax) drop_oldest_replaced();
  while (tombstone_bytes_ > kTombstoneBytesMax)
    if (!drop_oldest_tombstone()) break;
  CHECK(records_.size() == newest_.size() + replaced_.size(),
        "a record is the newest of its key, or replaced");
}

void OffsetLog::replace(Offset old, Offset by) {
  const std::size_t bytes = records_.at(old).bytes();
  if (tombstones_.erase(old) != 0) tombstone_bytes_ -= bytes;
  replaced_.push_back({old, by});
  replaced_bytes_ += bytes;
}

void OffsetLog::drop_oldest_replaced() {
  replaced_bytes_ -= records_.extract(replaced_.front().offset).mapped().bytes();
  replaced_.pop_front();
}

// False if the tombstone is the last record.
bool OffsetLog::drop_oldest_tombstone() {
  const Offset offset = *tombstones_.begin();
  if (offset + 1 == end_) return false;
  // A value that outlived its tombstone would look current.
  while (!replaced_.empty() && replaced_.front().by <= offset) drop_oldest_replaced();
  const auto dropped = records_.extract(offset);
  newest_.erase(dropped.mapped().key());
  tombstones_.erase(tombstones_.begin());
  tombstone_bytes_ -= dropped.mapped().bytes();
  dropped_tombstones_end_ = offset + 1;
  return true;
}

void OffsetLog::drop_tombstones_before(std::int64_t time_ms) {
  while (!tombstones_.empty() && records_.at(*tombstones_.begin()).time_ms < time_ms)
    if (!drop_oldest_tombstone()) break;
}

OffsetLog::Batches OffsetLog::read(Offset from, std::size_t bytes_max, bool whole_first,
                                   std::int32_t leader_epoch) const {
  Batches read{.batches = {}, .next = from};
  auto at = records_.lower_bound(from);
  while (at != records_.end() && !read.more) {
    // A batch ends where a record was dropped.
    const Offset base = at->first;
    RecordBatchBuilder builder;
    for (Offset next = base; at != records_.end() && at->first == next; ++at, next = next + 1) {
      const Record& kept = at->second;
      const NewRecord record(kept.time_ms, as_bytes(key_bytes(kept.key())),
                             kept.value ? std::optional(as_bytes(*kept.value)) : std::nullopt);
      read.more = !std::exchange(whole_first, false) &&
                  read.bytes + builder.bytes_with(kept.time_ms, record.written_size()) > bytes_max;
      if (read.more) break;
      builder.add(record);
      read.next = next + 1;
    }
    if (builder.count() == 0) break;
    Slice batch = Slice::copy_of(builder.finish().bytes());
    stamp(batch.writable(), base, leader_epoch);
    read.bytes += batch.size();
    read.batches.push_back(std::move(batch));
  }
  return read;
}

std::optional<OffsetLog::Found> OffsetLog::first_since(std::int64_t time_ms) const {
  for (const auto& [offset, record] : records_)
    if (record.time_ms >= time_ms) return Found{offset, record.time_ms};
  return std::nullopt;
}

std::optional<OffsetLog::Found> OffsetLog::latest_by_time() const {
  const auto latest =
      std::ranges::max_element(records_, {}, [](const auto& one) { return one.second.time_ms; });
  if (latest == records_.end()) return std::nullopt;
  return Found{latest->first, latest->second.time_ms};
}

}  // namespace kontiki::group
