#include "storage/dump.h"

#include "base/crc32c.h"
#include "storage/codec.h"
#include "storage/segments/segment_format.h"
#include "storage/snapshots.h"
#include "storage/wal/kept_files.h"
#include "storage/wal/wal_scan.h"

#include <fmt/format.h>

#include <array>
#include <filesystem>

namespace kontiki::storage {
namespace {

const char* name_of(EntryKind kind) {
  switch (kind) {
    case EntryKind::kTermStart:
      return "term-start";
    case EntryKind::kData:
      return "data";
    case EntryKind::kCommand:
      return "command";
    case EntryKind::kConfiguration:
      return "configuration";
  }
  return "unknown";
}

std::string text_of(const EntryHeader& header, std::size_t payload_bytes) {
  std::string out = fmt::format("index {} term {} {} offset {}", header.index.value, header.term.value,
                                name_of(header.kind), header.base_offset.value);
  if (header.kind == EntryKind::kData) {
    out += fmt::format(" count {} max_timestamp {}", header.offset_count, header.max_timestamp);
  }
  return out + fmt::format(" payload {} bytes", payload_bytes);
}

std::string text_of(const LogStart& start) {
  return fmt::format("{} (term {}, next offset {})", start.index.value, start.term.value,
                     start.next_offset.value);
}

std::string text_of(const std::vector<HeldFile>& held) {
  std::string out;
  for (const HeldFile& file : held)
    out += fmt::format(", holds {} to {} in {}", file.first.value, file.last.value,
                       file.number == 0 ? file.first.value : file.number) +
           (file.number == 0 ? ".seg" : ".held");
  return out;
}

std::string text_of(const WalRecord& record) {
  const auto log = record.log_id.value;
  switch (record.type) {
    case RecordType::kAppend:
    case RecordType::kCarry:
      return fmt::format("  {} group {} {}", record.type == RecordType::kAppend ? "append" : "carry", log,
                         text_of(record.entry.header, record.entry.payload.size()));
    case RecordType::kState:
    case RecordType::kReset:
      return fmt::format(
          "  {} group {} term {} voted for {} log after {} in segments up to {}, {} bytes of segment {}{}",
          record.type == RecordType::kState ? "state" : "reset", log, record.state.hard.term.value,
          record.state.hard.voted_for.value, text_of(record.state.start), text_of(record.state.end.last),
          record.state.end.bytes, record.state.end.first.value, text_of(record.state.held));
    case RecordType::kRemove:
      return fmt::format("  remove group {}", log);
    case RecordType::kSeal:
      return "  seal";
    case RecordType::kTouched:
      return fmt::format("  the batch before touched group {}, offsets below {}", log,
                         touched_of(record).end.value);
    case RecordType::kCommit:
      return fmt::format("  group {} is committed up to index {}", log, record.number);
  }
  return "  unknown";
}

class Dump {
 public:
  explicit Dump(const DumpLine& line) : line_(line) {}

  bool wal(const Slice& file) {
    const auto header = decode_file_header(file.bytes());
    if (!header) return bad(0, "the file header does not match its checksum");
    line_(fmt::format("write-ahead log file {} version {} store {} first batch {} needs files from {}",
                      header->number, header->version, header->store.text(), header->first_sequence,
                      header->first_file));
    if (!is_known_wal(header->version)) return bad(8, "this program does not know the version");
    bool intact = true;
    const auto visit = [&](const WalBatchHeader& batch, const Slice& body, std::uint64_t at) {
      line_(fmt::format("byte {}: batch {} synced below {} needs files from {}: {} records in {} bytes", at,
                        batch.sequence, batch.synced_below, batch.first_file, batch.records,
                        batch.body_bytes));
      const bool parsed =
          decode_records(body, batch.records, [&](const WalRecord& record) { line_(text_of(record)); });
      if (!parsed) intact = bad(at, "the records of the batch do not parse");
    };
    const WalChain chain = follow_chain(file, *header, visit);
    if (chain.end >= file.size()) return intact;
    if (const auto proof = find_proof(file, chain.end, header->store, chain.next_sequence)) {
      return bad(chain.end, fmt::format("batch {} is not intact; byte {} proves that it had been synced",
                                        chain.next_sequence, *proof));
    }
    const auto next =
        decode_batch_header(file.bytes().subspan(static_cast<std::size_t>(chain.end)), header->store);
    if (!next || next->sequence != chain.next_sequence) {
      line_(fmt::format("byte {}: the log ends here; the {} bytes that follow are zeros or of an earlier use",
                        chain.end, file.size() - chain.end));
      return intact;
    }
    return bad(chain.end,
               fmt::format("batch {} is not intact, and nothing after it shows that it was ever synced: in "
                           "the newest file this is a torn end, which the next start cuts off",
                           chain.next_sequence));
  }

  // Much of it is holes: what is still whole stands in the list, and the payloads' checksums in segments.
  bool kept(const Slice& file, const Result<Slice, Error>& list) {
    const auto header = decode_file_header(file.bytes());
    const std::string_view second_half =
        file.text().substr(0, kWalFileHeaderBytes).substr(std::min(file.size(), kWalFileHeaderBytes / 2));
    if (header)
      line_(
          fmt::format("write-ahead log file {}, of which only what its list names is kept", header->number));
    else if (second_half == std::string(kWalFileHeaderBytes / 2, '\0'))
      line_("a write-ahead log file that is erased, but for what its list names");
    else
      return bad(0, "the file header does not match its checksum");
    if (!list) {
      line_(fmt::format("no list, so the next start removes it: {}", list.error().message));
      return true;
    }
    return kept_list(*list);
  }

  bool kept_list(const Slice& file) {
    ByteReader in(file.bytes());
    in.raw(12);
    const auto number = in.fixed<std::uint64_t>();
    const auto payloads = decode_kept_list(number, file.bytes());
    if (!payloads) return bad(0, "the list does not match its checksum");
    line_(fmt::format("list of the {} payloads that segments may point to in write-ahead log file {}",
                      payloads->size(), number));
    for (const WalPayload& payload : *payloads) {
      line_(fmt::format("  byte {}: payload of group {} index {}, {} bytes", payload.at, payload.log_id.value,
                        payload.index.value, payload.bytes));
    }
    return true;
  }

  bool segment(const Slice& file) {
    const auto header = decode_segment_header(file.bytes());
    if (!header) return bad(0, "the file header does not match its checksum");
    line_(fmt::format("segment of group {} version {} after entry {}", header->log_id.value, header->version,
                      text_of(header->prev)));
    if (!is_known_segment(header->version)) return bad(8, "this program does not know the version");
    std::size_t at = kSegmentHeaderBytes;
    for (Index expected = header->prev.index + 1; at < file.size(); ++expected) {
      const Slice rest = file.sub(at);
      const auto entry = decode_segment_entry(rest.bytes());
      if (!entry) return bad(at, "the header of an entry is not valid");
      std::size_t bytes = entry->stored_bytes(header->version);
      if (bytes > rest.size()) return bad(at, "an entry goes beyond the file's end");
      const Slice payload = rest.sub(kSegmentEntryBytes, bytes - kSegmentEntryBytes);
      if (!entry->is_kept && !is_intact(header->log_id, rest.bytes(), payload))
        return bad(at, "an entry does not match its checksum");
      if (header->version == kHeldVersion) expected = std::max(expected, entry->header.index);
      if (entry->header.index != expected)
        return bad(at, fmt::format("entry {} belongs here", expected.value));
      line_(fmt::format("byte {}: {}", at, text_of(entry->header, entry->payload_bytes)));
      if (entry->is_kept) {
        const auto place = decode_kept_place(payload.bytes(), header->version, entry->payload_bytes);
        if (!place) return bad(at, "a place does not match its checksum");
        bytes += place->hole_bytes;
        if (bytes > rest.size()) return bad(at, "an entry goes beyond the file's end");
        line_(fmt::format("  its payload is kept in write-ahead log file {} at byte {} (not checked here)",
                          place->file, place->at));
      }
      at += bytes;
    }
    return true;
  }

  bool index(const Slice& file) {
    ByteReader in(file.bytes());
    in.raw(12);
    const LogId log_id(in.fixed<std::uint64_t>());
    const Index first(in.fixed<std::uint64_t>());
    if (!is_index_header(file.bytes(), log_id, first))
      return bad(0, "the file header does not match its checksum");
    line_(fmt::format("index of the segment of group {} from entry {} (can be made anew)", log_id.value,
                      first.value));
    for (std::size_t at = kIndexHeaderBytes; at < file.size(); at += kIndexEntryBytes) {
      const auto entry = decode_index_entry(file.bytes().subspan(at));
      if (!entry) return bad(at, "an entry does not match its checksum");
      static constexpr std::array kNames = {"block", "summary", "footer"};
      line_(fmt::format("byte {}: {} index {} term {} offset {} max_timestamp before {} segment byte {}", at,
                        kNames[static_cast<std::size_t>(entry->type)], entry->index.value, entry->term.value,
                        entry->offset.value, entry->max_timestamp, entry->position));
    }
    return true;
  }

  bool snapshot(const Slice& file) {
    const auto header = decode_snapshot_header(file.bytes());
    if (!header) return bad(0, "the file header does not match its checksum");
    line_(fmt::format("snapshot of group {} version {} as of entry {}, {} bytes", header->log_id.value,
                      header->version, header->applied.value, header->bytes));
    const Slice state = file.sub(kSnapshotHeaderBytes);
    if (state.size() != header->bytes) return bad(file.size(), "the file has a wrong length");
    if (crc32c(state.bytes()) != header->crc)
      return bad(kSnapshotHeaderBytes, "the state does not match its checksum");
    return true;
  }

 private:
  bool bad(std::uint64_t at, std::string_view what) {
    line_(fmt::format("byte {}: DAMAGED: {}", at, what));
    return false;
  }
  const DumpLine& line_;
};

}  // namespace

Result<bool, Error> dump_file(env::Disk& disk, const std::string& path, const DumpLine& line) {
  const auto file = read_whole_file(disk, path);
  if (!file) return unexpected(file.error());
  const std::string_view magic = file->text().substr(0, 8);
  Dump dump(line);
  if (magic == "KONTIWAL" && path.ends_with(".kept")) {
    return dump.kept(*file,
                     read_whole_file(disk, std::filesystem::path(path).replace_extension(".list").string()));
  }
  if (magic == "KONTIWAL") return dump.wal(*file);
  if (magic == "KONTIKPT") return dump.kept_list(*file);
  if (magic == "KONTISEG") return dump.segment(*file);
  if (magic == "KONTIIDX") return dump.index(*file);
  if (magic == "KONTISNP") return dump.snapshot(*file);
  return unexpected(
      Error{ErrorCode::kFormat, path + ": not a file of a store (its first bytes name none), or its "
                                       "first bytes are damaged"});
}

}  // namespace kontiki::storage
