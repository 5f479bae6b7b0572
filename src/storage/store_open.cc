// Store: opens a folder, recovers its logs, and sets damaged data aside.
#include "base/log.h"
#include "storage/codec.h"
#include "storage/repair/salvage.h"
#include "storage/repair/scrubber.h"
#include "storage/repair/segment_repair.h"
#include "storage/store_parts.h"
#include "storage/wal/wal_scan.h"

#include <fmt/format.h>

#include <algorithm>
#include <set>
#include <unordered_set>
#include <utility>

namespace kontiki::storage {
namespace {

std::string parent_of(const std::string& dir) {
  const auto slash = dir.rfind('/');
  return slash == std::string::npos || slash == 0 ? dir : dir.substr(0, slash);
}

void move_aside(env::Disk& disk, const std::string& from, const std::string& to) {
  require(disk.make_dirs(parent_of(to)), "create", parent_of(to));
  require(disk.rename(from, to), "rename", from);
  require(disk.sync_dir(parent_of(to)), "sync the folder", parent_of(to));
  require(disk.sync_dir(parent_of(from)), "sync the folder", parent_of(from));
}

// The log may be the only copy, and `kontiki recover` needs its state and its tail beside its segments. A write that
// finds no room would end the broker. So a nearly full disk does without the tail, and a full one without the state.
void keep_tail(StoreParts& store, const Log& log, const HardState& state) {
  const std::string aside = store.damaged_folder_of(log.id);
  const std::string path = aside + "/" + kRemainsName;
  if (log.last() == Index(0) || store.disk.open(path, env::OpenMode::kRead)) return;
  const auto space = store.disk.space(store.dir);
  Remains remains{.state = log.state(), .entries = {}, .committed = std::max(log.noted, log.committed)};
  const std::uint64_t room = space ? space->usable_bytes : 0;
  const bool has_room_for_tail = room >= 2 * store.memory_of(log.tail) + (1U << 20);
  if (!has_room_for_tail && !log.tail.empty())
    kontiki::log(
        LogLevel::kWarning,
        "The disk has no room to save the newest entries of the damaged log in {}. They are lost unless "
        "another replica has them. `kontiki recover` names the lost messages",
        aside);
  if (room < remains.state.held.size() * sizeof(HeldFile) + (64U << 10)) return;
  remains.state.hard = state;
  if (!log.damage) remains.state.end = store.segments.end_of(log);
  if (!store.wal.wants_notes()) remains.committed = log.last();
  if (!log.hard.doubt.open) remains.end = log.next_offset();
  for (Index i = log.segments_end().index + 1; has_room_for_tail && i <= log.last(); ++i)
    remains.entries.emplace(i, log.tail.at(i).entry);
  require(store.disk.make_dirs(aside), "create", aside);
  write_remains(NewFile(store.disk, path + ".new"), {{log.id, remains}});
  require(store.disk.rename(path + ".new", path), "rename", path + ".new");
  require(store.disk.sync_dir(aside), "sync the folder", aside);
}

// Returns whether the files in `aside` may go. Without the mark they stay until the next start.
bool mark_refilled(env::Disk& disk, const std::string& aside) {
  if (!disk.list(aside)) return true;
  const auto made = disk.make_dirs(aside + kRefilledSuffix);
  if (!made && made.error() == env::DiskError::kNoSpace) return false;
  require(made, "create", aside + kRefilledSuffix);
  return true;
}

Result<void, Error> describe_losses(StoreParts& store) {
  std::map<LogId, Doubt> doubts;
  for (const RecoveredLog& found : store.recovered)
    if (found.hard_state.doubt.open) doubts.emplace(found.log_id, found.hard_state.doubt);
  if (doubts.empty()) return {};
  auto remains = read_salvaged(store.disk, store.dir, doubts);
  if (!remains) return unexpected(remains.error());
  for (RecoveredLog& found : store.recovered)
    if (found.hard_state.doubt.open)
      found.loss = describe_loss({found.last, Term(0), found.next_offset}, (*remains)[found.log_id]);
  return {};
}

Result<std::unique_ptr<StoreParts>, Error> try_open(env::Disk& disk, env::Executor& executor,
                                                    env::Clock& clock, const std::string& dir,
                                                    const Options& options) {
  const auto identity = load_or_create_identity(disk, clock, dir, options.seed);
  if (!identity) return unexpected(identity.error());
  std::unique_ptr<StoreParts> store(new StoreParts{disk, executor, clock, dir, options, *identity});
  if (auto recovered = store->recover(); !recovered) return unexpected(recovered.error());
  return store;
}

}  // namespace

Result<std::unique_ptr<Store>, Error> Store::open(env::Disk& disk, env::Executor& executor, env::Clock& clock,
                                                  std::string dir, const Options& options) {
  const std::string discarded = salvaged_in(dir) + ".discarded";  // an earlier release may have left it
  require(disk.remove_all(discarded), "remove", discarded);
  if (auto finished = FileSwap::finish(disk, salvage_of(dir)); !finished) return unexpected(finished.error());
  auto store = try_open(disk, executor, clock, dir, options);
  if (!store && store.error().code == ErrorCode::kNoSpace) {
    // What the process before had no time to give back may be what is missing.
    require(disk.remove_all(discarded_in(dir)), "remove", discarded_in(dir));
    store = try_open(disk, executor, clock, dir, options);
  }
  std::string why = fmt::format("{} holds damaged data that is not replaced yet", salvaged_in(dir));
  if (!store && store.error().is_damage()) {
    why = store.error().message;
    const std::uint64_t seed = options.seed ^ static_cast<std::uint64_t>(clock.wall_ms()) << 16;
    if (auto salvaged = salvage(disk, dir, seed, store.error()); !salvaged)
      return unexpected(salvaged.error());
    store = try_open(disk, executor, clock, dir, options);
  }
  if (!store) return unexpected(store.error());
  if (disk.list(salvaged_in(dir))) (*store)->set_aside_reason = std::move(why);
  if (auto described = describe_losses(**store); !described) return unexpected(described.error());
  return std::unique_ptr<Store>(new Store(std::move(*store)));
}

void Store::drop_set_aside() {
  parts_->drop_aside(salvaged_in(parts_->dir));
  parts_->discarded.empty();
  parts_->set_aside_reason.reset();
}

Result<void, Error> StoreParts::recover() {
  segment_repair = std::make_shared<SegmentRepair>(*this);
  scrubber = std::make_shared<Scrubber>(*this);
  discarded.start();
  Replay replayed;
  std::map<std::uint64_t, WalFile> seen;
  const auto visit = [&](std::uint64_t file, WalRecord&& record) {
    if (record.type <= RecordType::kSeal) seen[file].logs.try_emplace(record.log_id);
    if (record.type == RecordType::kAppend || record.type == RecordType::kCarry)
      seen[file].count_entry(record.log_id, record.entry.header.index);
    const std::size_t bytes = record.entry.payload.size();
    if (bytes >= options.kept_payload_bytes_min) {
      seen[file].large.push_back(
          {record.log_id, record.entry.header.index, record.payload_at, static_cast<std::uint32_t>(bytes)});
    }
    replay(replayed, file, std::move(record));
  };
  auto scanned = recover_wal(disk, dir + "/wal", store_id, visit);
  if (!scanned) return unexpected(scanned.error());
  for (auto& [number, file] : scanned->files) {
    file.logs = std::move(seen[number].logs);
    file.entries = seen[number].entries;
    file.large = std::move(seen[number].large);
  }
  wal.start(scanned->position, std::move(scanned->files),
            [this](BatchBuilder& batch) { add_commit_notes(batch); });
  if (auto found = kept.find(); !found) return found;

  // A log's state stands in the WAL as long as the log lives; a folder without one is left from a
  // removal.
  const std::string folder = dir + "/groups";
  auto names = disk.list(folder);
  if (!names && names.error() == env::DiskError::kNotFound) {  // each log's state then shows its loss
    require(disk.make_dirs(folder), "create", folder);
    require(disk.sync_dir(dir), "sync the folder", dir);
    names.emplace();
  }
  if (!names) return unexpected(io_error("list", folder, names.error()));
  // A folder that was made just before a crash may not have its name durable yet; from here on it is relied
  // upon.
  if (!names->empty())
    if (auto synced = disk.sync_dir(folder); !synced)
      return unexpected(io_error("sync", folder, synced.error()));
  std::unordered_set<std::string> folders(names->begin(), names->end());
  for (auto& [id, from] : replayed) {
    const bool has_folder = folders.erase(std::to_string(id.value)) != 0;
    if (auto done = recover_log(id, from, has_folder); !done) return done;
  }
  eraser.start(!logs.empty());
  kept.settle(options.kept_payload_bytes_min, eraser.kept_erased_below());
  scrubber->start();
  remove_stale_damaged();
  for (const auto& name : folders) {
    const bool number = !name.empty() && name.find_first_not_of("0123456789") == std::string::npos;
    if (number) remove_folder(folder + "/" + name);
  }
  discarded.empty();
  return {};
}

// What was set aside and is not wanted any more: its removal was interrupted.
void StoreParts::remove_stale_damaged() {
  const auto names = disk.list(dir + "/damaged");
  if (!names) return;
  std::set<std::string> stale(names->begin(), names->end());
  for (const auto& [id, log] : logs) {
    const std::string name = std::to_string(id.value);
    stale.erase(name + kRefilledSuffix);
    if (!stale.contains(name)) continue;
    if (log->hard.doubt.open || log->damage || !mark_refilled(disk, damaged_folder_of(id))) stale.erase(name);
  }
  for (const std::string& name : stale) discarded.take(dir + "/damaged/" + name);
}

Result<void, Error> StoreParts::recover_log(LogId id, ReplayedLog& from, bool folder) {
  if (!from.known) {
    return unexpected(damaged(dir + "/wal", 0, fmt::format("the state of log {} is missing", id.value)));
  }
  if (from.state.end.last.index < from.state.start.index) {
    return unexpected(
        damaged(dir + "/wal", 0, fmt::format("the state of log {} contradicts itself", id.value)));
  }
  auto log = std::make_unique<Log>();
  log->id = id;
  log->hard = from.state.hard;
  log->start = from.state.start;
  log->durable = from.state.end;
  log->committed = log->durable.last.index;
  log->noted = from.committed;
  log->state_file = from.state_file;
  log->folder = folder;
  log->expect_held(from.state.held);
  for (const HeldFile& file : from.state.held) last_held_number = std::max(last_held_number, file.number);
  RecoveredLog found;
  if (folder) snapshots.remove_leftover(id);
  if (folder || log->durable.last.index > log->start.index || !from.state.held.empty()) {
    if (auto done = segments.recover(*log, found.configurations); !done) return done;
  }
  if (auto done = adopt_tail(*log, from, dir + "/wal"); !done) return done;
  for (Index i = log->segments_end().index + 1; i <= log->last(); ++i) {
    const EntryHeader& header = log->tail.at(i).entry.header;
    if (header.kind == EntryKind::kConfiguration) found.configurations.push_back(header);
  }
  // These entries came before the start. If they rested anew in full, frequent restarts would keep them for ever.
  log->resting = log->last();
  if (!log->tail.empty())
    log->resting_since_ms = clock.monotonic_us() / 1000 - options.retention_rest_ms / 6 * 5;
  found.log_id = id;
  found.hard_state = log->hard;
  found.start = log->start;
  found.terms = log->terms;
  found.last = log->last();
  found.next_offset = log->next_offset();
  found.committed = log->committed;
  found.damage = log->damage;
  recovered.push_back(std::move(found));
  logs.emplace(id, std::move(log));
  return {};
}

// As a whole: the rest of a removal that was cut off would be kept for more than it is when there is damage
// again.
void StoreParts::drop_aside(const std::string& aside) {
  if (discarded.take(aside)) require(disk.sync_dir(parent_of(aside)), "sync the folder", parent_of(aside));
}

void StoreParts::drop_damaged(LogId log_id) {
  after_flush([this, log_id] {
    const auto it = logs.find(log_id);
    const bool in_doubt_again = it != logs.end() && it->second->hard.doubt.open;
    if (in_doubt_again) return;
    const std::string aside = damaged_folder_of(log_id);
    if (it == logs.end() || mark_refilled(disk, aside)) drop_aside(aside);
    if (it != logs.end()) kept.release_files(log_id, it->second->begun_in);
  });
}

void Store::discard(LogId log_id, const HardState& state) {
  CHECK(state.doubt.open, "without its data a member is in doubt");
  Log& to = parts_->find(log_id);
  const std::string aside = parts_->damaged_folder_of(log_id);
  bool is_fullest = to.damage || !parts_->disk.list(aside);  // what is set aside now holds the most
  if (to.folder) {
    const std::string folder = parts_->segments.folder_of(log_id);
    parts_->files.forget_all(folder);
    parts_->checkpointer.forget(folder);
    parts_->snapshots.forget(log_id);
    // The doubt before is settled, though perhaps not durably yet: what is here now replaced what was set
    // aside.
    if (!to.hard.doubt.open && !to.damage) parts_->drop_aside(aside);
    is_fullest = !parts_->disk.list(aside);
    if (!is_fullest) {  // it holds more than this repair, which was not finished
      parts_->discarded.take(folder);
      require(parts_->disk.sync_dir(parent_of(folder)), "sync the folder", parent_of(folder));
    } else {
      move_aside(parts_->disk, folder, aside);
    }
    to.folder = false;
    to.snapshot_bytes = 0;
  }
  if (is_fullest) keep_tail(*parts_, to, state);
  to.hard = state;
  to.begun_in = parts_->wal.staging_file();
  to.held.reset();
  parts_->restart_log(to, {});
}

}  // namespace kontiki::storage
