#include "storage/wal/kept_files.h"

#include "base/bytes_io.h"
#include "base/crc32c.h"
#include "base/log.h"
#include "storage/codec.h"
#include "storage/wal/wal_names.h"
#include "storage/wal/wal_scan.h"

#include <algorithm>
#include <numeric>

namespace kontiki::storage {
namespace {

constexpr std::uint64_t kListMagic = 0x54504B49544E4F4Bull;  // "KONTIKPT"
constexpr std::size_t kListEntryBytes = 28;
// A shard that has kept files in so many of its last seconds will need as many files again.
constexpr std::size_t kRecentSeconds = 10;
constexpr std::ptrdiff_t kBusySecondsMin = 3;

// The batches end here, and not at damage or at space that was given back. Bytes of an earlier use may follow.
bool is_end_of_batches(const Slice& file, const WalFileHeader& header, const WalChain& chain) {
  constexpr std::uint64_t kBlockBytes = KeptFiles::kBlockBytes;
  const auto is_zero = [&](std::uint64_t at, std::uint64_t bytes) {
    return file.text().substr(at, bytes).find_first_not_of('\0') == std::string_view::npos;
  };
  if (chain.end + kWalBatchHeaderBytes > file.size() || is_zero(chain.end, file.size())) return true;
  for (const std::uint64_t at : {chain.end, chain.end + kWalBatchHeaderBytes - 1})
    if (is_zero(at / kBlockBytes * kBlockBytes, kBlockBytes)) return false;
  const auto next = decode_batch_header(file.bytes().subspan(chain.end), header.store);
  return (!next || next->sequence < chain.next_sequence) &&
         !find_proof(file, chain.end, header.store, chain.next_sequence);
}

// None unless all batches of the file can be read.
std::optional<std::vector<WalPayload>> payloads_in_kept(const Slice& file, std::size_t bytes_min) {
  const auto header = decode_file_header(file.bytes());
  if (!header) return std::nullopt;
  std::vector<WalPayload> payloads;
  bool is_parsed = true;
  const WalChain chain =
      follow_chain(file, *header, [&](const WalBatchHeader& batch, const Slice& body, std::uint64_t at) {
        is_parsed &= decode_records(body, batch.records, [&](WalRecord&& record) {
          if (const std::size_t bytes = record.entry.payload.size(); bytes >= bytes_min)
            payloads.push_back({record.log_id, record.entry.header.index,
                                at + kWalBatchHeaderBytes + record.payload_at,
                                static_cast<std::uint32_t>(bytes)});
        });
      });
  if (!is_parsed || !is_end_of_batches(file, *header, chain)) return std::nullopt;
  return payloads;
}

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

std::string KeptFiles::unused_path(std::uint64_t number) const {
  return dir_ + "/" + number_name(number, ".unused");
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
  for (const auto& name : there) {
    // Of two names one is left when a removal was interrupted.
    bool is_half = parse_number_name(name, ".unused").has_value();
    if (const auto kept = parse_number_name(name, ".kept")) {
      is_half = there.contains(number_name(*kept, ".unused"));
      if (!is_half)
        files_[*kept] = {.is_emptied = true, .lacks_list = !there.contains(number_name(*kept, ".list"))};
    } else if (const auto list = parse_number_name(name, ".list")) {
      is_half = !there.contains(number_name(*list, ".kept")) && !there.contains(number_name(*list, ".wal"));
    }
    if (is_half) require(disk_.remove(dir_ + "/" + name), "remove", dir_ + "/" + name);
  }
  return {};
}

// Segments may point to the file. If this fails, the file stays, and the next start tries again.
void KeptFiles::relist(std::uint64_t number, std::size_t payload_bytes_min) {
  const auto content = read_whole_file(disk_, path(number));
  const auto payloads = content ? payloads_in_kept(*content, payload_bytes_min) : std::nullopt;
  if (!payloads) return;
  const std::string list = list_path(number);
  const auto file = disk_.open(list, env::OpenMode::kCreate);
  if (!finds_room(file, "create", list)) return;
  const Slice bytes = encode_kept_list(number, *payloads);
  if (finds_room((*file)->write(0, std::span(&bytes, 1)), "write", list))
    require((*file)->sync(), "sync", list);
  else
    require(disk_.remove(list), "remove", list);
}

void KeptFiles::settle(std::size_t payload_bytes_min, std::uint64_t erased_below) {
  std::vector<std::uint64_t> numbers;
  for (const auto& [number, file] : files_) numbers.push_back(number);
  for (const auto number : numbers) {
    if (files_.at(number).lacks_list) relist(number, payload_bytes_min);
    const auto payloads = read_list(number);
    if (!payloads) {
      log(LogLevel::kWarning, "{} will never be deleted, because the list of its contents cannot be read: {}",
          path(number), payloads.error().message);
      continue;
    }
    track(number, *payloads);
    File& file = files_.at(number);
    file.has_remains = number >= erased_below || file.bytes_held > file.bytes_alive;
    if (file.bytes_held > file.bytes_alive) found_wasteful_.insert(number);
    if (file.logs == 0) remove(number);
  }
}

// What is dead by what is staged only may be left out: the file goes after a flush that covers all of that.
void KeptFiles::track(std::uint64_t number, const std::vector<WalPayload>& payloads) {
  File& file = files_[number];
  std::map<LogId, std::vector<IndexRange>> ranges;
  std::map<std::pair<LogId, Index>, Alive> all;  // by the log's range
  for (const auto& payload : payloads) {
    file.bytes_held += payload.bytes;
    const auto log = logs_.find(payload.log_id);
    if (log == logs_.end()) continue;
    std::vector<IndexRange>& left = ranges[payload.log_id];
    if (left.empty()) left = log->second->kept_ranges();
    const auto range = std::ranges::lower_bound(left, payload.index, {}, &IndexRange::last);
    if (payload.index < range->first) continue;
    Alive& alive =
        all.try_emplace({payload.log_id, range->first}, Alive{number, payload.index, payload.index})
            .first->second;
    alive.first = std::min(alive.first, payload.index);
    alive.last = std::max(alive.last, payload.index);
    alive.bytes += payload.bytes;
  }
  for (const auto& [of, alive] : all) {
    ++file.logs;
    file.bytes_alive += alive.bytes;
    alive_[of.first].push_back(alive);
  }
}

bool KeptFiles::is_alive(const WalPayload& payload, std::uint64_t number) const {
  const auto of = alive_.find(payload.log_id);
  if (of == alive_.end()) return false;
  return std::ranges::any_of(
      std::ranges::equal_range(of->second, number, {}, &Alive::file),
      [&](const Alive& alive) { return alive.first <= payload.index && payload.index <= alive.last; });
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

void KeptFiles::note_all_listed(std::uint64_t number, std::uint64_t end) {
  File& file = files_.at(number);
  if (file.bytes_held == file.bytes_alive) file.remains_from = end;
}

void KeptFiles::list_synced(std::uint64_t number) {
  require(disk_.sync_dir(dir_), "sync the folder", dir_);
  current_ = number;
}

// An entry may have been cut and written anew in the same file. The newest large one counts; if a smaller one
// came after it, its length tells that it is another.
std::optional<KeptPlace> KeptFiles::place_of(std::uint64_t file, LogId log_id, const Entry& entry) const {
  if (file != current_ || file <= distrusted_) return std::nullopt;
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
  // As in the checkpointer: what nobody reads shall not take memory.
  const auto is_read = [&](const auto& of) {
    const auto log = logs_.find(of.first);
    return log != logs_.end() && log->second->read_at > number;
  };
  if (is_wasteful(file)) wasteful_.insert(number);
  if (file.is_hurried || gives_back_) hurry(number);
  if (file.logs == 0) {
    remove(number);
  } else if (std::ranges::none_of(places_, is_read)) {
    if (const auto opened = cache_.get(path(number), env::OpenMode::kRead)) (*opened)->drop_cache();
  }
  current_ = 0;
  places_.clear();
}

void KeptFiles::release(LogId log_id, Index to) {
  release(log_id, true, [to](const Alive& alive, std::vector<Alive>& stays) {
    if (alive.last > to) stays.push_back(alive);
  });
}

// Without a hurry a file that is alive in part counts as before, so that it stays fit for its next use.
void KeptFiles::release(LogId log_id, std::span<const IndexRange> left, bool hurries) {
  release(log_id, hurries, [&](const Alive& alive, std::vector<Alive>& stays) {
    for (auto range = std::ranges::lower_bound(left, alive.first, {}, &IndexRange::last);
         range != left.end() && range->first <= alive.last; ++range) {
      if (!hurries) return stays.push_back(alive);
      const Index first = std::max(alive.first, range->first);
      const Index last = std::min(alive.last, range->last);
      const std::uint64_t entries = alive.last.value - alive.first.value + 1;
      // The bytes are an estimate; the list decides which payloads stay.
      stays.push_back({alive.file, first, last, alive.bytes * (last.value - first.value + 1) / entries});
    }
  });
}

void KeptFiles::release_files(LogId log_id, std::uint64_t number) {
  release(log_id, false, [number](const Alive& alive, std::vector<Alive>& stays) {
    if (alive.file >= number) stays.push_back(alive);
  });
}

void KeptFiles::release(LogId log_id, bool hurries, const Leave& leave) {
  const auto of = alive_.find(log_id);
  if (of == alive_.end()) return;
  std::vector<Alive> stays;
  for (const Alive& alive : of->second) {
    const std::size_t had = stays.size();
    leave(alive, stays);
    const auto parts = std::span(stays).subspan(had);
    if (parts.size() == 1 && parts[0].first == alive.first && parts[0].last == alive.last) continue;
    File& file = files_.at(alive.file);
    file.has_remains = true;
    file.remains_from = 0;
    file.bytes_alive -= alive.bytes;
    for (const Alive& part : parts) file.bytes_alive += part.bytes;
    file.logs = file.logs - 1 + parts.size();
    if (is_wasteful(file) && !found_wasteful_.contains(alive.file)) wasteful_.insert(alive.file);
    if (hurries) hurry(alive.file);
    if (file.logs == 0 && file.is_emptied) remove(alive.file);
  }
  of->second = std::move(stays);
  if (of->second.empty()) alive_.erase(of);
}

void KeptFiles::hurry(std::uint64_t number) {
  File& file = files_.at(number);
  file.is_hurried = true;
  if (file.is_emptied) hurried_.insert(number);
}

void KeptFiles::hurry_all() {
  for (const auto& [number, file] : files_)
    if (file.bytes_held > file.bytes_alive) hurry(number);
}

void KeptFiles::remove(std::uint64_t number) {
  for (const auto& path : {kept_list_path(dir_, number), kept_path(dir_, number)}) cache_.forget(path);
  if (files_.at(number).is_whole && unused_.size() < wanted_ &&
      disk_.rename(list_path(number), unused_path(number))) {
    unused_.push_back(number);
  } else {
    // The list goes last, since a start keeps a file without one.
    discarded_.take(kept_path(dir_, number));
    discarded_.take(list_path(number));
  }
  files_.erase(number);
  wasteful_.erase(number);
  found_wasteful_.erase(number);
  hurried_.erase(number);
  erasing_.erase(number);
}

void KeptFiles::upkeep(bool may_hold) {
  const bool is_busy =
      std::ranges::count_if(kept_by_second_, [](std::size_t n) { return n > 0; }) >= kBusySecondsMin;
  wanted_ = may_hold && is_busy ? std::reduce(kept_by_second_.begin(), kept_by_second_.end()) : 0;
  kept_by_second_.push_back(0);
  if (kept_by_second_.size() > kRecentSeconds) kept_by_second_.pop_front();
  while (unused_.size() > wanted_) offer_unused([](const std::string&) { return false; });
}

void KeptFiles::offer_unused(const std::function<bool(const std::string&)>& take) {
  const std::string path = kept_path(dir_, unused_.front());
  if (!take(path)) discarded_.take(path);
  discarded_.take(unused_path(unused_.front()));
  unused_.pop_front();
}

}  // namespace kontiki::storage
