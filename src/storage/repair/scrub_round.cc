#include "storage/repair/scrub_round.h"

#include "base/crc32c.h"
#include "storage/codec.h"
#include "storage/repair/segment_repair.h"
#include "storage/store_parts.h"
#include "storage/wal/wal_names.h"

#include <algorithm>
#include <functional>

namespace kontiki::storage {
namespace {

constexpr std::size_t kScrubStepBytes = 256u << 10;
constexpr std::uint64_t kScrubFileBytes = 16u << 10;  // a file takes the device as long as so many more bytes

}  // namespace

ScrubRound::ScrubRound(StoreParts& store, Damaged reports, LogId log_id, Index next)
    : store_(store),
      damaged_(std::move(reports)),
      window_(store.disk, store.executor, FileWindow::Source::kDevice),
      last_wal_file_(store.wal.files().rbegin()->first) {
  for (const auto& [id, log] : store_.logs)
    if (log->folder && id >= log_id) todo_.push_back(id);
  std::ranges::sort(todo_, std::greater{});
  if (log_id != LogId() || next != Index()) stage_ = Stage::kSnapshot;
  if (log_id == this->log_id()) next_ = next;
}

std::uint64_t ScrubRound::bytes_left() const {
  std::uint64_t bytes = 0;
  if (stage_ <= Stage::kWal)
    for (const auto& [number, file] : store_.wal.files())
      if (number >= next_wal_file_ && number <= last_wal_file_) bytes += kScrubFileBytes + file.bytes;
  if (wal_) bytes += wal_->end - std::min(wal_->end, wal_->at);
  for (const LogId id : todo_) {
    const auto found = store_.logs.find(id);
    if (found == store_.logs.end()) continue;
    Log& log = *found->second;
    const bool is_begun = id == todo_.back() && stage_ == Stage::kSegments;
    if (!is_begun) bytes += kScrubFileBytes + log.snapshot_bytes;
    for (const Segment* segment = log.segment_from(id == todo_.back() ? next_ : Index());
         segment != nullptr && (!is_begun || segment->first() <= until_);
         segment = log.segment_from(segment->last + 1)) {
      const bool is_read = is_begun && segment_ && segment_->segment.first() == segment->first();
      bytes += kScrubFileBytes + segment->bytes -
               (is_read ? std::min(segment->bytes, segment_->place.position) : 0);
    }
  }
  return bytes;
}

Result<ScrubRound::Progress, Error> ScrubRound::step() {
  if (stage_ > Stage::kWal && todo_.empty()) return Progress::kDone;
  auto verified = verify_some();
  window_.trim();
  if (verified) return Progress::kGoesOn;
  if (verified.error().code != ErrorCode::kNotCached) window_.clear();
  return unexpected(std::move(verified.error()));
}

Result<void, Error> ScrubRound::verify_some() {
  if (stage_ == Stage::kIdentity) return verify_identity();
  if (stage_ == Stage::kWal) return verify_wal();
  const auto log = store_.logs.find(todo_.back());
  const bool is_there = log != store_.logs.end() && log->second->folder && !log->second->damage;
  if (is_there && stage_ == Stage::kSnapshot) return verify_snapshot(*log->second);
  if (is_there && log->second->epoch == epoch_) return verify_segments(*log->second);
  next_log();
  return {};
}

void ScrubRound::next_file() {
  verified_bytes_ += kScrubFileBytes;
  window_.clear();
  wal_.reset();
  snapshot_.reset();
  segment_.reset();
}

void ScrubRound::next_log() {
  window_.clear();
  snapshot_.reset();
  segment_.reset();
  todo_.pop_back();
  next_ = {};
  stage_ = Stage::kSnapshot;
}

Result<void, Error> ScrubRound::verify_identity() {
  const Slice right = encode_identity(store_.store_id);
  const auto read = window_.read(store_.dir + "/store", 0, right.size(), right.size());
  if (!read && !read.error().is_damage()) return unexpected(read.error());
  if (!read || *read != right) damaged_.identity();
  window_.clear();
  stage_ = Stage::kWal;
  return {};
}

// ---- the write-ahead log --------------------------------------------------------------------------------

// The bytes of a flush that is under way may not have reached the file.
Result<void, Error> ScrubRound::verify_wal() {
  const auto& files = store_.wal.files();
  if (!wal_) {
    const auto file = files.lower_bound(next_wal_file_);
    if (file == files.end() || file->first > last_wal_file_) {
      stage_ = Stage::kSnapshot;
      return {};
    }
    next_wal_file_ = file->first + 1;
    wal_ = WalCheck{.file = file->first, .end = store_.wal.written_bytes_of(file->first)};
  }
  // A file that was emptied is used again under another name.
  const bool is_needed = files.contains(wal_->file) && wal_->end > 0;
  auto verified = is_needed ? verify_batches(*wal_) : Result<void, Error>();
  if (!verified && !verified.error().is_damage()) return verified;
  if (!verified) damaged_.wal(wal_->file, wal_->at);
  if (!verified || !is_needed || wal_->at >= wal_->end) next_file();
  return {};
}

Result<void, Error> ScrubRound::verify_batches(WalCheck& check) {
  const std::string path = wal_path(store_.dir + "/wal", check.file);
  const auto read = [&](std::size_t bytes) {
    const std::uint64_t left = check.end - check.at;
    if (bytes > left) return Result<Slice, Error>(unexpected(damaged(path, check.at, "a batch is too long")));
    return window_.read(path, check.at,
                        std::max<std::size_t>(bytes, std::min<std::uint64_t>(kScrubStepBytes, left)), bytes);
  };
  if (check.at == 0) {
    const auto bytes = read(kWalFileHeaderBytes);
    if (!bytes) return unexpected(bytes.error());
    const auto header = decode_file_header(bytes->bytes());
    if (!header || header->number != check.file)
      return unexpected(damaged(path, 0, "the header is not valid"));
    check.at = kWalFileHeaderBytes;
  }
  for (const std::uint64_t from = check.at; check.at < check.end && check.at - from < kScrubStepBytes;) {
    auto bytes = read(kWalBatchHeaderBytes);
    const auto batch = bytes ? decode_batch_header(bytes->bytes(), store_.store_id) : std::nullopt;
    if (batch) bytes = read(kWalBatchHeaderBytes + batch->body_bytes);
    if (!bytes) return unexpected(bytes.error());
    if (!batch || crc32c(bytes->bytes().subspan(kWalBatchHeaderBytes, batch->body_bytes)) != batch->body_crc)
      return unexpected(damaged(path, check.at, "a batch does not match its checksum"));
    check.at += batch_bytes(*batch);
    verified_bytes_ += batch_bytes(*batch);
  }
  return {};
}

// ---- a log ----------------------------------------------------------------------------------------------

Result<void, Error> ScrubRound::verify_snapshot(const Log& log) {
  if (!snapshot_) {
    window_.clear();
    snapshot_ = SnapshotCheck();
    epoch_ = log.epoch;
    snapshots_saved_ = log.snapshots_saved;
  }
  // A new one may have taken the name between two reads.
  const bool is_same = log.epoch == epoch_ && log.snapshots_saved == snapshots_saved_;
  const std::string path = store_.segments.folder_of(log.id) + "/snapshot";
  const auto is_done = is_same && log.snapshot_bytes != 0 ? verify_state(log, path) : true;
  if (!is_done && !is_done.error().is_damage()) return unexpected(is_done.error());
  if (!is_done) damaged_.snapshot(log.id, is_done.error());
  if (is_done && !*is_done) return {};
  next_file();
  stage_ = Stage::kSegments;
  epoch_ = log.epoch;
  until_ = log.segments_end().index;
  return {};
}

Result<bool, Error> ScrubRound::verify_state(const Log& log, const std::string& path) {
  SnapshotCheck& check = *snapshot_;
  if (check.header.version == 0) {
    const auto bytes = window_.read(path, 0, kScrubStepBytes, kSnapshotHeaderBytes);
    if (!bytes) return unexpected(bytes.error());
    const auto header = decode_snapshot_header(bytes->bytes());
    if (!header || header->log_id != log.id || header->version == 0)
      return unexpected(damaged(path, 0, "the file header does not match its checksum"));
    check.header = *header;
  }
  const auto left =
      static_cast<std::size_t>(std::min<std::uint64_t>(kScrubStepBytes, check.header.bytes - check.at));
  const auto bytes =
      window_.read(path, kSnapshotHeaderBytes + check.at, left, std::min<std::size_t>(left, 1));
  if (!bytes) return unexpected(bytes.error());
  check.crc = crc32c(bytes->bytes(), check.crc);
  check.at += bytes->size();
  verified_bytes_ += bytes->size();
  if (check.at < check.header.bytes) return false;
  if (check.crc == check.header.crc) return true;
  return unexpected(damaged(path, kSnapshotHeaderBytes, "the state does not match its checksum"));
}

// Retention and compaction may take or replace the segment between two steps. The round then finds its place anew.
Result<void, Error> ScrubRound::verify_segments(Log& log) {
  const Segment* segment = log.segment_from(next_);
  if (segment == nullptr || segment->first() > until_ || next_ > until_) {
    next_log();
    return {};
  }
  if (!segment_ || !segment_->segment.is_same_file(*segment)) {
    window_.clear();
    segment_ = SegmentCheck{*segment};
  }
  Segments::Place& place = segment_->place;
  if (place.index == Index(0)) return verify_header_and_index(log);

  const Index last = segment_->segment.last;
  std::size_t bytes = 0;
  const auto visit = [&](const EntryHeader& header, const Slice& payload) {
    if (bytes >= kScrubStepBytes || header.index > last) return false;
    bytes += kSegmentEntryBytes + payload.size();
    return true;
  };
  const Segments::How how{
      .chunk_bytes = kScrubStepBytes, .passes = [](const LostEntries&) { return true; }, .window = &window_};
  const Index before = place.index;
  auto read = store_.segments.scan(log, *segment, how, place, visit);
  verified_bytes_ += bytes;
  next_ = std::max(next_, place.index);
  const std::string path = store_.segments.path_of(log.id, *segment);
  if (window_.was_refused(path)) read = unexpected(read_error({path}, env::DiskError::kUnreadable));
  if (!read && !read.error().is_damage()) return read;
  if (read && place.index <= last && place.index > before) return {};
  // The page cache may still have the sound bytes, so the segment is copied even if a survey finds nothing.
  if (!read) {
    store_.segment_repair->suspect({.log_id = log.id,
                                    .from = std::min(before, segment->last),
                                    .to = segment->last,
                                    .why = read.error().message,
                                    .remedy = Remedy::kCopy});
  }
  next_ = segment->last + 1;
  next_file();
  return {};
}

Result<void, Error> ScrubRound::verify_header_and_index(const Log& log) {
  const Segment& segment = segment_->segment;
  const std::string path = store_.segments.path_of(log.id, segment);
  const auto bytes =
      window_.read(path, 0, std::min<std::uint64_t>(kScrubStepBytes, segment.bytes), kSegmentHeaderBytes);
  if (!bytes && !bytes.error().is_damage()) return unexpected(bytes.error());
  const auto blocks = store_.segments.read_blocks(log, segment, {.chunk_bytes = 0, .window = &window_});
  if (!blocks) return unexpected(blocks.error());
  const auto suspect = [&](std::string why, Remedy remedy) {
    store_.segment_repair->suspect({.log_id = log.id,
                                    .from = segment.first(),
                                    .to = segment.first(),
                                    .why = std::move(why),
                                    .remedy = remedy});
  };
  const auto header = bytes ? decode_segment_header(bytes->bytes()) : std::nullopt;
  if (!header || header->log_id != log.id)
    suspect(damaged(path, 0, "the file header does not match its checksum").message, Remedy::kCopy);
  if (blocks->damage) suspect(*blocks->damage, Remedy::kNewIndex);
  segment_->place = {segment.first(), kSegmentHeaderBytes};
  const auto after = std::ranges::upper_bound(blocks->sound, next_, {}, &IndexEntry::index);
  if (after != blocks->sound.begin()) segment_->place = {std::prev(after)->index, std::prev(after)->position};
  return {};
}

}  // namespace kontiki::storage
