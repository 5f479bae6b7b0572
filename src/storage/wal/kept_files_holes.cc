// KeptFiles: punches holes into files that stay. A shrink gives back whole blocks. An erasure also zeroes the parts of
// blocks that may have bytes of a deleted message.
#include "base/log.h"
#include "storage/codec.h"
#include "storage/wal/kept_files.h"
#include "storage/wal/wal_names.h"

#include <algorithm>
#include <utility>

namespace kontiki::storage {
namespace {

// A further entry between two payloads would bring a second record header.
constexpr std::uint64_t kGapWithEntryBytesMin = 2 * (kEntryHeaderBytes + 13);
// An erasure begins inside the file's header. So no start takes the erased batches for the file's end, and lists too few.
constexpr std::uint64_t kErasedFromByte = kWalFileHeaderBytes / 2;

}  // namespace

std::vector<LogId> KeptFiles::logs() const {
  std::vector<LogId> ids;
  for (const auto& [id, alive] : alive_) ids.push_back(id);
  std::ranges::sort(ids);
  return ids;
}

// A file whose list cannot be read counts no log, and stays as it is.
void KeptFiles::erase_below(std::uint64_t number) {
  for (const auto& [one, file] : files_)
    if (one < number && file.is_emptied && file.has_remains && file.logs > 0) erasing_.insert(one);
}

// The logs of a file reach their retention one after the other. Holes would spoil the file for its next use.
void KeptFiles::shrink_one(env::Executor& executor, env::Task done) {
  if (shrink_->is_under_way) return;
  if (const auto whole = std::exchange(shrink_->stays_whole, std::nullopt); whole && files_.contains(*whole))
    files_.at(*whole).is_whole = true;
  const bool erases = !erasing_.empty();
  auto& next = erases                       ? erasing_
               : hurries()                  ? hurried_
               : wasteful_.size() > wanted_ ? wasteful_
                                            : found_wasteful_;
  if (next.empty()) return;
  const std::uint64_t number = *next.begin();
  for (auto* due : {&erasing_, &hurried_, &wasteful_, &found_wasteful_}) due->erase(number);
  File& file = files_.at(number);
  file.bytes_held = file.bytes_alive;
  // A late hole would damage the spare.
  const bool was_whole = std::exchange(file.is_whole, false);
  const std::string path = kept_path(dir_, number);
  const auto payloads = read_list(number);
  const auto opened = cache_.get(path, env::OpenMode::kWrite);
  const auto size = opened ? (*opened)->size() : unexpected(opened.error());
  // The file stays as large as it is. Its next reader says what is wrong.
  if (!payloads || !size) return executor.post(std::move(done));
  file.has_remains &= !erases;
  if (erases && was_whole && file.bytes_alive > *size / 8 * 7) shrink_->stays_whole = number;
  shrink_->is_under_way = true;
  auto ended = [shrink = shrink_, path, erases, open = *opened,
                done = std::move(done)](env::DiskResult<void> result) mutable {
    shrink->is_under_way = false;
    if (!result)
      log(LogLevel::kWarning, "cannot free the unused parts of {}; the file keeps its size{}", path,
          erases ? ", and may keep bytes of deleted messages" : "");
    done();
  };
  if (!erases)
    return (*opened)->punch_async(dead_ranges(number, *payloads, *size), executor, std::move(ended));
  auto sync = [&executor, open = *opened, ended = std::move(ended)](env::DiskResult<void> result) mutable {
    if (!result) return ended(result);
    open->sync_async(executor, std::move(ended));
  };
  (*opened)->punch_async(remains(number, *payloads, *size), executor, std::move(sync));
}

// The whole blocks between the payloads that are alive.
std::vector<env::ByteRange> KeptFiles::dead_ranges(std::uint64_t number,
                                                   const std::vector<WalPayload>& payloads,
                                                   std::uint64_t file_bytes) const {
  std::vector<env::ByteRange> ranges;
  std::uint64_t from = kBlockBytes;  // the first block names the file
  const auto add_to = [&](std::uint64_t to) {
    from = (from + kBlockBytes - 1) / kBlockBytes * kBlockBytes;
    to = to / kBlockBytes * kBlockBytes;
    if (from < to) ranges.push_back({from, to - from});
  };
  for (const auto& payload : payloads) {
    if (!is_alive(payload, number)) continue;
    add_to(payload.at);
    from = payload.at + payload.bytes;
  }
  add_to(file_bytes);
  return ranges;
}

std::vector<env::ByteRange> KeptFiles::remains(std::uint64_t number, const std::vector<WalPayload>& payloads,
                                               std::uint64_t file_bytes) const {
  std::vector<env::ByteRange> ranges;
  std::uint64_t from = files_.at(number).remains_from;
  if (from == 0) {
    from = kErasedFromByte;
    for (const auto& payload : payloads) {
      if (!is_alive(payload, number)) continue;
      if (ranges.empty() || payload.at - from >= kGapWithEntryBytesMin)
        ranges.push_back({from, payload.at - from});
      from = payload.at + payload.bytes;
    }
  }
  if (from < file_bytes) ranges.push_back({from, file_bytes - from});
  return ranges;
}

}  // namespace kontiki::storage
