#include "storage/wal/wal.h"

#include "base/log.h"
#include "storage/codec.h"
#include "storage/wal/wal_names.h"

#include <algorithm>

namespace kontiki::storage {
namespace {

// A file that is written to slowly is kept longer than it needs to be by this much: what is written between
// two looks, and then some.
constexpr std::size_t kAheadBytesMin = 2u << 20;
constexpr std::size_t kAheadBytes = 3u << 20;
constexpr std::size_t kLengthenBytes = 128u << 10;  // in one go: pages that are new take the kernel a while
constexpr std::size_t kPageBytes = 4096;
constexpr std::size_t kLargeBatchBytes = 32U << 10;
constexpr std::size_t kFastBytesMin = 1U << 20;  // written since the last look
constexpr std::int64_t kRoomRetryUs = 100'000;   // of a flush that found no room on the disk

std::uint64_t page_begin(std::uint64_t at) {
  return at / kPageBytes * kPageBytes;
}

std::uint64_t size_of(env::File& file, const std::string& path) {
  const auto size = file.size();
  if (!size) disk_fatal("read", path, size.error());
  return *size;
}

// Returns null if the disk has no room for the header.
std::shared_ptr<env::File> write_spare(env::Disk& disk, const std::string& dir, const Slice& header) {
  const std::string path = Wal::spare_path(dir);
  auto file = disk.open(path, env::OpenMode::kCreate);
  if (!finds_room(file, "create", path)) return nullptr;
  if (!finds_room((*file)->write(0, std::span(&header, 1)), "write", path)) return nullptr;
  return std::move(*file);
}

void name_spare(env::Disk& disk, const std::string& dir, std::uint64_t number) {
  const std::string path = wal_path(dir, number);
  require(disk.rename(Wal::spare_path(dir), path), "rename to", path);
  require(disk.sync_dir(dir), "sync the folder", dir);
}

}  // namespace

Wal::Wal(env::Disk& disk, env::Executor& executor, std::string dir, const Uuid& store, const Options& options)
    : disk_(disk),
      executor_(executor),
      dir_(std::move(dir)),
      store_(store),
      file_bytes_(options.wal_file_bytes),
      batch_bytes_max_(options.wal_batch_bytes_max),
      large_bytes_min_(options.kept_payload_bytes_min),
      entry_memory_bytes_(options.entry_memory_bytes),
      zeros_(Slice::copy_of(std::string(kPageBytes, '\0'))) {}

bool Wal::create_file(env::Disk& disk, const std::string& dir, const WalFileHeader& header) {
  const auto spare = write_spare(disk, dir, encode_file_header(header));
  if (spare == nullptr) return false;
  require(spare->sync(), "sync", spare_path(dir));
  name_spare(disk, dir, header.number);
  return true;
}

void Wal::start(const WalPosition& position, std::map<std::uint64_t, WalFile> files,
                std::function<void(BatchBuilder&)> add_notes) {
  add_notes_ = std::move(add_notes);
  file_version_ = staging_version_ = wanted_version_ = std::max(position.version, kWalVersion);
  touched_ = position.touched;
  files_ = std::move(files);
  for (const auto& [number, file] : files_) {
    bytes_ += file.bytes;
    entries_ += file.entries;
  }
  sequence_ = position.sequence;
  synced_below_ = position.sequence;
  previous_crc_ = position.previous_crc;
  first_file_ = position.first_file;
  released_ = position.first_file;
  staging_file_ = position.file;
  file_number_ = position.file;
  file_end_ = position.bytes;
  sealed_ = file_end_ <= kWalFileHeaderBytes;  // whether its last batch is a seal is not known
  const std::string path = wal_path(dir_, file_number_);
  auto file = disk_.open(path, env::OpenMode::kWrite);
  if (!file) disk_fatal("open", path, file.error());
  file_ = std::move(*file);
  file_bytes_held_ = size_of(*file_, path);
  has_spare_ = disk_.open(spare_path(dir_), env::OpenMode::kRead).has_value();
  if (file_end_ >= file_bytes_) ++staging_file_;
  records_below_ = position.records_below;
  if (has_flush_mark(disk_, dir_)) mark_flushes();
}

void Wal::mark_flushes() {
  if (mark_) return;
  mark_.emplace(disk_, dir_, store_);
  raise_mark();
}

// The loss of a seal costs nothing, so it must not put any log in doubt.
void Wal::raise_mark() {
  if (mark_) mark_->raise(std::min(synced_below_, records_below_));
}

void Wal::sync_mark() {
  if (mark_) mark_->sync();
}

Wal::Staged& Wal::staging() {
  if (staged_.empty() || staged_.back().batch.body_bytes() >= batch_bytes_max_) staged_.emplace_back();
  return staged_.back();
}

void Wal::count_staged(std::size_t before) {
  staged_bytes_ += staged_.back().batch.body_bytes() - before;
}

void Wal::stage_append(RecordType type, LogId log_id, const Entry& entry) {
  files_[staging_file_].count_entry(log_id, entry.header.index);
  ++entries_;
  Staged& to = staging();
  const std::size_t before = to.batch.body_bytes();
  const std::size_t at = to.batch.append(type, log_id, entry);
  if (entry.payload.size() >= large_bytes_min_)
    to.large.push_back({log_id, entry.header.index, at, static_cast<std::uint32_t>(entry.payload.size())});
  count_staged(before);
}

void Wal::stage_state(RecordType type, LogId log_id, const LogState& state) {
  files_[staging_file_].logs.try_emplace(log_id);
  BatchBuilder& to = staging().batch;
  const std::size_t before = to.body_bytes();
  to.state(type, log_id, state);
  count_staged(before);
}

void Wal::stage_remove(LogId log_id) {
  files_[staging_file_].logs.try_emplace(log_id);
  BatchBuilder& to = staging().batch;
  const std::size_t before = to.body_bytes();
  to.plain(RecordType::kRemove, log_id);
  count_staged(before);
}

void Wal::stage_seal() {
  BatchBuilder& to = staging().batch;
  const std::size_t before = to.body_bytes();
  to.plain(RecordType::kSeal, LogId(0));
  count_staged(before);
}

void Wal::roll() {
  // What is staged stays with the file that it was staged for, so only a flush in between can roll.
  if (!has_staged() && staging_file_ == file_number_ && file_end_ > kWalFileHeaderBytes) ++staging_file_;
}

WalFileHeader Wal::next_header() const {
  return {.version = staging_version_,
          .store = store_,
          .number = staging_file_,
          .first_sequence = sequence_,
          .first_file = first_file_,
          .previous_crc = previous_crc_};
}

// The header of the next file is synced beside the last flush of this file, so the next flush need not wait for it.
// A seal in between makes the header useless.
void Wal::prepare_spare() {
  const Slice header = encode_file_header(next_header());
  const auto spare = write_spare(disk_, dir_, header);
  if (spare == nullptr) return;
  has_spare_ = true;
  ++syncs_left_;
  spare->sync_async(executor_,
                    [this, alive = std::weak_ptr(alive_), spare, header](env::DiskResult<void> result) {
                      if (alive.expired()) return;
                      require(result, "sync", spare_path(dir_));
                      spare_header_ = header;
                      sync_ended();
                    });
}

bool Wal::open_staging_file() {
  if (file_number_ == staging_file_) return true;
  // The name of the new file says that all before it is durable: what is not yet (a seal, or a flush on its
  // way while close() writes) must become so first.
  if (synced_below_ < sequence_) {
    require(file_->sync(), "sync", wal_path(dir_, file_number_));
    synced(sequence_);
  }
  const WalFileHeader header = next_header();
  if (std::exchange(spare_header_, {}).text() == encode_file_header(header).text()) {
    name_spare(disk_, dir_, staging_file_);
  } else if (!create_file(disk_, dir_, header)) {
    return false;
  }
  const std::string path = wal_path(dir_, staging_file_);
  auto file = disk_.open(path, env::OpenMode::kWrite);
  if (!file) disk_fatal("open", path, file.error());
  std::exchange(file_, std::move(*file))->drop_reserved();
  has_reserved_ = false;
  file_number_ = staging_file_;
  file_version_ = staging_version_;
  file_end_ = kWalFileHeaderBytes;
  file_bytes_held_ = size_of(*file_, path);
  has_spare_ = false;
  looked_at_ = 0;
  wanted_bytes_ = 0;
  files_[file_number_].bytes = file_end_;
  bytes_ += file_end_;
  return true;
}

// The room of the spare is left when the disk is full, and what is written now may be what frees more. What
// was staged for the file before says so for good, so that one is emptied as if it had all of it.
bool Wal::go_on_in_spare() {
  if (!has_spare_ || staging_file_ != file_number_) return false;
  const std::string path = wal_path(dir_, file_number_);
  // A part of a batch must not stand in both.
  require(file_->truncate(file_end_), "cut", path);
  require(file_->sync(), "sync", path);
  file_bytes_held_ = file_end_;
  WalFile& last = files_[file_number_];
  last.large.clear();  // an entry that was cut may be taken for the one that comes now
  const auto logs = last.logs;
  ++staging_file_;
  files_[staging_file_].logs = logs;
  return open_staging_file();
}

Wal::Batch Wal::finish(Staged& staged, std::uint64_t first_file) {
  Batch batch{
      .header = {}, .pieces = {}, .large = std::move(staged.large), .touched = staged.batch.take_touched()};
  if (takes_notes()) staged.batch.list(touched_);
  batch.header.sequence = sequence_;
  batch.header.synced_below = synced_below_;
  batch.header.first_file = first_file;
  batch.header.previous_crc = previous_crc_;
  batch.pieces = staged.batch.finish(batch.header, store_);
  return batch;
}

// Readers take only large payloads from these files. A direct write would drop their last page from the cache.
bool Wal::may_be_read(const Batch& batch) const {
  if (read_at_ < files_.begin()->first) return false;
  if (!batch.large.empty()) return true;
  const std::vector<WalPayload>& large = files_.at(file_number_).large;
  return !large.empty() && large.back().at + large.back().bytes > page_begin(file_end_);
}

bool Wal::write_batch(Batch& batch) {
  const std::size_t bytes = batch_bytes(batch.header);
  const std::uint64_t end = file_end_ + bytes;
  const std::uint64_t page_end = (end + kPageBytes - 1) / kPageBytes * kPageBytes;
  const std::uint64_t padding = end < file_bytes_held_ ? std::min(page_end, file_bytes_held_) - end : 0;
  batch.pieces.push_back(zeros_.sub(0, static_cast<std::size_t>(padding)));
  // No sync follows a seal, so only the page cache brings it to the disk. A small batch after it shares its page.
  const bool suits = busy_ && (!sealed_ || bytes >= kLargeBatchBytes);
  const bool is_direct = suits && !gives_back_ && !may_be_read(batch);
  const bool is_fast = bytes >= kLargeBatchBytes && synced_bytes_ - synced_bytes_at_look_ >= kFastBytesMin;
  const bool grows_fast = is_direct && is_fast && end > file_bytes_held_;
  if (grows_fast && !std::exchange(has_reserved_, true)) file_->reserve(file_bytes_);
  const auto written =
      is_direct ? file_->write_direct(file_end_, batch.pieces) : file_->write(file_end_, batch.pieces);
  batch.pieces.pop_back();
  if (!written && !finds_room(written, "write", wal_path(dir_, file_number_))) {
    static_cast<void>(file_->truncate(file_bytes_held_));  // a part of it may have taken the last room
    return false;
  }
  WalFile& file = files_[file_number_];
  for (WalPayload payload : batch.large) {
    payload.at += file_end_ + kWalBatchHeaderBytes;
    file.large.push_back(payload);
  }
  file_end_ = end;
  file_bytes_held_ = std::max(file_bytes_held_, end);
  bytes_ += bytes;
  synced_bytes_ += bytes;
  file.bytes = file_end_;
  previous_crc_ = batch.header.header_crc;
  touched_ = std::move(batch.touched);
  first_file_ = batch.header.first_file;
  ++sequence_;
  if (!touched_.empty()) records_below_ = sequence_;
  sealed_ = false;
  return true;
}

bool Wal::write_staged() {
  const auto write = [this](Batch& batch) {
    return write_batch(batch) || (go_on_in_spare() && write_batch(batch));
  };
  if (unwritten_ && !write(*unwritten_)) return false;
  unwritten_.reset();
  if (!staged_.empty() && !open_staging_file()) return false;
  while (!staged_.empty()) {
    // Only the last batch may say that files are not needed: what replaces them may stand in any of this
    // flush.
    const std::uint64_t first_file = staged_.size() == 1 ? released_ : first_file_;
    staged_bytes_ -= staged_.front().batch.body_bytes();
    if (staged_.size() == 1 && takes_notes()) add_notes_(staged_.front().batch);
    Batch batch = finish(staged_.front(), first_file);
    staged_.pop_front();
    if (write(batch)) continue;
    unwritten_ = std::move(batch);
    return false;
  }
  // A file of small entries ends early, so that it stands for no larger a part of the backlog than others.
  const std::uint64_t weight = file_end_ + files_[file_number_].entries * entry_memory_bytes_;
  if ((weight >= file_bytes_ || file_version_ < wanted_version_) && staging_file_ == file_number_) {
    ++staging_file_;
    staging_version_ = wanted_version_;
  }
  return true;
}

void Wal::flush(env::Task done) {
  CHECK(!busy_, "one flush at a time");
  CHECK(has_staged(), "nothing to flush");
  busy_ = true;
  before_flush_ = {.file = file_number_, .bytes = file_end_};
  write_and_sync(std::move(done));
}

void Wal::write_and_sync(env::Task done) {
  const bool finds_room = write_staged();
  if (std::exchange(waits_for_room_, !finds_room) == finds_room) {
    if (finds_room) {
      log(LogLevel::kInfo, "{}: there is room on the disk again", dir_);
    } else {
      log(LogLevel::kWarning,
          "{}: no space left on the disk. This broker acknowledges nothing until space is freed outside "
          "its data folder. No acknowledged message is lost",
          dir_);
    }
  }
  if (!finds_room) {
    executor_.schedule(kRoomRetryUs, [this, alive = std::weak_ptr(alive_), done = std::move(done)]() mutable {
      if (!alive.expired()) write_and_sync(std::move(done));
    });
    return;
  }
  flush_done_ = std::move(done);
  syncs_left_ = 1;
  auto finished = [this, alive = std::weak_ptr(alive_), file = file_, number = file_number_,
                   until = sequence_](env::DiskResult<void> result) {
    if (alive.expired()) return;
    if (!result) disk_fatal("sync", wal_path(dir_, number), result.error());
    ++syncs_;
    synced(until);
    sync_ended();
  };
  file_->sync_async(executor_, std::move(finished));
  if (staging_file_ != file_number_) prepare_spare();
}

void Wal::sync_ended() {
  if (--syncs_left_ > 0) return;
  busy_ = false;
  if (std::exchange(lengthens_after_flush_, false)) lengthen();
  std::exchange(flush_done_, nullptr)();
}

bool Wal::flush_now() {
  lengthens_after_flush_ = false;
  if (!write_staged()) return false;
  if (synced_below_ == sequence_) return true;
  require(file_->sync(), "sync", wal_path(dir_, file_number_));
  ++syncs_;
  synced(sequence_);
  return true;
}

std::uint64_t Wal::written_bytes_of(std::uint64_t number) const {
  if (busy_ && number >= before_flush_.file) return number == before_flush_.file ? before_flush_.bytes : 0;
  return files_.at(number).bytes;
}

void Wal::synced(std::uint64_t sequence) {
  synced_below_ = std::max(synced_below_, sequence);
  raise_mark();
}

void Wal::seal() {
  if (busy_ || (!sealed_ && synced_below_ != sequence_)) return;
  Staged seal;
  if (takes_notes() && !has_staged()) add_notes_(seal.batch);
  if (sealed_ && seal.batch.empty()) return;
  seal.batch.plain(RecordType::kSeal, LogId(0));
  Batch batch = finish(seal, first_file_);
  if (write_batch(batch)) sealed_ = true;
}

void Wal::look_ahead() {
  const bool grows = file_end_ != std::exchange(looked_at_, file_end_);
  // Fast writes would pass the zeros at once, and a write of zeros waits for the direct writes before it.
  const bool outruns = synced_bytes_ - std::exchange(synced_bytes_at_look_, synced_bytes_) > 4 * kAheadBytes;
  if (grows && !outruns && file_bytes_held_ - file_end_ < kAheadBytesMin)
    wanted_bytes_ = std::min<std::uint64_t>(page_begin(file_end_ + kAheadBytes), file_bytes_);
}

bool Wal::lengthen() {
  const bool is_last = staging_file_ == file_number_;  // or no more will be written to it
  if (!is_last || file_bytes_held_ >= wanted_bytes_ || waits_for_room_) return false;
  // The write would wait for the direct write of the flush, and a stalled device would then stop the shard.
  lengthens_after_flush_ = busy_;
  if (busy_) return true;
  const std::uint64_t end = std::min(page_begin(file_bytes_held_ + kLengthenBytes), wanted_bytes_);
  std::vector<Slice> pages;
  for (std::uint64_t at = file_bytes_held_; at < end; at += kPageBytes)
    pages.push_back(zeros_.sub(0, static_cast<std::size_t>(std::min<std::uint64_t>(kPageBytes, end - at))));
  const auto written = file_->write(file_bytes_held_, pages);
  // Only what has to be written is worth ending the process for.
  if (!written && written.error() == env::DiskError::kNoSpace) {
    static_cast<void>(file_->truncate(file_bytes_held_));  // a part of it may have taken the last room
    wanted_bytes_ = 0;
    return false;
  }
  require(written, "lengthen", wal_path(dir_, file_number_));
  file_bytes_held_ = end;
  return file_bytes_held_ < wanted_bytes_;
}

std::vector<std::uint64_t> Wal::drop_files() {
  std::vector<std::uint64_t> kept;
  while (files_.begin()->first < first_file_) {
    const auto oldest = files_.begin();
    const std::string path = wal_path(dir_, oldest->first);
    if (oldest->second.is_kept) {
      give_kept_name(disk_, dir_, oldest->first);
      kept.push_back(oldest->first);
    } else if (!keep_as_spare(path, oldest->second.bytes)) {
      const auto removed = disk_.remove(path);
      if (!removed && removed.error() != env::DiskError::kNotFound)
        disk_fatal("remove", path, removed.error());
    }
    bytes_ -= oldest->second.bytes;
    entries_ -= oldest->second.entries;
    files_.erase(oldest);
  }
  return kept;
}

bool Wal::stop_reuse() {
  if (busy_ && staging_file_ != file_number_) return false;
  reuses_ = false;
  has_spare_ = false;
  spare_header_ = {};
  const auto removed = disk_.remove(spare_path(dir_));
  if (!removed && removed.error() != env::DiskError::kNotFound)
    disk_fatal("remove", spare_path(dir_), removed.error());
  return true;
}

void Wal::resume_reuse() {
  require(disk_.sync_dir(dir_), "sync the folder", dir_);
  reuses_ = true;
}

bool Wal::reuse(const std::string& path) {
  const auto file = disk_.open(path, env::OpenMode::kRead);
  return file && keep_as_spare(path, size_of(**file, path));
}

// A file keeps its length in its next use, and bytes() does not count the unused part. A full disk would never get
// the rest of an overlong file back.
bool Wal::keep_as_spare(const std::string& path, std::uint64_t bytes) {
  if (!wants_spare() || bytes > 2 * file_bytes_) return false;
  const auto renamed = disk_.rename(path, spare_path(dir_));
  if (!renamed && renamed.error() == env::DiskError::kNotFound) return false;
  require(renamed, "rename", path);
  // Before anything else is written into it: after a power loss it must not stand there under its old name.
  require(disk_.sync_dir(dir_), "sync the folder", dir_);
  has_spare_ = true;
  return true;
}

}  // namespace kontiki::storage
