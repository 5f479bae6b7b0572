#include "storage/segments/segment_walk.h"

#include "model/record_batch.h"
#include "storage/codec.h"
#include "storage/repair/lenient_read.h"
#include "storage/segments/segments.h"
#include "storage/wal/wal_names.h"

#include <algorithm>
#include <limits>
#include <memory>
#include <utility>

namespace kontiki::storage {
namespace {

constexpr std::size_t kWalkChunkBytes = 1U << 20;

// The last `bytes` of the file if `at` is none. A missing file is empty.
Result<Slice, Error> read_if_there(env::Disk& disk, const std::string& path, std::optional<std::uint64_t> at,
                                   std::size_t bytes) {
  const auto file = disk.open(path, env::OpenMode::kRead);
  if (!file && file.error() == env::DiskError::kNotFound) return Slice();
  const auto size = file ? (*file)->size() : unexpected(file.error());
  if (!size) return unexpected(io_error("open", path, size.error()));
  const std::uint64_t from = at.value_or(*size - std::min<std::uint64_t>(*size, bytes));
  const auto read = read_leniently(**file, {.path = path, .at = from, .bytes = bytes});
  if (!read) return unexpected(read.error());
  return read->bytes;
}

class SegmentWalker {
 public:
  SegmentWalker(env::Disk& disk, const std::string& wal_dir, LogId log_id, const SegmentFile& segment,
                env::File& file)
      : disk_(disk), wal_dir_(wal_dir), log_id_(log_id), segment_(segment), file_(file) {}

  Result<void, Error> run(SegmentStretch at, const std::function<void(const SoundEntry&)>& visit);

 private:
  struct Found {
    std::optional<SoundEntry> sound = {};
    std::uint64_t end = 0;  // 0: the length cannot be trusted
  };
  Result<Slice, Error> read(std::uint64_t at, std::size_t bytes);
  Result<Slice, Error> read_kept(const KeptPlace& place, std::size_t bytes);
  Result<Found, Error> entry_at(const SegmentStretch& at);
  Result<std::optional<IndexEntry>, Error> block_after(const SegmentStretch& at);

  env::Disk& disk_;
  const std::string& wal_dir_;
  const LogId log_id_;
  const SegmentFile& segment_;
  env::File& file_;
  Slice chunk_;
  std::uint64_t chunk_at_ = 0;
  std::optional<Slice> index_;
};

Result<Slice, Error> SegmentWalker::read(std::uint64_t at, std::size_t bytes) {
  if (at < chunk_at_ || at + bytes > chunk_at_ + chunk_.size()) {
    const auto got =
        read_leniently(file_, {.path = segment_.path, .at = at, .bytes = std::max(bytes, kWalkChunkBytes)});
    if (!got) return unexpected(got.error());
    chunk_ = got->bytes;
    chunk_at_ = at;
  }
  const auto skipped = static_cast<std::size_t>(at - chunk_at_);
  return chunk_.sub(skipped, std::min(bytes, chunk_.size() - skipped));
}

Result<Slice, Error> SegmentWalker::read_kept(const KeptPlace& place, std::size_t bytes) {
  auto kept = read_if_there(disk_, kept_path(wal_dir_, place.file), place.at, bytes);
  if (!kept || !kept->empty()) return kept;
  return read_if_there(disk_, wal_path(wal_dir_, place.file), place.at, bytes);
}

// A producer can put bytes that look like an entry into its messages. So the length of a damaged entry counts only if a
// second field confirms it: the checksum of its place, or the length in its batch.
Result<SegmentWalker::Found, Error> SegmentWalker::entry_at(const SegmentStretch& at) {
  const std::uint32_t version = segment_.header ? segment_.header->version : kSegmentVersion;
  const auto head = read(at.position, kSegmentEntryBytes);
  if (!head) return unexpected(head.error());
  const auto entry = decode_segment_entry(head->bytes());
  if (!entry) return Found{};
  const std::size_t stored_bytes = entry->stored_bytes(version);
  const auto stored = read(at.position, stored_bytes);
  if (!stored) return unexpected(stored.error());
  if (stored->size() < stored_bytes) return Found{};
  Slice payload = stored->sub(kSegmentEntryBytes);
  std::uint64_t end = at.position + stored_bytes;
  if (entry->is_kept) {
    const auto place = decode_kept_place(payload.bytes(), version, entry->payload_bytes);
    if (!place) return Found{};
    end += place->hole_bytes;
    auto kept = read_kept(*place, entry->payload_bytes);
    if (!kept) return unexpected(kept.error());
    payload = std::move(*kept);
  }
  const Index index = entry->header.index;
  const bool is_next = index == at.first || (segment_.number != 0 && index > at.first && index <= at.last);
  if (is_next && is_intact(log_id_, stored->bytes(), payload))
    return Found{SoundEntry{{entry->header, payload}, end, entry->is_kept}, end};
  const auto batch = RecordBatchView::parse(payload.bytes());
  const bool is_confirmed = entry->is_kept || (batch && batch->size() == payload.size());
  const bool is_no_data = entry->header.kind != EntryKind::kData && is_next;
  return Found{.end = is_confirmed || is_no_data ? end : 0};
}

Result<std::optional<IndexEntry>, Error> SegmentWalker::block_after(const SegmentStretch& at) {
  if (!index_) {
    auto bytes = read_if_there(disk_, segment_.index_path, 0, std::numeric_limits<std::size_t>::max());
    if (!bytes) return unexpected(bytes.error());
    index_ = std::move(*bytes);
  }
  for (std::size_t byte = kIndexHeaderBytes; byte < index_->size(); byte += kIndexEntryBytes) {
    const auto block = decode_index_entry(index_->bytes().subspan(byte));
    if (block && block->type == IndexEntryType::kBlock && block->index > at.first) return block;
  }
  return std::nullopt;
}

Result<void, Error> SegmentWalker::run(SegmentStretch at,
                                       const std::function<void(const SoundEntry&)>& visit) {
  std::optional<SegmentStretch>
      damaged_at;  // the first entry that was not sound since the last sound one, or jump
  bool follows_damage = false;
  while (at.first <= at.last) {
    auto found = entry_at(at);
    if (!found) return unexpected(found.error());
    if (found->sound) {
      found->sound->follows_damage = follows_damage;
      visit(*found->sound);
      at.first = found->sound->entry.header.index;
      damaged_at.reset();
    } else if (!damaged_at) {
      damaged_at = at;
    }
    follows_damage = !found->sound;
    if (found->end != 0) {
      at = {at.first + 1, found->end, at.last};
      continue;
    }
    const auto block = block_after(*std::exchange(damaged_at, std::nullopt));
    if (!block) return unexpected(block.error());
    if (!*block) break;
    at = {(*block)->index, (*block)->position, at.last};
  }
  return {};
}

}  // namespace

Result<SegmentFile, Error> open_segment_file(env::Disk& disk, const std::string& folder, LogId log_id,
                                             Index first, std::uint64_t number) {
  const std::string stem = folder + "/" + number_name(number == 0 ? first.value : number, "");
  SegmentFile file{.first = first,
                   .path = stem + std::string(number == 0 ? ".seg" : kHeldSuffix),
                   .index_path = stem + std::string(number == 0 ? ".idx" : kHeldIndexSuffix),
                   .number = number};
  const auto head = read_if_there(disk, file.path, 0, kSegmentHeaderBytes);
  const auto foot = read_if_there(disk, file.index_path, std::nullopt, kIndexEntryBytes);
  if (!head || !foot) return unexpected(head ? foot.error() : head.error());
  if (!head->empty()) {
    const auto opened = disk.open(file.path, env::OpenMode::kRead);
    const auto size = opened ? (*opened)->size() : unexpected(opened.error());
    if (!size) return unexpected(io_error("open", file.path, size.error()));
    file.bytes = *size;
  }
  const auto header = decode_segment_header(head->bytes());
  if (header && !is_known_segment(header->version))
    return unexpected(other_format(file.path, header->version, kHeldVersion));
  if (header && first == Index(0)) file.first = header->prev.index + 1;
  if (header && header->log_id == log_id && header->prev.index + 1 == file.first) file.header = header;
  const auto footer = decode_index_entry(foot->bytes());
  if (footer && footer->type == IndexEntryType::kFooter) file.footer = footer;
  if (file.header) {
    file.first_offset = file.header->prev.next_offset;
    return file;
  }
  const auto front = read_if_there(disk, file.index_path, kIndexHeaderBytes, kIndexEntryBytes);
  if (!front) return unexpected(front.error());
  const auto block = decode_index_entry(front->bytes());
  if (!block || block->type != IndexEntryType::kBlock) return file;
  file.first_offset = block->offset;
  if (first == Index(0)) file.first = block->index;
  return file;
}

std::set<std::uint64_t> segment_numbers(const std::vector<std::string>& names, bool are_held) {
  std::set<std::uint64_t> numbers;
  for (const std::string& name : names) {
    auto number = parse_number_name(name, are_held ? kHeldSuffix : ".seg");
    if (!number) number = parse_number_name(name, are_held ? kHeldIndexSuffix : ".idx");
    if (number) numbers.insert(*number);
  }
  return numbers;
}

Result<std::vector<SegmentFile>, Error> list_segment_files(env::Disk& disk, const std::string& folder,
                                                           LogId log_id, bool are_held) {
  std::vector<SegmentFile> files;
  const auto names = disk.list(folder);
  if (!names && names.error() == env::DiskError::kNotFound) return files;
  if (!names) return unexpected(io_error("list", folder, names.error()));
  for (const std::uint64_t number : segment_numbers(*names, are_held)) {
    auto file = open_segment_file(disk, folder, log_id, Index(are_held ? 0 : number), are_held ? number : 0);
    if (!file) return unexpected(file.error());
    files.push_back(std::move(*file));
  }
  return files;
}

void add_to_segment(LogId log_id, const Entry& entry, NewFile& file) {
  Buffer head(kSegmentEntryBytes);
  encode_segment_entry(log_id, entry, head.data());
  file.add(head);
  file.add(entry.payload);
}

Result<void, Error> walk_segment(env::Disk& disk, const std::string& wal_dir, LogId log_id,
                                 const SegmentFile& segment, SegmentStretch stretch,
                                 const std::function<void(const SoundEntry&)>& visit) {
  const auto file = disk.open(segment.path, env::OpenMode::kRead);
  if (!file && file.error() == env::DiskError::kNotFound) return {};
  if (!file) return unexpected(io_error("open", segment.path, file.error()));
  return SegmentWalker(disk, wal_dir, log_id, segment, **file).run(stretch, visit);
}

}  // namespace kontiki::storage
