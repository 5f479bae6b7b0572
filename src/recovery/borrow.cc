#include "recovery/borrow.h"

#include "recovery/partition_copy.h"
#include "recovery/planner.h"

#include <algorithm>
#include <tuple>
#include <utility>

namespace kontiki::recovery {
namespace {

Outcome<std::vector<Entry>> borrow_for(const LogSource& keeper, const std::vector<Lost>& holes,
                                       Index compacted, const std::vector<Folder>& folders,
                                       std::size_t& room) {
  if (holes.empty()) return std::vector<Entry>();
  auto borrower = Borrower::open(keeper, holes, compacted, room);
  if (!borrower) return unexpected(borrower.error());
  const std::map<Index, Entry> no_remains;
  for (const Folder& folder : folders) {
    const Shard& shard = folder.shards[keeper.log_id.value % folder.shards.size()];
    if (shard.dir == keeper.store_dir) continue;
    const auto lender = folder.source(keeper.log_id);
    if (!lender) return unexpected(lender.error());
    const auto remains = shard.found.remains.find(keeper.log_id);
    const auto taken = borrower->take_from(
        *lender, remains == shard.found.remains.end() ? no_remains : remains->second.entries);
    if (!taken) return unexpected(taken.error());
  }
  return borrower->entries();
}

// Adds the remains of all folders that continue a log behind `last`, up to the term `newest`. They do not count as
// committed, so a partition gives their messages new offsets.
void borrow_end(LogId log_id, LogStart last, Term newest, const std::vector<Folder>& folders,
                std::size_t& room, std::vector<Entry>& into) {
  std::map<Index, const Entry*> found;
  for (const Folder& folder : folders) {
    const storage::RemainsOfLogs& all = folder.shards[log_id.value % folder.shards.size()].found.remains;
    if (!all.contains(log_id)) continue;
    for (const auto& [index, entry] : all.at(log_id).entries) {
      // The plan has chosen its members without these entries.
      if (entry.header.term > newest || entry.header.kind == EntryKind::kConfiguration) continue;
      const Entry*& best = found[index];
      if (best == nullptr || best->header.term < entry.header.term) best = &entry;
    }
  }
  for (const auto& [index, entry] : found) {
    const std::size_t bytes = sizeof(Entry) + entry->payload.size();
    if (!fits_behind(last, entry->header)) continue;
    if (bytes > room || index > last.index + kStandInsInMemoryMax) return;
    room -= bytes;
    into.push_back({entry->header, Slice::copy_of(entry->payload.bytes())});
    last = storage::FoundLog::end_of(entry->header);
  }
}

// A copy of the metadata ends at its first hole. So any of them may reach furthest once it is filled.
Outcome<void> fill_metadata(const std::vector<Folder>& folders, Case& the_case) {
  for (const Folder& folder : folders) {
    const Report& own = *std::ranges::find(the_case.reports, folder.identity.node_id, &Report::broker);
    const auto copy = own.copies.find(kMetadataLog);
    if (copy == own.copies.end()) continue;
    auto source = folder.source(kMetadataLog);
    if (!source) return unexpected(source.error());
    if (source->lacks_state()) continue;
    std::size_t room = kBorrowedBytesMax;
    auto entries = borrow_for(*source, copy->second.lost, Index(0), folders, room);
    if (!entries) return unexpected(entries.error());
    if (const LogStart last = source->last(); !source->snapshot || source->snapshot->applied <= last.index)
      borrow_end(kMetadataLog, last, last.term, folders, room, *entries);
    if (entries->empty()) continue;
    source->borrowed = std::move(*entries);
    source->is_alone = false;
    const auto scan = scan_log(*source, nullptr);
    const auto replayed = scan ? replay_metadata(*source, {}) : unexpected(scan.error());
    if (!replayed) return unexpected(replayed.error());
    if (replayed->cluster.nodes().empty()) continue;
    Copy filled = copy->second;
    filled.lacks_state = false;
    filled.lost = lost_in(*scan);
    filled.last = replayed->last;
    filled.state = replayed->cluster.snapshot();
    Copy& best = the_case.filled[kMetadataLog].copy;
    if (std::tuple(filled.last.term, filled.last.index, filled.lost.empty()) >=
            std::tuple(best.last.term, best.last.index, best.lost.empty()) ||
        best.state.empty())
      best = std::move(filled);
  }
  return {};
}

// A partition's snapshot may have replaced the end of its log, and that end then proves nothing.
Outcome<LogSource> source_that_goes_on(const Folder& folder, LogId log_id, LogKind kind) {
  auto source = folder.source(log_id);
  if (!source || kind != LogKind::kPartition) return source;
  auto examined = PartitionCopy::examine(std::move(*source));
  if (!examined) return unexpected(examined.error());
  return std::move(examined->source);
}

}  // namespace

Outcome<Borrower::TermEnds> Borrower::term_ends_of(const LogSource& source) {
  TermEnds ends;
  const auto note = [&](Term term, Index index) { ends[term] = std::max(ends[term], index); };
  note(source.state.end.last.term, source.state.end.last.index);
  LogStart last = source.state.start;
  const auto walked = source.walk(Index(0), [&](const Entry& entry, bool) {
    const EntryHeader& header = entry.header;
    // No term begins in a hole that is one batch, or that ends with the start of the very next term.
    const bool lacks_one_batch = header.index == last.index + 2 && header.base_offset > last.next_offset;
    if (lacks_one_batch || (header.kind == EntryKind::kTermStart && header.term == last.term + 1))
      note(last.term, header.index - 1);
    note(header.term, header.index);
    last = storage::FoundLog::end_of(header);
  });
  if (!walked) return unexpected(walked.error());
  return ends;
}

// A repaired segment looks like a compacted one, and a damaged header tells nothing, so the topic decides for those.
// A segment with a time of compaction counts in any topic: its policy may have changed, or be the brokers' default.
Index compacted_end_of(const LogSource& source, const metadata::Topic& topic) {
  const auto policy = topic.configs.find("cleanup.policy");
  const bool is_compacted = policy != topic.configs.end() && policy->second.contains("compact");
  const auto may_lack_deletions = [&](const storage::SegmentFile& file) {
    if (is_compacted) return file.is_compacted() || !file.header;
    return file.is_compacted() && file.header->compacted_ms > 0;
  };
  const std::vector<storage::SegmentFile>& files = source.segments;
  Index end;
  for (std::size_t i = 0; i < files.size(); ++i)
    if (may_lack_deletions(files[i]))
      end = i + 1 < files.size() ? files[i + 1].first - 1 : source.state.end.last.index;
  return end;
}

Outcome<Borrower> Borrower::open(const LogSource& keeper, const std::vector<Lost>& holes, Index compacted,
                                 std::size_t& room) {
  auto ends = term_ends_of(keeper);
  if (!ends) return unexpected(ends.error());
  Borrower made(keeper, holes, room);
  made.ends_ = std::move(*ends);
  made.compacted_ = compacted;
  for (const Entry& entry : keeper.doubles) made.take(entry);
  return made;
}

// Two logs with entries of one term are the same up to the earlier of these entries, since one leader had both. They are
// also the same as far as both are committed.
Outcome<void> Borrower::take_from(const LogSource& lender, const std::map<Index, Entry>& remains) {
  const auto its_ends = term_ends_of(lender);
  if (!its_ends) return unexpected(its_ends.error());
  const Index committed =
      std::max(keeper_.surely_committed(), keeper_.snapshot ? keeper_.snapshot->applied : Index(0));
  Index matched = std::min(committed, lender.surely_committed());
  for (const auto& [term, index] : *its_ends)
    if (const auto own = ends_.find(term); own != ends_.end())
      matched = std::max(matched, std::min(index, own->second));
  for (const auto& [index, entry] : remains)
    if (const auto own = ends_.find(entry.header.term); own != ends_.end() && index <= own->second)
      take(entry);
  for (const Entry& entry : lender.doubles)
    if (entry.header.index <= matched) take(entry);
  return lender.walk(Index(0), [&](const Entry& entry, bool) {
    if (entry.header.index <= matched) take(entry);
  });
}

void Borrower::take(const Entry& entry) {
  const EntryHeader& header = entry.header;
  const auto hole = std::ranges::lower_bound(holes_, header.index, {}, &Lost::last);
  if (hole == holes_.end() || header.index < hole->first || header.index <= keeper_.state.start.index) return;
  if (header.base_offset < hole->from || header.next_offset() > hole->to) return;
  // The batch may have a value whose tombstone the keeper has dropped.
  if (header.kind == EntryKind::kData && header.index <= compacted_) return;
  const std::size_t bytes = sizeof(Entry) + entry.payload.size();
  if (bytes > room_ || taken_.contains(header.index)) return;
  room_ -= bytes;
  taken_.emplace(header.index, Entry{header, Slice::copy_of(entry.payload.bytes())});
}

std::vector<Entry> Borrower::entries() const {
  std::vector<Entry> all;
  all.reserve(taken_.size());
  for (const auto& [index, entry] : taken_) all.push_back(entry);
  return all;
}

Outcome<Plan> plan_with_borrowing(std::vector<Folder> folders, Case& the_case) {
  if (auto filled = fill_metadata(folders, the_case); !filled) return unexpected(filled.error());
  auto plan = make_plan(the_case);
  if (!plan) return plan;
  std::size_t room = kBorrowedBytesMax;
  for (const auto& [log_id, forced] : plan->forced) {
    const bool may_grow =
        forced.is_end_lost && std::ranges::any_of(folders, [id = log_id](const Folder& one) {
          return one.shards[id.value % one.shards.size()].found.remains.contains(id);
        });
    if (!forced.copy || (forced.copy->lost.empty() && !may_grow)) continue;
    Folder& keeper =
        *std::ranges::find(folders, forced.keeper, [](const Folder& one) { return one.identity.node_id; });
    const auto source = source_that_goes_on(keeper, log_id, forced.kind);
    if (!source) return unexpected(source.error());
    const Index compacted = compacted_end_of(*source, *plan->metadata.partition(log_id)->topic);
    auto entries = borrow_for(*source, forced.copy->lost, compacted, folders, room);
    if (!entries) return unexpected(entries.error());
    if (may_grow && !source->is_alone)
      borrow_end(log_id, forced.copy->last, forced.term - 1, folders, room, *entries);
    if (entries->empty()) continue;
    keeper.borrowed[log_id] = *entries;
    auto copy = keeper.report(log_id);
    if (!copy) return unexpected(copy.error());
    the_case.filled[log_id] = {forced.keeper, std::move(*copy), std::move(*entries)};
  }
  return make_plan(the_case);
}

}  // namespace kontiki::recovery
