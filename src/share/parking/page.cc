#include "share/parking/page.h"

#include "base/fnv.h"

#include <algorithm>
#include <tuple>

namespace kontiki::share {
namespace {

constexpr KeyHash kKeyHashMask = (KeyHash{1} << kKeyHashBits) - 1;
constexpr std::size_t kReasonsOfPriority = 16;

// A row has only the fields that differ from those of the row before it.
constexpr unsigned kRowHasDeliveries = 1;
constexpr unsigned kRowHasTimes = 2;
constexpr unsigned kRowHasKey = 4;
constexpr unsigned kRowHasExpiry = 8;
constexpr unsigned kRowHasId = 16;
constexpr unsigned kRowHasRank = 32;  // one that is not its offset

// The finalizer of splitmix64. FNV alone hardly spreads the last bytes.
std::uint64_t spread_bits(std::uint64_t bits) {
  bits = (bits ^ (bits >> 30)) * 0xBF58476D1CE4E5B9;
  bits = (bits ^ (bits >> 27)) * 0x94D049BB133111EB;
  return bits ^ (bits >> 31);
}

// A zigzag varint of the difference, which may wrap around.
void write_step(ByteWriter& out, std::int64_t from, std::int64_t to) {
  const std::uint64_t step = static_cast<std::uint64_t>(to) - static_cast<std::uint64_t>(from);
  std::uint64_t bits = (step << 1) ^ (0 - (step >> 63));
  for (; bits >= 0x80; bits >>= 7) out.fixed(static_cast<std::uint8_t>(bits | 0x80));
  out.fixed(static_cast<std::uint8_t>(bits));
}

std::int64_t read_step(ByteReader& in, std::int64_t from) {
  std::uint64_t bits = 0;
  for (int shift = 0; shift < 64; shift += 7) {
    const std::uint64_t byte = in.fixed<std::uint8_t>();
    bits |= (byte & 0x7F) << shift;
    if (byte < 0x80) break;
  }
  return static_cast<std::int64_t>(static_cast<std::uint64_t>(from) + ((bits >> 1) ^ (0 - (bits & 1))));
}

std::int64_t nearest_time(std::int64_t ms) {
  return std::clamp<std::int64_t>(ms, 0, kTimeMaxMs);
}

std::int64_t nearest_expiry(std::int64_t ms) {
  return ms == kNoDeadline ? ms : nearest_time(ms);
}

void write_key(ByteWriter& out, KeyHash key) {
  out.fixed(static_cast<std::uint32_t>(key));
  out.fixed(static_cast<std::uint16_t>(key >> 32));
}

KeyHash read_key(ByteReader& in) {
  const KeyHash low = in.fixed<std::uint32_t>();
  return low | KeyHash{in.fixed<std::uint16_t>()} << 32;
}

void write_row(ByteWriter& out, const Row& before, const Row& row) {
  const unsigned fields = (row.deliveries != before.deliveries ? kRowHasDeliveries : 0) |
                          (row.due_ms != before.due_ms || row.left_ms != before.left_ms ? kRowHasTimes : 0) |
                          (row.key != before.key ? kRowHasKey : 0) |
                          (row.expires_ms != before.expires_ms ? kRowHasExpiry : 0) |
                          (row.id != before.id ? kRowHasId : 0) | (row.rank.is_given() ? kRowHasRank : 0);
  out.fixed(static_cast<std::uint8_t>(fields));
  write_step(out, before.offset.value, row.offset.value);
  if ((fields & kRowHasDeliveries) != 0) out.fixed(row.deliveries);
  if ((fields & kRowHasTimes) != 0) {
    write_step(out, before.due_ms, row.due_ms);
    write_step(out, before.left_ms, row.left_ms);
  }
  if ((fields & kRowHasKey) != 0) write_key(out, row.key);
  if ((fields & kRowHasExpiry) != 0) write_step(out, before.expires_ms, row.expires_ms);
  if ((fields & kRowHasId) != 0) out.fixed(row.id);
  if ((fields & kRowHasRank) != 0) write(out, row.rank);
}

// `row` comes as the one before.
bool read_row(ByteReader& in, Row& row) {
  const unsigned fields = in.fixed<std::uint8_t>();
  row.offset = Offset(read_step(in, row.offset.value));
  if ((fields & kRowHasDeliveries) != 0) row.deliveries = in.fixed<std::int16_t>();
  if ((fields & kRowHasTimes) != 0) {
    row.due_ms = nearest_time(read_step(in, row.due_ms));
    row.left_ms = nearest_time(read_step(in, row.left_ms));
  }
  if ((fields & kRowHasKey) != 0) row.key = read_key(in);
  if ((fields & kRowHasExpiry) != 0) row.expires_ms = nearest_expiry(read_step(in, row.expires_ms));
  if ((fields & kRowHasId) != 0) row.id = in.fixed<std::uint32_t>();
  row.rank = {row.offset};
  if ((fields & kRowHasRank) != 0 && !read(in, row.rank)) return false;
  return fields < 2 * kRowHasRank && row.offset >= Offset(0) && row.offset <= kOffsetMax &&
         row.deliveries >= 0;
}

}  // namespace

KeyHash hash_of_key(std::string_view key, std::uint64_t seed) {
  return std::max<KeyHash>(spread_bits(fnv1a(as_bytes(key), spread_bits(seed + 1))) & kKeyHashMask,
                           kKeyless + 1);
}

std::uint32_t hash_of_id(std::string_view id) {
  return std::max<std::uint32_t>(static_cast<std::uint32_t>(hash_of_key(id, 0)), 1);
}

PageSummary summary_of(std::span<const Row> rows) {
  if (rows.empty()) return {};
  PageSummary all{.rows = static_cast<std::uint16_t>(rows.size()),
                  .lowest = kOffsetMax,
                  .first_due_ms = kNoDeadline,
                  .least_left_ms = kNoDeadline};
  const Row* of_key = rows.data();  // the first row with the key of `row`
  for (const Row& row : rows) {
    all.lowest = std::min(all.lowest, row.offset);
    all.highest = std::max(all.highest, row.offset);
    if (std::tie(row.due_ms, row.offset) < std::tie(all.first_due_ms, all.first_due)) {
      all.first_due_ms = row.due_ms;
      all.first_due = row.offset;
    }
    all.last_due_ms = std::max(all.last_due_ms, row.due_ms);
    all.least_left_ms = std::min(all.least_left_ms, row.left_ms);
    all.most_left_ms = std::max(all.most_left_ms, row.left_ms);
    all.first_expiry_ms = std::min(all.first_expiry_ms, row.expires_ms);
    if (row.key != of_key->key) {
      all.has_other_keys |= of_key->key != 0;
      of_key = &row;
    }
    if (row.key == 0 || &row - of_key < all.main_rows) continue;
    all.main_key = row.key;
    all.main_rows = static_cast<std::uint16_t>(&row - of_key + 1);
    all.main_offset = of_key->offset;
    all.main_rank = of_key->rank;
  }
  return all;
}

std::vector<OffsetSet::Run> offsets_of(std::span<const Row> rows) {
  std::vector<Offset> offsets;
  offsets.reserve(rows.size());
  for (const Row& row : rows) offsets.push_back(row.offset);
  std::ranges::sort(offsets);
  std::vector<OffsetSet::Run> runs;
  for (const Offset offset : offsets) {
    if (runs.empty() || runs.back().last + 1 < offset) runs.push_back({offset, offset});
    runs.back().last = offset;
  }
  return runs;
}

// ---- saved ----------------------------------------------------------------------------------------------

bool read(ByteReader& in, Offset& offset) {
  offset = Offset(in.fixed<std::int64_t>());
  return in.ok() && offset >= Offset(0) && offset <= kOffsetMax;
}

std::int64_t read_time(ByteReader& in) {
  return nearest_time(in.fixed<std::int64_t>());
}

void write(ByteWriter& out, const Rank& rank) {
  out.fixed(rank.place.value);
  out.fixed(rank.turn);
}

bool read(ByteReader& in, Rank& rank) {
  if (!read(in, rank.place)) return false;
  rank.turn = in.fixed<std::uint32_t>();
  return in.ok();
}

void write(ByteWriter& out, const PageSummary& summary) {
  out.fixed(summary.rows);
  if (summary.rows == 0) return;
  for (const Offset offset : {summary.lowest, summary.highest, summary.first_due}) out.fixed(offset.value);
  for (const std::int64_t ms : {summary.first_due_ms, summary.last_due_ms, summary.least_left_ms,
                                summary.most_left_ms, summary.first_expiry_ms})
    out.fixed(ms);
  write_key(out, summary.main_key);
  if (summary.main_key == 0) return;
  out.fixed(summary.main_rows);
  out.fixed(summary.main_offset.value);
  write(out, summary.main_rank);
  out.fixed(static_cast<std::uint8_t>(summary.has_other_keys));
}

bool read(ByteReader& in, PageSummary& summary) {
  summary = {.rows = in.fixed<std::uint16_t>()};
  if (summary.rows == 0) return in.ok();
  if (!read(in, summary.lowest) || !read(in, summary.highest) || !read(in, summary.first_due)) return false;
  for (std::int64_t* ms :
       {&summary.first_due_ms, &summary.last_due_ms, &summary.least_left_ms, &summary.most_left_ms})
    *ms = read_time(in);
  summary.first_expiry_ms = nearest_expiry(in.fixed<std::int64_t>());
  summary.main_key = read_key(in);
  if (summary.main_key == 0) return in.ok();
  summary.main_rows = in.fixed<std::uint16_t>();
  if (!read(in, summary.main_offset) || !read(in, summary.main_rank)) return false;
  const auto has_others = in.fixed<std::uint8_t>();
  summary.has_other_keys = has_others == 1;
  return in.ok() && has_others <= 1;
}

void write_reason(ByteWriter& out, Wait wait, Priority priority) {
  const std::size_t code = priority == Priority::kNormal ? 0 : priority_number(priority) + 1;
  out.fixed(static_cast<std::uint8_t>(code * kReasonsOfPriority + static_cast<std::size_t>(wait)));
}

bool read_reason(ByteReader& in, Wait& wait, Priority& priority) {
  const std::size_t byte = in.fixed<std::uint8_t>();
  const std::size_t code = byte / kReasonsOfPriority;
  if (byte % kReasonsOfPriority >= kWaits || code > kPriorities.size()) return false;
  wait = static_cast<Wait>(byte % kReasonsOfPriority);
  priority = code == 0 ? Priority::kNormal : kPriorities.at(code - 1);
  return code == 0 || priority != Priority::kNormal;
}

void write(ByteWriter& out, const NewPage& page) {
  write_reason(out, page.wait, page.priority);
  out.fixed(static_cast<std::uint32_t>(page.rows.size()));
  const Row none{Offset(0)};
  const Row* before = &none;
  for (const Row& row : page.rows) {
    write_row(out, *before, row);
    before = &row;
  }
}

bool read(ByteReader& in, NewPage& page) {
  if (!read_reason(in, page.wait, page.priority)) return false;
  const std::size_t count = in.count(2);
  if (count == 0 || count > kPageRowsMax) return false;
  page.rows.reserve(count);
  for (Row row{Offset(0)}; page.rows.size() < count; page.rows.push_back(row))
    if (!read_row(in, row)) return false;
  return in.ok();
}

void write(ByteWriter& out, const PageEdit& edit) {
  out.fixed(edit.page.value);
  out.fixed(static_cast<std::uint32_t>(edit.rows.size()));
  std::int64_t before = 0;
  for (const std::int64_t row : edit.rows) {
    write_step(out, before, row);
    before = row;
  }
  write(out, edit.summary);
}

bool read(ByteReader& in, PageEdit& edit) {
  edit.page = Index(in.fixed<std::uint64_t>());
  std::int64_t row = 0;
  for (std::size_t left = in.count(1); left > 0; --left) {
    row = read_step(in, row);
    if (static_cast<std::uint64_t>(row) >= kPageRowsMax) return false;
    edit.rows.push_back(static_cast<std::uint16_t>(row));
  }
  return read(in, edit.summary);
}

}  // namespace kontiki::share
