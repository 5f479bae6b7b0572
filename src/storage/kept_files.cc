#include "storage/kept_files.h"

#include "base/bytes_io.h"
#include "base/crc32c.h"
#include "base/log.h"
#include "storage/codec.h"
#include "storage/wal_names.h"
#include "storage/wal_scan.h"

#include <algorithm>
#include <numeric>

namespace kontiki::storage {
namespace {

constexpr std::uint64_t kListMagic = 0x54504B49544E4F4Bull;  // "KONTIKPT"
constexpr std::size_t kListEntryBytes = 28;
constexpr std::uint64_t kBlockBytes = 4096;  // of a file system: what can be given back of a file
// A shard that has kept files in so many of its last seconds will need as many files again.
constexpr std::size_t kRecentSeconds = 10;
constexpr std::ptrdiff_t kBusySecondsMin = 3;

}  // namespace

Slice encode_kept_list(std::uint64_t file, const std::vector<WalPayload>& payloads) {
  ByteWriter out;
  out.fixed(kListMagic);
  out.fixed(kFormatVersion);
  out.fixed(file);
  out.fixed(static_cast<std::uint32_t>(payloads.size()));
  for (const auto& payload : payloads) {
    out.fixed(payload.log_id.value);
    out.fixed(payload.index.value);
    out.fixed(payload.at);
    out.fixed(payload.bytes);
  }
  out.fixed(crc32c(out.bytes()));
  return out.take();
}

std::optional<std::vector<WalPayload>> decode_kept_list(std::uint64_t file, Bytes bytes) {
  if (bytes.size() < 4) return std::nullopt;
  ByteReader in(bytes);
  if (in.fixed<std::uint64_t>() != kListMagic || in.fixed<std::uint32_t>() != kFormatVersion ||
      in.fixed<std::uint64_t>() != file) {
    return std::nullopt;
  }
  std::vector<WalPayload> out(in.count(kListEntryBytes));
  for (auto& payload : out) {
    payload.log_id = LogId(in.fixed<std::uint64_t>());
    payload.index = Index(in.fixed<std::uint64_t>());
    payload.at = in.fixed<std::uint64_t>();
    payload.bytes = in.fixed<std::uint32_t>();
  }
  const auto crc = in.fixed<std::uint32_t>();
  if (!in.at_end() || crc != crc32c(bytes.first(bytes.size() - 4))) return std::nullopt;
  return out;
}

std::string KeptFiles::path(std::uint64_t number) const {
  const auto it = files_.find(number);
  const bool is_emptied = it != files_.end() && it->second.is_emptied;
  return is_emptied ? kept_path(dir_, number) : wal_path(dir_, number);
}

std::string KeptFiles::list_path(std::uint64_t number) const {
  return kept_list_path(dir_, number);
}

std::uint64_t KeptFiles::bytes() const {
  std::uint64_t total = 0;
  for (const auto& [number, file] : files_) total += file.bytes_held;
  return total;
}

Result<std::vector<WalPayload>, Error> KeptFiles::read_list(std::uint64_t number) {
  const std::string path = kept_list_path(dir_, number);
  const auto bytes = read_whole_file(disk_, path);
  if (!bytes) return unexpected(bytes.error());
  auto payloads = decode_kept_list(number, bytes->bytes());
  if (!payloads) return unexpected(damaged(path, 0, "the list does not match its checksum"));
  return std::move(*payloads);
}

Result<void, Error> KeptFiles::find() {
  const auto names = disk_.list(dir_);
  if (!names) return unexpected(io_error("list", dir_, names.error()));
  const std::set<std::string> there(names->begin(), names->end());
  for (const auto& name : *names) {
    // Of two names one is left when a removal was interrupted.
    bool is_half = false;
    if (const auto kept = parse_number_name(name, ".kept")) {
      is_half = !there.contains(number_name(*kept, ".list"));
      if (!is_half) files_[*kept].is_emptied = true;
    } else if (const auto list = parse_number_name(name, ".list")) {
      is_half = !there.contains(number_name(*list, ".kept")) && !there.contains(number_name(*list, ".wal"));
    }
    if (is_half) require(disk_.remove(dir_ + "/" + name), "remove", dir_ + "/" + name);
  }
  return {};
}

void KeptFiles::settle() {
  std::vector<std::uint64_t> numbers;
  for (const auto& [number, file] : files_) numbers.push_back(number);
  for (const auto number : numbers) {
    const auto payloads = read_list(number);
    if (!payloads) {
      log(LogLevel::kWarning, "{} will never be deleted, because the list of its contents cannot be read: {}",
          path(number), payloads.error().message);
      continue;
    }
    track(number, *payloads);
    const File& file = files_.at(number);
    if (is_wasteful(file)) found_wasteful_.insert(number);
    if (file.logs == 0) remove(number);
  }
}

// What is dead by what is staged only may be left out: the file goes after a flush that covers all of that.
void KeptFiles::track(std::uint64_t number, const std::vector<WalPayload>& payloads) {
  File& file = files_[number];
  std::map<LogId, Alive> all;
  for (const auto& payload : payloads) {
    Alive& alive = all[payload.log_id];
    alive.last = std::max(alive.last, payload.index);
    alive.bytes += payload.bytes;
    file.bytes_held += payload.bytes;
  }
  for (auto& [id, alive] : all) {
    const auto log = logs_.find(id);
    if (log == logs_.end() || alive.last <= log->second->whole_to()) continue;
    alive.file = number;
    ++file.logs;
    file.bytes_alive += alive.bytes;
    alive_[id].push_back(alive);
  }
}

bool KeptFiles::is_alive(LogId log_id, std::uint64_t number) const {
  const auto of = alive_.find(log_id);
  return of != alive_.end() && std::ranges::binary_search(of->second, number, {}, &Alive::file);
}

std::shared_ptr<env::File> KeptFiles::keep(std::uint64_t number, std::vector<WalPayload> payloads) {
  CHECK(!files_.contains(number), "a file is emptied once");
  const std::string path = kept_list_path(dir_, number);
  auto listed = read_list(number);
  if (listed) payloads = std::move(*listed);
  auto file = disk_.open(path, env::OpenMode::kCreate);
  if (!finds_room(file, "create", path)) return nullptr;
  const Slice bytes = encode_kept_list(number, payloads);
  // Written in any case: who wrote what is there may have died before it was durable (Reader::cut says more).
  if (!listed) require((*file)->truncate(0), "empty", path);
  if (!finds_room((*file)->write(0, std::span(&bytes, 1)), "write", path)) {
    if (!listed) require(disk_.remove(path), "remove", path);  // half a list would keep the file for good
    return nullptr;
  }
  places_.clear();
  for (const auto& payload : payloads) places_[payload.log_id].insert_or_assign(payload.index, payload);
  track(number, payloads);
  return std::move(*file);
}

void KeptFiles::list_synced(std::uint64_t number) {
  require(disk_.sync_dir(dir_), "sync the folder", dir_);
  current_ = number;
}

// An entry may have been cut and written anew in the same file. The newest large one counts; if a smaller one
// came after it, its length tells that it is another.
std::optional<KeptPlace> KeptFiles::place_of(std::uint64_t file, LogId log_id, const Entry& entry) const {
  if (file != current_ || file == 0) return std::nullopt;
  const auto entries = places_.find(log_id);
  if (entries == places_.end()) return std::nullopt;
  const auto found = entries->second.find(entry.header.index);
  if (found == entries->second.end() || found->second.bytes != entry.payload.size()) return std::nullopt;
  return KeptPlace{file, found->second.at};
}

void KeptFiles::emptied(std::uint64_t number) {
  cache_.forget(wal_path(dir_, number));
  File& file = files_.at(number);
  file.is_emptied = true;
  file.is_whole = true;
  ++kept_by_second_.back();
  // As in the mover: what nobody reads shall not take memory.
  const auto is_read = [&](const auto& of) {
    const auto log = logs_.find(of.first);
    return log != logs_.end() && log->second->read_at > number;
  };
  if (is_wasteful(file)) wasteful_.insert(number);
  if (file.logs == 0) {
    remove(number);
  } else if (std::ranges::none_of(places_, is_read)) {
    if (const auto opened = cache_.get(path(number), env::OpenMode::kRead)) (*opened)->drop_cache();
  }
  current_ = 0;
  places_.clear();
}

void KeptFiles::release(LogId log_id, Index to) {
  release_if(log_id, [to](const Alive& alive) { return alive.last <= to; });
}

void KeptFiles::release_files(LogId log_id, std::uint64_t number) {
  release_if(log_id, [number](const Alive& alive) { return alive.file < number; });
}

void KeptFiles::release_if(LogId log_id, const std::function<bool(const Alive&)>& is_gone) {
  const auto of = alive_.find(log_id);
  if (of == alive_.end()) return;
  std::erase_if(of->second, [&](const Alive& alive) {
    if (!is_gone(alive)) return false;
    File& file = files_.at(alive.file);
    file.bytes_alive -= alive.bytes;
    if (is_wasteful(file) && !found_wasteful_.contains(alive.file)) wasteful_.insert(alive.file);
    if (--file.logs == 0 && file.is_emptied) remove(alive.file);
    return true;
  });
  if (of->second.empty()) alive_.erase(of);
}

void KeptFiles::remove(std::uint64_t number) {
  // The list first: without it the file is known to be on its way out.
  for (const auto& path : {kept_list_path(dir_, number), kept_path(dir_, number)}) cache_.forget(path);
  discarded_.take(kept_list_path(dir_, number));
  if (files_.at(number).is_whole && unused_.size() < wanted_)
    unused_.push_back(number);
  else
    discarded_.take(kept_path(dir_, number));
  files_.erase(number);
  wasteful_.erase(number);
  found_wasteful_.erase(number);
}

void KeptFiles::upkeep(bool may_hold) {
  const bool is_busy =
      std::ranges::count_if(kept_by_second_, [](std::size_t n) { return n > 0; }) >= kBusySecondsMin;
  wanted_ = may_hold && is_busy ? std::reduce(kept_by_second_.begin(), kept_by_second_.end()) : 0;
  kept_by_second_.push_back(0);
  if (kept_by_second_.size() > kRecentSeconds) kept_by_second_.pop_front();
  for (; unused_.size() > wanted_; unused_.pop_front()) discarded_.take(kept_path(dir_, unused_.front()));
}

void KeptFiles::offer_unused(const std::function<bool(const std::string&)>& take) {
  const std::string path = kept_path(dir_, unused_.front());
  unused_.pop_front();
  if (!take(path)) discarded_.take(path);
}

// The logs of a file reach their retention one after the other. Holes would spoil the file for its next use.
void KeptFiles::shrink_one(env::Executor& executor, env::Task done) {
  auto& next = wasteful_.size() > wanted_ ? wasteful_ : found_wasteful_;
  if (next.empty() || *is_shrinking_) return;
  const std::uint64_t number = next.extract(next.begin()).value();
  File& file = files_.at(number);
  file.bytes_held = file.bytes_alive;
  file.is_whole = false;  // so it never becomes the spare, which a late hole would damage
  const std::string path = kept_path(dir_, number);
  const auto payloads = read_list(number);
  const auto opened = cache_.get(path, env::OpenMode::kWrite);
  const auto size = opened ? (*opened)->size() : unexpected(opened.error());
  // The file stays as large as it is. Its next reader says what is wrong.
  if (!payloads || !size) return executor.post(std::move(done));
  *is_shrinking_ = true;
  auto punched = [is_shrinking = is_shrinking_, path,
                  done = std::move(done)](env::DiskResult<void> result) mutable {
    *is_shrinking = false;
    if (!result) log(LogLevel::kWarning, "cannot free the unused parts of {}; the file keeps its size", path);
    done();
  };
  (*opened)->punch_async(dead_ranges(number, *payloads, *size), executor, std::move(punched));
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
    if (!is_alive(payload.log_id, number)) continue;
    add_to(payload.at);
    from = payload.at + payload.bytes;
  }
  add_to(file_bytes);
  return ranges;
}

}  // namespace kontiki::storage
