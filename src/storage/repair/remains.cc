#include "storage/repair/remains.h"

#include "model/offset_text.h"
#include "storage/codec.h"
#include "storage/repair/lenient_read.h"
#include "storage/wal/wal_image.h"
#include "storage/wal/wal_scan.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <limits>
#include <utility>
#include <vector>

namespace kontiki::storage {

void Remains::add(const Remains& other, const Doubt& doubt) {
  entries.insert(other.entries.begin(), other.entries.end());
  committed = std::max(committed, other.committed);
  if (other.state.hard.doubt == doubt) end = other.end;
}

void write_remains(NewFile file, const RemainsOfLogs& logs) {
  WalImage image(std::move(file), {.store = {}, .number = 1, .first_sequence = 1, .first_file = 1});
  for (const auto& [id, remains] : logs) {
    image.batch().state(RecordType::kState, id, remains.state);
    for (const auto& [index, entry] : remains.entries) image.batch().append(RecordType::kCarry, id, entry);
    image.batch().note_commit(id, remains.committed);
    image.batch().list({{id, remains.end}});
  }
  image.finish();
}

Result<RemainsOfLogs, Error> read_remains(env::Disk& disk, const std::string& path) {
  RemainsOfLogs logs;
  const auto file = disk.open(path, env::OpenMode::kRead);
  if (!file && file.error() == env::DiskError::kNotFound) return logs;
  if (!file) return unexpected(io_error("open", path, file.error()));
  const auto content =
      read_leniently(**file, {.path = path, .bytes = std::numeric_limits<std::size_t>::max()});
  if (!content) return unexpected(content.error());
  const auto header = decode_file_header(content->bytes.bytes());
  if (!header) return logs;
  const auto take = [&](WalRecord&& record) {
    if (record.type == RecordType::kSeal) return;
    Remains& remains = logs[record.log_id];
    if (record.type == RecordType::kState) remains.state = record.state;
    if (record.type == RecordType::kCommit) remains.committed = Index(record.number);
    if (record.type == RecordType::kTouched) remains.end = touched_of(record).end;
    if (record.type == RecordType::kCarry) remains.entries.emplace(record.entry.header.index, record.entry);
  };
  follow_chain(content->bytes, *header, [&](const WalBatchHeader& batch, const Slice& body, std::uint64_t) {
    decode_records(body, batch.records, take);
  });
  return logs;
}

Result<RemainsOfLogs, Error> read_salvaged(env::Disk& disk, const std::string& dir,
                                           const std::map<LogId, Doubt>& doubts) {
  RemainsOfLogs logs;
  const auto names = disk.list(salvaged_in(dir));
  if (!names && names.error() == env::DiskError::kNotFound) return logs;
  if (!names) return unexpected(io_error("list", salvaged_in(dir), names.error()));
  for (const std::string& name : *names) {
    if (!Uuid::parse(name)) continue;  // an earlier release has set a whole store aside here
    const auto found = read_remains(disk, fmt::format("{}/{}/{}", salvaged_in(dir), name, kRemainsName));
    if (!found) return unexpected(found.error());
    for (const auto& [id, remains] : *found)
      if (const auto doubt = doubts.find(id); doubt != doubts.end()) logs[id].add(remains, doubt->second);
  }
  return logs;
}

std::string describe_loss(const LogStart& last, const Remains& remains) {
  constexpr std::size_t kNamedRangesMax = 5;
  std::vector<std::string> ranges;
  Offset next = last.next_offset;
  const auto reach = [&](Offset offset) {
    if (offset > next && ranges.size() <= kNamedRangesMax)
      ranges.push_back(ranges.size() == kNamedRangesMax ? "more" : offset_numbers(next, offset));
    next = std::max(next, offset);
  };
  for (auto at = remains.entries.upper_bound(last.index); at != remains.entries.end(); ++at) {
    reach(at->second.header.base_offset);
    next = at->second.header.next_offset();
  }
  reach(remains.end);
  const bool is_one = ranges.size() == 1 && !ranges.front().contains(' ');
  const std::string lost = is_one ? fmt::format("offset {} is lost", ranges.front())
                                  : fmt::format("offsets {} are lost", fmt::join(ranges, ", "));
  if (remains.end != kNoOffset) return ranges.empty() ? "no message is lost, but a command may be" : lost;
  const std::string unknown = fmt::format("offsets from {} on may be lost", next.value);
  return ranges.empty() ? unknown : lost + ", and " + unknown;
}

}  // namespace kontiki::storage
