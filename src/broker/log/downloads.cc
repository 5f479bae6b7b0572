#include "broker/log/downloads.h"

#include "broker/shard/shard_context.h"
#include "kafka/compression.h"
#include "model/copied_batch.h"

#include <fmt/format.h>

#include <algorithm>
#include <limits>
#include <utility>

namespace kontiki::broker {
namespace {

constexpr std::size_t kDownloadsMax = 32;
// After this time, the readers of a running download get an error.
constexpr std::int64_t kDownloadPatienceUs = 10'000'000;
// A failure is the answer for this time, and then the download is tried again.
constexpr std::int64_t kDownloadAgainUs = 2'000'000;
// A part that no reader has passed stays for this time after its last use, whoever needs the room.
constexpr std::int64_t kDownloadProtectedUs = 2'000'000;
constexpr std::int64_t kDownloadIdleUs = 60'000'000;
constexpr std::int64_t kDownloadsUpkeepMs = 1000;
constexpr std::size_t kDownloadSlotBytes = 512;
constexpr std::size_t kDatedPieceBytesMax = 64u << 20;

std::size_t bytes_of_part(const Downloads::Part& part) {
  return part.piece != nullptr ? part.piece->bytes
                               : std::min<std::uint64_t>(part.row.bytes, kObjectFooterBytesMax);
}

Result<Downloads::Content, std::string> content_of_part(const partition::ObjectRow& row,
                                                        const std::optional<ObjectPiece>& piece,
                                                        const Slice& bytes) {
  if (piece) {
    auto batches = batches_of_piece(*piece, bytes);
    if (!batches) return unexpected(std::move(batches.error()));
    return Downloads::Content{{}, std::move(*batches)};
  }
  auto index = ObjectIndex::read(row.name, row.bytes, bytes.bytes());
  if (!index) return unexpected(std::move(index.error()));
  return Downloads::Content{std::move(*index), {}};
}

// Version 0.6 has uploaded batches whose header lacks the largest timestamp. A batch that cannot be unpacked gets the
// present time, so that neither retention nor a lookup passes it early.
void date_batches(const std::vector<Slice>& batches, std::int64_t now_ms) {
  std::size_t bytes_left = kDatedPieceBytesMax;
  for (const Slice& bytes : batches) {
    const RecordBatchView batch = *RecordBatchView::parse(bytes.bytes());
    if (batch.max_timestamp() >= 0 || batch.base_timestamp() < 0) continue;
    std::int64_t newest_ms = -1;
    const auto unpacked = kafka::unpack_each(batch, bytes_left, [&](const RecordBatchView::Record& record) {
      newest_ms = std::max(newest_ms, record.timestamp);
      return true;
    });
    bytes_left -= std::min(unpacked.value_or(bytes_left), bytes_left);
    const Slice dated =
        with_max_timestamp(batch, unpacked ? newest_ms : std::max(now_ms, batch.base_timestamp()));
    copy_bytes(dated.bytes(), bytes.writable().data());
  }
}

}  // namespace

bool may_read_bucket(const ShardContext& shard) {
  const env::ObjectStore* store = shard.options().tier.store;
  const std::string& named = shard.cluster().tiering().bucket;
  return store != nullptr && (named.empty() || named == store->address());
}

Downloads::Downloads(ShardContext& shard, Listener listener)
    : shard_(shard),
      listener_(std::move(listener)),
      bytes_max_(shard.options().tier.cache_bytes / shard.shard_count()),
      upkeep_(shard.deadlines(), [this] { upkeep(); }) {}

Downloads::Key Downloads::key_of(const Part& part) {
  return {part.log_id, part.row.name.first, part.row.name.id,
          part.piece == nullptr ? std::numeric_limits<std::uint64_t>::max() : part.piece->at};
}

Downloads::Slot* Downloads::find(const Key& key) {
  const auto at = slots_.find(key);
  if (at == slots_.end()) return nullptr;
  Slot& slot = at->second;
  const std::int64_t now_us = shard_.clock().monotonic_us();
  if (slot.found.failure == Failure::kNone) {
    slot.used_us = now_us;
    by_use_.splice(by_use_.end(), by_use_, slot.place);
  } else if (now_us - slot.used_us >= kDownloadAgainUs) {
    drop(at);
    return nullptr;
  }
  return &slot;
}

Downloads::Found Downloads::need(const Part& part) {
  if (!may_read_bucket(shard_) || !shard_.cluster().partition(part.log_id))
    return {.failure = Failure::kBucket};
  Slot* slot = find(key_of(part));
  if (slot != nullptr) slot->is_passed = false;
  if (slot != nullptr && !slot->is_loading) return slot->found;
  const std::int64_t since_us = slot != nullptr ? slot->begun_us : progress_us_;
  if (slot == nullptr && loading_ < kDownloadsMax && make_room(bytes_max_)) {
    begin(part);
  } else if (loading_ > 0 && shard_.clock().monotonic_us() - since_us >= kDownloadPatienceUs) {
    listener_.bucket_fails(fmt::format("a download from {} has taken over {} s",
                                       shard_.options().tier.store->address(),
                                       kDownloadPatienceUs / 1'000'000));
    return {.failure = Failure::kBucket};
  } else if (slot == nullptr) {
    is_short_of_room_ = true;
  }
  waiters_[part.log_id];
  upkeep_.within(kDownloadsUpkeepMs);
  return {};
}

// Reading ahead leaves a quarter of the room and of the downloads to readers that wait.
std::shared_ptr<const Downloads::Content> Downloads::expect(const Part& part) {
  if (const Slot* slot = find(key_of(part))) return slot->found.content;
  if (may_read_bucket(shard_) && shard_.cluster().partition(part.log_id) && !is_short_of_room_ &&
      loading_ < kDownloadsMax / 4 * 3 && make_room(bytes_max_ / 4 * 3))
    begin(part);
  return nullptr;
}

void Downloads::passed(const Part& part) {
  if (const auto at = slots_.find(key_of(part)); at != slots_.end()) at->second.is_passed = true;
  if (is_short_of_room_) upkeep_.within(0);
}

bool Downloads::make_room(std::size_t bytes_max) {
  const std::int64_t now_us = shard_.clock().monotonic_us();
  for (auto next = by_use_.begin(); bytes_ >= bytes_max && next != by_use_.end();) {
    const auto at = slots_.find(*next++);
    const Slot& slot = at->second;
    if (!slot.is_loading && (slot.is_passed || now_us - slot.used_us >= kDownloadProtectedUs)) drop(at);
  }
  return bytes_ < bytes_max;
}

void Downloads::begin(const Part& part) {
  const Key key = key_of(part);
  const std::size_t bytes = bytes_of_part(part);
  const std::int64_t now_us = shard_.clock().monotonic_us();
  slots_.emplace(key, Slot{.found = {},
                           .bytes = bytes + kDownloadSlotBytes,
                           .begun_us = now_us,
                           .used_us = now_us,
                           .place = by_use_.insert(by_use_.end(), key)});
  bytes_ += bytes + kDownloadSlotBytes;
  if (loading_++ == 0) progress_us_ = now_us;
  const metadata::PartitionRef ref = *shard_.cluster().partition(part.log_id);
  const std::string name =
      partition_folder(ref.topic->name, ref.topic->id, ref.partition) + part.row.name.text();
  const auto piece = part.piece == nullptr ? std::nullopt : std::optional(*part.piece);
  shard_.options().tier.store->get(
      name, piece ? piece->at : part.row.bytes - bytes, bytes, shard_.executor(),
      lifetime_.guard([this, key, row = part.row, piece, name](Result<Slice, env::ObjectError> got) {
        arrived(key, row, piece, name, std::move(got));
      }));
}

void Downloads::arrived(const Key& key, const partition::ObjectRow& row,
                        const std::optional<ObjectPiece>& piece, const std::string& name,
                        Result<Slice, env::ObjectError> bytes) {
  Slot& slot = slots_.at(key);
  slot.is_loading = false;
  slot.used_us = progress_us_ = shard_.clock().monotonic_us();
  --loading_;
  bytes_ -= std::exchange(slot.bytes, kDownloadSlotBytes);
  if (!bytes) {
    slot.found = {nullptr, bytes.error().is_missing ? Failure::kObject : Failure::kBucket,
                  bytes.error().message};
    if (!bytes.error().is_missing) listener_.bucket_fails(bytes.error().message);
  } else if (auto content = content_of_part(row, piece, *bytes)) {
    date_batches(content->batches, shard_.dating_ms());
    shard_.metrics().tier.downloaded_bytes += bytes->size();
    slot.bytes += bytes->size() + content->batches.capacity() * sizeof(Slice);
    slot.found.content = std::make_shared<const Content>(std::move(*content));
  } else {
    slot.found = {nullptr, Failure::kObject,
                  fmt::format("{}{} {}", shard_.options().tier.store->address(), name, content.error())};
  }
  bytes_ += slot.bytes;
  upkeep_.within(is_short_of_room_ ? 0 : kDownloadsUpkeepMs);
  tell(std::get<LogId>(key));
}

Downloads::Slots::iterator Downloads::drop(Slots::iterator slot) {
  bytes_ -= slot->second.bytes;
  by_use_.erase(slot->second.place);
  return slots_.erase(slot);
}

void Downloads::await(LogId log_id, env::Task task) {
  const auto at = waiters_.find(log_id);
  // The news has come since the reader looked.
  if (at == waiters_.end()) return shard_.executor().post(std::move(task));
  at->second.push_back(std::move(task));
}

void Downloads::tell(LogId log_id) {
  auto waiting = waiters_.extract(log_id);
  if (waiting.empty()) return;
  listener_.has_news(log_id);
  for (env::Task& task : waiting.mapped()) shard_.executor().post(std::move(task));
}

void Downloads::upkeep() {
  const std::int64_t now_us = shard_.clock().monotonic_us();
  while (!by_use_.empty()) {
    const auto oldest = slots_.find(by_use_.front());
    if (oldest->second.is_loading || now_us - oldest->second.used_us < kDownloadIdleUs) break;
    drop(oldest);
  }
  is_short_of_room_ = false;
  while (!waiters_.empty()) tell(waiters_.begin()->first);
  if (!slots_.empty()) upkeep_.within(kDownloadsUpkeepMs);
}

void Downloads::note_missing(LogId log_id, Offset from, Offset end, const std::string& why) {
  const auto ref = shard_.cluster().partition(log_id);
  const auto known = missing_.find(log_id);
  if (!ref || (known != missing_.end() && known->second.second <= end)) return;
  missing_[log_id] = {from, end};
  shard_.findings().raise(
      {FindingKind::kMissingObject, shard_.self(), log_id,
       fmt::format("broker {} cannot read the offsets {} to {}: {}", shard_.self().value, from.value,
                   end.value - 1, why),
       fmt::format(
           "Consumers wait there. Put the object back, for example from the bucket's versions. Or give up "
           "all older messages of the partition: `kontiki topic trim {} -p {} --before-offset {}`.",
           ref->topic->name, ref->partition, end.value)});
}

Downloads::Dating& Downloads::dating_of(LogId log_id, const ObjectName& name) {
  return datings_.try_emplace({log_id, name.end, name.id}, Dating{name.first}).first->second;
}

void Downloads::note_start(LogId log_id, Offset start) {
  datings_.erase(datings_.lower_bound({log_id, Offset(0), kNoObject}),
                 datings_.upper_bound({log_id, start, ObjectId(std::numeric_limits<std::uint64_t>::max())}));
  const auto known = missing_.find(log_id);
  if (known != missing_.end() && known->second.second <= start) note_read(log_id, Offset(0), start);
}

void Downloads::note_read(LogId log_id, Offset from, Offset end) {
  const auto known = missing_.find(log_id);
  if (known == missing_.end() || known->second.first < from || known->second.first >= end) return;
  missing_.erase(known);
  shard_.findings().clear(FindingKind::kMissingObject, shard_.self(), log_id);
}

}  // namespace kontiki::broker
