// SegmentRepair: the write-ahead log keeps an entry for a while after a segment has got it. That may be its last sound copy.
#include "storage/repair/segment_repair.h"
#include "storage/store_parts.h"
#include "storage/wal/wal_names.h"
#include "storage/wal/wal_scan.h"

#include <algorithm>

namespace kontiki::storage {

void SegmentRepair::supply_from_wal(LogId log_id, std::vector<LostEntries> lost, Origin origin,
                                    env::Task done) {
  wal_searches_.push_back({log_id, std::move(lost), origin, std::move(done), 0, store_.wal.staging_file()});
  if (wal_searches_.size() == 1) search_next_file();
}

void SegmentRepair::search_next_file() {
  for (; !wal_searches_.empty(); wal_searches_.pop_front()) {
    WalSearch& search = wal_searches_.front();
    for (const auto& [number, file] : store_.wal.files()) {
      const auto highest = file.logs.find(search.log_id);
      if (number <= search.file || number > search.last_file) continue;
      if (highest == file.logs.end() || highest->second < search.lost.front().first) continue;
      search.file = number;
      const auto window =
          std::make_shared<FileWindow>(store_.disk, store_.executor, FileWindow::Source::kPageCache);
      const auto read = [window, path = wal_path(store_.dir + "/wal", number),
                         size = std::max<std::size_t>(file.bytes, kWalFileHeaderBytes)] {
        return window->read(path, 0, size, kWalFileHeaderBytes);
      };
      const auto missed = read();
      CHECK(!missed && missed.error().code == ErrorCode::kNotCached, "a new window is empty");
      return window->load(*missed.error().piece, [this, read, alive = std::weak_ptr(alive_)] {
        if (alive.expired()) return;
        // The file may be gone by now. The Scrubber reports one that cannot be read.
        if (const auto bytes = read()) search_in(*bytes, wal_searches_.front());
        search_next_file();
      });
    }
    store_.executor.post([alive = std::weak_ptr(alive_), done = std::move(search.done)]() mutable {
      if (!alive.expired()) done();
    });
  }
}

// A leader may have replaced an entry of the file. supply() compares the terms, but it knows none of a held segment.
void SegmentRepair::search_in(const Slice& file, const WalSearch& search) {
  const auto header = decode_file_header(file.bytes());
  const auto log = store_.logs.find(search.log_id);
  if (!header || log == store_.logs.end()) return;
  const auto take = [&](WalRecord&& record) {
    const Index index = record.entry.header.index;
    if (record.log_id != search.log_id || record.type > RecordType::kCarry ||
        index <= log->second->start.index)
      return;
    const auto lost = std::ranges::lower_bound(search.lost, index, {}, &LostEntries::last);
    if (lost == search.lost.end() || index < lost->first) return;
    if (const auto next = wanted(search.log_id, std::max(lost->first, index - 1));
        !next || next->entries.first != index)
      return;
    const Entry copy{record.entry.header, Slice::copy_of(record.entry.payload.bytes())};
    supply(search.log_id, {index - 1, index, {copy}}, search.origin);
  };
  follow_chain(file, *header, [&](const WalBatchHeader& batch, const Slice& body, std::uint64_t) {
    decode_records(body, batch.records, take);
  });
}

}  // namespace kontiki::storage
