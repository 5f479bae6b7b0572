#include "storage/repair/salvage.h"

#include "base/crc32c.h"
#include "base/log.h"
#include "storage/codec.h"
#include "storage/recovery.h"
#include "storage/segments/segments_found.h"
#include "storage/wal/flush_mark.h"
#include "storage/wal/wal_image.h"
#include "storage/wal/wal_names.h"

#include <fmt/format.h>

#include <algorithm>
#include <charconv>
#include <iterator>
#include <utility>

namespace kontiki::storage {
namespace {

// The holes that may have touched a log divide its records into eras. Entries of one era were in the log together.
// The replay keeps the era of an entry in place of its file.
struct LogEras {
  std::uint64_t listed_holes = 0;
  std::uint64_t end_era = 0;              // in which the end of its segments last moved
  std::optional<Index> committed_before;  // the first hole
  Offset lost_end{0};                     // the listed holes had no record from here on
  bool was_in_doubt = false;              // in any state
};

class StoreSurveyor {
 public:
  StoreSurveyor(env::Disk& disk, const std::string& dir) : disk_(disk), dir_(dir) {}
  Result<FoundStore, Error> run(std::uint64_t seed);

 private:
  void take_hole(const std::optional<std::vector<TouchedLog>>& touched);
  void take_record(WalRecord&& record, bool has_notes);
  Result<void, Error> add_logs_of_folders();
  std::vector<Entry> tail_after(const LogStart& end, std::uint64_t end_era, const ReplayedLog& from) const;
  std::vector<Entry> doubles_of(LogId id, const ReplayedLog& from, const LogStart& end);
  bool was_set_aside(LogId id) const;
  Result<FoundLog, Error> rescue(LogId id, const ReplayedLog& from, Prng& prng);
  std::uint64_t era_of(LogId id) { return unlisted_holes_ + eras_[id].listed_holes; }

  env::Disk& disk_;
  const std::string& dir_;
  Replay replayed_;
  std::map<LogId, LogEras> eras_;
  std::uint64_t unlisted_holes_ = 0;
  FoundStore out_;
};

void StoreSurveyor::take_hole(const std::optional<std::vector<TouchedLog>>& touched) {
  const auto end_era = [this](LogId id) {
    std::optional<Index>& before = eras_[id].committed_before;
    before = before.value_or(replayed_[id].committed);
  };
  if (!touched) {
    ++unlisted_holes_;
    for (const auto& [id, from] : replayed_) end_era(id);
    return;
  }
  for (const TouchedLog& one : *touched) {
    end_era(one.log_id);
    LogEras& eras = eras_[one.log_id];
    ++eras.listed_holes;
    eras.lost_end = std::max(eras.lost_end, one.end);
  }
}

void StoreSurveyor::take_record(WalRecord&& record, bool has_notes) {
  const LogId id = record.log_id;
  const RecordType type = record.type;
  const Index index = record.entry.header.index;
  if (type == RecordType::kState || type == RecordType::kReset) {
    LogEras& eras = eras_[id];
    if (record.state.end.last != replayed_[id].state.end.last) eras.end_era = era_of(id);
    eras.was_in_doubt = record.state.hard.doubt.open;
  }
  replay(replayed_, era_of(id), std::move(record));
  if (type == RecordType::kRemove) eras_.erase(id);
  if (!has_notes && (type == RecordType::kAppend || type == RecordType::kCarry))
    replayed_[id].committed = std::max(replayed_[id].committed, index);
}

// The only state of a log may have been in a hole.
Result<void, Error> StoreSurveyor::add_logs_of_folders() {
  const auto names = disk_.list(dir_ + "/groups");
  if (!names && names.error() == env::DiskError::kNotFound) return {};
  if (!names) return unexpected(io_error("list", dir_ + "/groups", names.error()));
  for (const std::string& name : *names) {
    LogId id;
    const auto [end, error] = std::from_chars(name.data(), name.data() + name.size(), id.value);
    if (error == std::errc() && end == name.data() + name.size()) replayed_.try_emplace(id);
  }
  return {};
}

// A hole may have replaced the entries before it. So an entry of another era follows only one of its own term: both are
// then from the log of one leader. The segments hold committed entries, which every later era has too.
std::vector<Entry> StoreSurveyor::tail_after(const LogStart& end, std::uint64_t end_era,
                                             const ReplayedLog& from) const {
  std::vector<Entry> tail;
  LogStart last = end;
  std::uint64_t era = end_era;
  const auto same = from.entries.find(end.index);
  if (same != from.entries.end() && same->second.entry.header.term == end.term)
    era = std::min(era, same->second.file);
  for (auto at = from.entries.upper_bound(end.index); at != from.entries.end(); ++at) {
    const auto& [entry, its_era] = at->second;
    const bool is_linked = (tail.empty() ? its_era >= era : its_era == era) || entry.header.term == last.term;
    if (entry.header.index != last.index + 1 || entry.header.term < last.term || !is_linked) break;
    tail.push_back(entry);
    last = FoundLog::end_of(entry.header);
    era = its_era;
  }
  return tail;
}

// A later hole may have replaced an entry, unless it was committed before, or its leader also wrote the segments' end.
std::vector<Entry> StoreSurveyor::doubles_of(LogId id, const ReplayedLog& from, const LogStart& end) {
  const std::uint64_t end_era = end == from.state.end.last ? eras_[id].end_era : era_of(id);
  std::vector<Entry> doubles;
  for (const auto& [index, one] : from.entries)
    if (index <= end.index && (one.file >= end_era || one.entry.header.term == end.term))
      doubles.push_back(one.entry);
  return doubles;
}

bool StoreSurveyor::was_set_aside(LogId id) const {
  const std::string aside = fmt::format("{}/damaged/{}", dir_, id.value);
  return disk_.list(aside) || disk_.list(aside + kRefilledSuffix);
}

Result<FoundLog, Error> StoreSurveyor::rescue(LogId id, const ReplayedLog& from, Prng& prng) {
  const LogEras& eras = eras_[id];
  FoundLog found{.state = from.state, .tail = {}, .committed = from.committed};
  if (found.state.end.last.index < found.state.start.index)
    found.state.end = {.last = found.state.start, .first = {}};
  const LogState known = found.state;
  const auto tail_of = [&](const SegmentsEnd& end) {
    return tail_after(end.last, end == from.state.end ? eras.end_era : era_of(id), from);
  };
  const auto reach_of = [&](const SegmentsEnd& end) { return end.last.index + tail_of(end).size(); };
  const std::string folder = fmt::format("{}/groups/{}", dir_, id.value);
  if (was_set_aside(id))
    if (auto done = forget_former_start(disk_, folder, id, found.state); !done)
      return unexpected(done.error());
  const auto unsynced = follow_segment_files(disk_, dir_ + "/wal", folder, id, reach_of,
                                             out_.wal.may_have_held_segments(), found.state);
  if (!unsynced) return unexpected(unsynced.error());
  // The hole may have begun the log anew. Then no retention has removed the files, and the start must miss them.
  const Index start = found.state.start.index;
  const bool is_proven = std::ranges::any_of(
      found.state.held, [&](const HeldFile& held) { return held.number != 0 && held.last == start; });
  if (found.state.end.last.index == start && !is_proven && was_set_aside(id)) found.state = known;
  out_.unsynced.insert(out_.unsynced.end(), unsynced->begin(), unsynced->end());
  found.tail = tail_of(found.state.end);
  const LogStart last = found.last();
  if (!found.tail.empty() && from.entries.at(last.index).file != era_of(id))
    found.committed = std::min(found.committed, eras.committed_before.value_or(Index(0)));

  HardState& hard = found.state.hard;
  if (hard.term < last.term) hard = {.term = last.term};
  hard.doubt = {.token = prng.next() >> 1 | std::uint64_t{1} << 62,
                .open = true};  // the highest bit is a founding's

  Remains& remains = out_.remains[id];
  remains.state = found.state;
  remains.committed = from.committed;
  Offset end = std::max(eras.lost_end, last.next_offset);
  for (auto at = from.entries.upper_bound(last.index); at != from.entries.end(); ++at) {
    // Among remains, the start of a term vouches for the entry directly before it. Across a hole it cannot.
    const bool misleads = at->second.entry.header.kind == EntryKind::kTermStart &&
                          remains.entries.contains(at->first - 1) &&
                          std::prev(at)->second.file != at->second.file;
    if (!misleads) remains.entries.emplace(at->first, at->second.entry);
    end = std::max(end, at->second.entry.header.next_offset());
  }
  if (unlisted_holes_ == 0 && !eras.was_in_doubt) remains.end = end;
  return found;
}

Result<FoundStore, Error> StoreSurveyor::run(std::uint64_t seed) {
  const auto identity = read_identity(disk_, dir_);
  if (!identity && !identity.error().is_damage()) return unexpected(identity.error());
  const WalVisitor visitor{
      .hole = [this](const std::optional<std::vector<TouchedLog>>& touched) { take_hole(touched); },
      .record = [this](WalRecord&& record, bool has_notes) { take_record(std::move(record), has_notes); }};
  auto wal = survey_wal(disk_, dir_ + "/wal", identity.value_or(std::nullopt), visitor);
  if (!wal) return unexpected(wal.error());
  out_.wal = std::move(*wal);
  if (!identity) out_.wal.damage.push_back(identity.error().message);
  if (identity && !*identity) {  // the newest files of the log may be gone with it
    out_.wal.damage.push_back(damaged(dir_ + "/store", 0, "the store's identity is missing").message);
    take_hole(std::nullopt);
  }
  if (unlisted_holes_ != 0)
    if (auto added = add_logs_of_folders(); !added) return unexpected(added.error());

  Prng prng(seed ^ std::hash<Uuid>()(out_.wal.store) ^ std::uint64_t{crc32c(as_bytes(dir_))} << 32);
  out_.next_id = Uuid::random(prng);
  for (const auto& [id, from] : replayed_) {
    FoundLog found{from.state, tail_after(from.state.end.last, 0, from), from.committed};
    const bool is_whole = from.known && from.state.end.last.index >= from.state.start.index &&
                          from.entries.upper_bound(found.last().index) == from.entries.end();
    if (era_of(id) != 0 || !is_whole) {
      if (era_of(id) == 0)
        out_.wal.damage.push_back(fmt::format("the records of log {} do not fit together", id.value));
      auto rescued = rescue(id, from, prng);
      if (!rescued) return unexpected(rescued.error());
      found = std::move(*rescued);
    }
    found.doubles = doubles_of(id, from, found.state.end.last);
    out_.logs.emplace(id, std::move(found));
  }
  return std::move(out_);
}

}  // namespace

Result<FoundStore, Error> survey_store(env::Disk& disk, const std::string& dir, std::uint64_t seed) {
  return StoreSurveyor(disk, dir).run(seed);
}

// The fresh file says that no older one is needed. The next start removes those, or keeps them for their payloads.
void restate_store(env::Disk& disk, const std::string& dir, const FoundStore& found, FileSwap& swap) {
  for (const std::string& path : found.unsynced) {
    const auto file = disk.open(path, env::OpenMode::kWrite);
    require(file ? (*file)->sync() : unexpected(file.error()), "sync", path);
    require(disk.sync_dir(path.substr(0, path.rfind('/'))), "sync the folder of", path);
  }
  require(disk.make_dirs(dir + "/groups"), "create", dir + "/groups");
  require(disk.sync_dir(dir + "/groups"), "sync the folder", dir + "/groups");
  for (const std::string& path : found.wal.damaged_files) swap.set_aside(path);
  const Uuid& id = found.wal.damage.empty() ? found.wal.store : found.next_id;
  NewFile identity = swap.add(dir + "/store");
  identity.add(encode_identity(id));
  identity.finish();

  const std::uint64_t number = found.wal.next_file;
  WalImage image(swap.add(wal_path(dir + "/wal", number)), {.version = found.wal.version,
                                                            .store = id,
                                                            .number = number,
                                                            .first_sequence = found.wal.next_sequence,
                                                            .first_file = number});
  for (const auto& [log_id, one] : found.logs) {
    image.batch().state(RecordType::kState, log_id, one.state);
    for (const Entry& entry : one.tail) image.batch().append(RecordType::kCarry, log_id, entry);
    if (found.wal.version >= kWalVersionOfNotes)
      image.batch().note_commit(log_id, std::min(one.committed, one.last().index));
  }
  image.finish();
  if (!has_flush_mark(disk, dir + "/wal")) return;
  NewFile mark = swap.add(flush_mark_path(dir + "/wal"));
  mark.add(encode_flush_mark(id, image.last_sequence()));  // the last batch is a seal
  mark.finish();
}

Result<void, Error> salvage(env::Disk& disk, const std::string& dir, std::uint64_t seed, const Error& why) {
  auto found = survey_store(disk, dir, seed);
  if (!found) return unexpected(found.error());
  found->wal.damage.push_back(why.message);
  FileSwap swap(disk, salvage_of(dir), salvaged_in(dir) + "/" + found->next_id.text());
  restate_store(disk, dir, *found, swap);
  if (!found->remains.empty()) write_remains(swap.add(swap.aside() + "/" + kRemainsName), found->remains);
  log(LogLevel::kError,
      "{}; {} of the {} replicas in {} may have lost entries or votes, and wait until their peers have repaired "
      "them. What is damaged is set aside in {}",
      why.message, found->remains.size(), found->logs.size(), dir, swap.aside());
  return swap.commit();
}

}  // namespace kontiki::storage
