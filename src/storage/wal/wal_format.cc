#include "storage/wal/wal_format.h"

#include "base/bytes_io.h"
#include "base/crc32c.h"
#include "storage/codec.h"

#include <algorithm>
#include <array>
#include <utility>

namespace kontiki::storage {
namespace {

constexpr std::uint64_t kFileMagic = 0x4C415749544E4F4Bull;  // "KONTIWAL"
constexpr std::uint32_t kBatchMagic = 0x3142574Bu;           // "KWB1"
constexpr int kStateIsInDoubt = 1;
constexpr int kStateHasHeld = 2;  // their list follows

std::uint32_t header_crc_of(Bytes header, const Uuid& store) {
  return crc32c(header.first(kWalBatchHeaderBytes - 4), crc32c(std::as_bytes(std::span(store.bytes))));
}

std::optional<LogState> decode_state(ByteReader& in) {
  LogState state;
  state.hard.term = Term(in.fixed<std::uint64_t>());
  state.hard.voted_for = NodeId(in.fixed<std::int32_t>());
  state.hard.doubt.token = in.fixed<std::uint64_t>();
  const auto flags = in.fixed<std::uint8_t>();
  state.hard.doubt.open = (flags & kStateIsInDoubt) != 0;
  state.start = decode_log_start(in);
  state.end.last = decode_log_start(in);
  state.end.first = Index(in.fixed<std::uint64_t>());
  state.end.bytes = in.fixed<std::uint64_t>();
  if ((flags & kStateHasHeld) != 0) {
    auto held = read_held_list(in);
    if (!held) return std::nullopt;
    state.held = std::move(*held);
  }
  if (!in.ok() || !is_plausible(state.start) || !is_plausible(state.end.last)) return std::nullopt;
  return state;
}

}  // namespace

Slice encode_file_header(const WalFileHeader& header) {
  ByteWriter out;
  out.fixed(kFileMagic);
  out.fixed(header.version);
  out.fixed(header.previous_crc);
  out.uuid(header.store);
  out.fixed(header.number);
  out.fixed(header.first_sequence);
  out.fixed(header.first_file);
  out.fixed(std::uint32_t{0});
  out.fixed(crc32c(out.bytes()));
  return out.take();
}

std::optional<WalFileHeader> decode_file_header(Bytes bytes) {
  if (bytes.size() < kWalFileHeaderBytes) return std::nullopt;
  ByteReader in(bytes.first(kWalFileHeaderBytes));
  WalFileHeader header;
  const auto magic = in.fixed<std::uint64_t>();
  header.version = in.fixed<std::uint32_t>();
  header.previous_crc = in.fixed<std::uint32_t>();
  header.store = in.uuid();
  header.number = in.fixed<std::uint64_t>();
  header.first_sequence = in.fixed<std::uint64_t>();
  header.first_file = in.fixed<std::uint64_t>();
  in.fixed<std::uint32_t>();
  const auto crc = in.fixed<std::uint32_t>();
  if (magic != kFileMagic || crc != crc32c(bytes.first(kWalFileHeaderBytes - 4))) return std::nullopt;
  return header;
}

std::optional<WalBatchHeader> decode_batch_header(Bytes bytes, const Uuid& store) {
  if (bytes.size() < kWalBatchHeaderBytes) return std::nullopt;
  ByteReader in(bytes.first(kWalBatchHeaderBytes));
  if (in.fixed<std::uint32_t>() != kBatchMagic) return std::nullopt;
  WalBatchHeader header;
  header.body_crc = in.fixed<std::uint32_t>();
  header.body_bytes = in.fixed<std::uint32_t>();
  header.records = in.fixed<std::uint32_t>();
  header.sequence = in.fixed<std::uint64_t>();
  header.synced_below = in.fixed<std::uint64_t>();
  header.first_file = in.fixed<std::uint64_t>();
  header.previous_crc = in.fixed<std::uint32_t>();
  header.header_crc = in.fixed<std::uint32_t>();
  if (header.header_crc != header_crc_of(bytes, store)) return std::nullopt;
  return header;
}

bool decode_records(const Slice& body, std::uint32_t count, const std::function<void(WalRecord&&)>& visit) {
  ByteReader in(body.bytes());
  for (std::uint32_t i = 0; i < count; ++i) {
    WalRecord record;
    record.type = static_cast<RecordType>(in.fixed<std::uint8_t>());
    record.log_id = LogId(in.fixed<std::uint64_t>());
    switch (record.type) {
      case RecordType::kAppend:
      case RecordType::kCarry: {
        const auto header = decode_entry_header(in);
        const auto length = in.fixed<std::uint32_t>();
        const std::size_t at = body.size() - in.left();
        in.raw(length);
        if (!in.ok() || !header) return false;
        record.entry = {*header, body.sub(at, length)};
        record.payload_at = at;
        break;
      }
      case RecordType::kState:
      case RecordType::kReset: {
        const auto state = decode_state(in);
        if (!state) return false;
        record.state = *state;
        break;
      }
      case RecordType::kTouched:
      case RecordType::kCommit:
        record.number = in.fixed<std::uint64_t>();
        break;
      case RecordType::kRemove:
      case RecordType::kSeal:
        break;
      default:
        return false;
    }
    if (!in.ok()) return false;
    visit(std::move(record));
  }
  return in.at_end();
}

void touch(std::vector<TouchedLog>& list, const TouchedLog& log) {
  if (list.empty() || list.back().log_id != log.log_id) return list.push_back(log);
  list.back().end = std::max(list.back().end, log.end);
}

void touch(std::vector<TouchedLog>& list, const WalRecord& record) {
  if (record.type < RecordType::kSeal) touch(list, {record.log_id, record.entry.header.next_offset()});
}

std::vector<TouchedLog> merged(std::vector<TouchedLog> list) {
  std::ranges::sort(list, [](const TouchedLog& a, const TouchedLog& b) {
    return a.log_id != b.log_id ? a.log_id < b.log_id : a.end > b.end;
  });
  const auto repeated = std::ranges::unique(list, {}, &TouchedLog::log_id);
  list.erase(repeated.begin(), repeated.end());
  return list;
}

std::size_t BatchBuilder::append(RecordType type, LogId log_id, const Entry& entry) {
  const Slice& payload = entry.payload;
  CHECK(payload.size() <= kPayloadBytesMax, "an entry's payload is larger than the log takes");
  std::array<std::byte, 9 + kEntryHeaderBytes + 4> head;
  head[0] = static_cast<std::byte>(type);
  std::memcpy(head.data() + 1, &log_id.value, 8);
  encode_entry_header(entry.header, head.data() + 9);
  const auto length = static_cast<std::uint32_t>(payload.size());
  std::memcpy(head.data() + 9 + kEntryHeaderBytes, &length, 4);
  body_.copy(head);
  // The reader judges a header, so the builder takes any. The sum may wrap.
  const auto end = static_cast<std::uint64_t>(entry.header.base_offset.value) + entry.header.offset_count;
  touch(touched_, {log_id, Offset(static_cast<std::int64_t>(end))});
  ++records_;
  const std::size_t at = body_.bytes();
  body_.add(payload, entry.payload_crc);
  return at;
}

void BatchBuilder::state(RecordType type, LogId log_id, const LogState& state) {
  touch(touched_, {log_id, Offset(0)});
  ByteWriter out;
  out.fixed(static_cast<std::uint8_t>(type));
  out.fixed(log_id.value);
  out.fixed(state.hard.term.value);
  out.fixed(state.hard.voted_for.value);
  out.fixed(state.hard.doubt.token);
  out.fixed(static_cast<std::uint8_t>((state.hard.doubt.open ? kStateIsInDoubt : 0) |
                                      (state.held.empty() ? 0 : kStateHasHeld)));
  encode_log_start(state.start, out);
  encode_log_start(state.end.last, out);
  out.fixed(state.end.first.value);
  out.fixed(state.end.bytes);
  if (!state.held.empty()) write_held_list(out, state.held);
  body_.copy(out.bytes());
  ++records_;
}

void BatchBuilder::note(RecordType type, LogId log_id, std::uint64_t number) {
  std::array<std::byte, 1 + 8 + 8> record{static_cast<std::byte>(type)};
  std::memcpy(record.data() + 1, &log_id.value, 8);
  std::memcpy(record.data() + 9, &number, 8);
  body_.copy(record);
  ++records_;
}

void BatchBuilder::note_commit(LogId log_id, Index committed) {
  note(RecordType::kCommit, log_id, committed.value);
}

void BatchBuilder::list(const std::vector<TouchedLog>& before) {
  for (const TouchedLog& log : before)
    note(RecordType::kTouched, log.log_id, static_cast<std::uint64_t>(log.end.value));
}

std::vector<TouchedLog> BatchBuilder::take_touched() {
  return merged(std::exchange(touched_, {}));
}

void BatchBuilder::plain(RecordType type, LogId log_id) {
  if (type == RecordType::kRemove) touch(touched_, {log_id, Offset(0)});
  ByteWriter out;
  out.fixed(static_cast<std::uint8_t>(type));
  out.fixed(log_id.value);
  body_.copy(out.bytes());
  ++records_;
}

std::vector<Slice> BatchBuilder::finish(WalBatchHeader& header, const Uuid& store) {
  header.body_crc = body_.crc();
  header.body_bytes = static_cast<std::uint32_t>(body_.bytes());
  header.records = records_;
  ByteWriter out;
  out.fixed(kBatchMagic);
  out.fixed(header.body_crc);
  out.fixed(header.body_bytes);
  out.fixed(header.records);
  out.fixed(header.sequence);
  out.fixed(header.synced_below);
  out.fixed(header.first_file);
  out.fixed(header.previous_crc);
  out.fixed(std::uint32_t{0});
  header.header_crc = header_crc_of(out.bytes(), store);
  std::memcpy(out.data() + kWalBatchHeaderBytes - 4, &header.header_crc, 4);
  std::vector<Slice> pieces = body_.take();
  pieces.insert(pieces.begin(), out.take());

  static constexpr std::byte kZeros[kWalAlignment] = {};
  const std::size_t padding = batch_bytes(header) - kWalBatchHeaderBytes - header.body_bytes;
  if (padding != 0) pieces.push_back(Slice::copy_of(Bytes(kZeros, padding)));
  records_ = 0;
  return pieces;
}

}  // namespace kontiki::storage
