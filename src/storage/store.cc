#include "storage/store.h"

#include "base/crc32c.h"
#include "storage/codec.h"
#include "storage/repair/salvage.h"
#include "storage/repair/scrubber.h"
#include "storage/repair/segment_repair.h"
#include "storage/store_parts.h"

#include <algorithm>
#include <limits>
#include <tuple>
#include <utility>

namespace kontiki::storage {
namespace {

// close() moves what would make the next start slow; a few entries stay in the WAL, or a clean stop of a
// hundred thousand quiet logs would take minutes.
constexpr std::size_t kCloseMovesBytesMin = 256u << 10;
constexpr std::int64_t kShrinkUs = 100'000;  // of each upkeep; the disk has flushes to serve
constexpr std::int64_t kHurriedShrinkUs = 900'000;
constexpr std::int64_t kCloseMovesUs = 3'000'000;  // then the next start reads the rest from the WAL
// Between two pieces by which the log is lengthened: what comes meanwhile waits for one of them at most.
constexpr std::int64_t kLengthenPauseUs = 40'000;

// A salvage may find a state of the log's former life in the WAL, and miss the removal behind it.
void mark_if_back(StoreParts& store, LogId log_id) {
  const auto has_log = [&](const auto& file) { return file.second.logs.contains(log_id); };
  if (std::ranges::none_of(store.wal.files(), has_log)) return;
  const std::string mark = store.damaged_folder_of(log_id) + kRefilledSuffix;
  // Without room for the mark, the files with those states have to go.
  if (!finds_room(store.disk.make_dirs(mark), "create", mark)) store.empty_wal();
}

}  // namespace

Store::Store(std::unique_ptr<StoreParts> parts) : parts_(std::move(parts)) {}

Store::~Store() = default;

WalCheckpointer::Hooks StoreParts::checkpointer_hooks() {
  return {.stage_state = [this](Log& log) { stage_state(log); }, .flush = [this] { flush_soon(); }};
}

Compactor::Hooks StoreParts::compactor_hooks() {
  const auto when_durable = [this](env::Task task) {
    after_flush(std::move(task));
    flush_soon();
  };
  const auto release_kept = [this, when_durable](const Log& log) {
    eraser.note_deletion();
    env::Task release = [this, id = log.id, epoch = log.epoch, left = log.kept_ranges()] {
      const auto it = logs.find(id);
      if (it != logs.end() && it->second->epoch == epoch) kept.release(id, left, false);
    };
    // The log's start may have moved, and not be durable yet.
    if (io || wal.has_staged()) return when_durable(std::move(release));
    release();
  };
  return {.when_durable = when_durable,
          .written_bytes = [this] { return wal.synced_bytes(); },
          .release_kept = release_kept,
          .new_held_writer = cleaner_hooks().new_writer,
          .replace_held = cleaner_hooks().replace};
}

Eraser::Hooks StoreParts::eraser_hooks() {
  // A kept file loses only what a durable state does not name.
  const auto release_kept = [this](env::Task done) {
    std::vector<std::tuple<LogId, std::uint64_t, std::vector<IndexRange>>> left;
    for (const LogId id : kept.logs())
      if (const auto it = logs.find(id);
          it != logs.end() && !it->second->damage && !it->second->hard.doubt.open)
        left.emplace_back(id, it->second->epoch, it->second->kept_ranges());
    after_flush([this, left = std::move(left), done = std::move(done)]() mutable {
      for (const auto& [id, epoch, ranges] : left)
        if (const auto it = logs.find(id); it != logs.end() && it->second->epoch == epoch)
          kept.release(id, ranges, true);
      done();
    });
    flush_soon();
  };
  return {.empty_wal_below =
              [this](std::uint64_t file) { wal_emptied_below = std::max(wal_emptied_below, file); },
          .release_kept = release_kept};
}

Log& StoreParts::find(LogId log_id) const {
  const auto it = logs.find(log_id);
  CHECK(it != logs.end(), "no such group");
  return *it->second;
}

void StoreParts::stage_state(Log& log, RecordType type) {
  CHECK(log.durable.last.index >= log.start.index, "the log starts within what is durable in segments");
  wal.stage_state(type, log.id, log.state());
  log.state_file = wal.staging_file();
  if (log.noted > log.committed) note_commit_soon(log);  // the file with its note may be on its way out
}

void Store::create(LogId log_id) {
  // A replica that was here before has left a snapshot: a power loss must not bring it back for this one.
  if (std::exchange(parts_->may_come_back, false))
    require(parts_->disk.sync_dir(parts_->dir + "/groups"), "sync the folder", parts_->dir + "/groups");
  mark_if_back(*parts_, log_id);
  auto made = std::make_unique<Log>();
  made->id = log_id;
  made->epoch = ++parts_->lives << 32;
  Log& placed = *made;
  CHECK(parts_->logs.emplace(log_id, std::move(made)).second, "the group exists");
  parts_->stage_state(placed);
}

void Store::remove(LogId log_id) {
  const auto it = parts_->logs.find(log_id);
  if (it == parts_->logs.end()) return;
  if (it->second->next_offset() > Offset(0)) parts_->eraser.note_deletion();
  parts_->wal.stage_remove(log_id);
  const bool folder = it->second->folder;
  const bool doubtful = it->second->hard.doubt.open;
  parts_->count_dropped_from_wal(it->second->tail.bytes());
  parts_->logs.erase(it);
  parts_->segments.read_cache().forget(log_id);
  parts_->after_flush([this, log_id] {
    if (!has(log_id)) parts_->kept.release(log_id, Index(std::numeric_limits<std::uint64_t>::max()));
  });
  parts_->snapshots.forget(log_id);
  if (folder)
    parts_->after_flush([this, path = parts_->segments.folder_of(log_id)] { parts_->remove_folder(path); });
  if (doubtful) parts_->drop_damaged(log_id);
}

void StoreParts::remove_folder(const std::string& path) {
  files.forget_all(path);
  discarded.take(path);
  may_come_back = true;
}

void Store::append(LogId log_id, std::span<const Entry> entries) {
  if (entries.empty()) return;
  Log& to = parts_->find(log_id);
  const Index first = entries.front().header.index;
  CHECK(first > to.committed && first > to.segments_end().index, "a committed entry is never cut");
  CHECK(first <= to.last() + 1, "an append must follow on the log");
  // The log goes on by itself, so it needs no snapshot.
  if (to.held.find() != nullptr && (to.is_fetching() || to.held->fetched_to > to.start.index))
    parts_->drop_fetched(to, to.start.index);
  if (first <= to.last()) {
    to.tail.cut(first);
    to.cut_terms(first);
    to.noted = std::min(to.noted, first - 1);
  }
  Index next = first;
  for (Entry entry : entries) {
    CHECK(entry.header.index == next, "indexes follow on one by one");
    // The payload is in the processor's cache now. For its frames and files it would have to come from memory again.
    if (!entry.payload_crc && entry.payload.size() >= parts_->options.kept_payload_bytes_min)
      entry.payload_crc = crc32c(entry.payload.bytes());
    parts_->wal.stage_append(RecordType::kAppend, log_id, entry);
    parts_->checkpointer.count_fresh(kEntryHeaderBytes + parts_->options.entry_memory_bytes +
                                     entry.payload.size());
    to.push_term(entry.header.term, next);
    to.tail.push({std::move(entry), parts_->wal.staging_file()});
    ++next;
  }
}

void Store::set_hard_state(LogId log_id, const HardState& state) {
  Log& to = parts_->find(log_id);
  const bool settled = to.hard.doubt.open && !state.doubt.open;
  to.hard = state;
  parts_->stage_state(to);
  if (settled) parts_->drop_damaged(log_id);
}

void Store::reset(LogId log_id, const LogStart& start, bool keeps_held) {
  Log& to = parts_->find(log_id);
  CHECK(!keeps_held || has_fetched(log_id, start.index), "the held segments reach the new start");
  if (!keeps_held) to.held.reset();
  parts_->restart_log(to, start);
  to.cleaning = to.folder;
  parts_->after_flush([this, log_id, left = to.kept_ranges(), epoch = to.epoch] {
    const auto it = parts_->logs.find(log_id);
    if (it == parts_->logs.end() || it->second->epoch != epoch) return;  // a later step cleans
    if (std::exchange(it->second->cleaning, false))
      parts_->segments.remove_all_files(log_id, it->second->held->segments);
    parts_->kept.release(log_id, left, true);
  });
}

void StoreParts::restart_log(Log& to, const LogStart& start) {
  if (to.next_offset() > Offset(0)) eraser.note_deletion();
  to.tail.cut(Index(0));
  to.terms.clear();
  to.segments.clear();
  segments.read_cache().forget(to.id);
  to.start = start;
  to.durable = {.last = start, .first = Index(0), .bytes = 0};
  to.committed = start.index;
  to.noted = {};
  to.rested = {};
  to.resting = {};
  to.damage.reset();
  to.hint = {};
  to.cleaning = false;
  ++to.epoch;
  stage_state(to, RecordType::kReset);
}

void Store::flush(env::Task done) {
  CHECK(!in_flight(), "one flush at a time");
  // The bound on the WAL: emptying goes on beside the load, but when it cannot keep up the load waits for it.
  if (parts_->checkpointer.is_due(2 * parts_->options.wal_bytes_max, parts_->options.wal_file_bytes / 2))
    parts_->checkpointer.empty_oldest_now();
  parts_->waiting = std::move(done);
  if (!parts_->io) parts_->start_flush();
}

void StoreParts::flush_soon() {
  flush_wanted = true;
  if (!io) start_flush();
}

void StoreParts::start_flush() {
  io = true;
  flush_wanted = false;
  flushing = std::move(waiting);
  waiting = nullptr;
  flushing_cleanups = std::move(cleanups);
  cleanups.clear();
  if (wal.has_staged()) {
    wal.flush([this] { flush_done(); });
    return;
  }
  executor.post([this, weak = std::weak_ptr(alive)] {
    if (!weak.expired()) flush_done();
  });
}

void StoreParts::flush_done() {
  io = false;
  checkpointer.flushed();
  run_cleanups(std::move(flushing_cleanups));
  flushing_cleanups.clear();
  if (!closed) move_if_due();
  env::Task done = std::move(flushing);
  flushing = nullptr;
  if (waiting != nullptr || flush_wanted) start_flush();
  if (done != nullptr) done();
}

void StoreParts::run_cleanups(std::vector<env::Task> tasks) {
  for (auto& cleanup : tasks) cleanup();
  discarded.empty();
}

void Store::set_committed(LogId log_id, Index committed) {
  Log& to = parts_->find(log_id);
  to.committed = std::max(to.committed, std::min(committed, to.last()));
  if (to.committed > to.noted) parts_->note_commit_soon(to);
}

void Store::set_has_consumers(LogId log_id, bool has_consumers) {
  parts_->find(log_id).has_consumers = has_consumers;
}

std::uint64_t Store::size_bytes(LogId log_id, Counted counted) const {
  const Log& log = parts_->find(log_id);
  std::uint64_t bytes = log.size_bytes(counted);
  for (const Segment& segment : log.held->segments) bytes += segment.size_bytes(counted);
  return bytes;
}

void Store::save_snapshot(LogId log_id, Index applied, const Slice& state, env::Task done) {
  CHECK(has(log_id), "no such group");
  parts_->snapshots.save(log_id, applied, state, std::move(done));
}

Result<std::optional<Store::Snapshot>, Error> Store::load_snapshot(LogId log_id) {
  CHECK(has(log_id), "no such group");
  return parts_->snapshots.load(log_id);
}

void Store::upkeep() {
  if (!parts_->wal.has_staged()) parts_->wal.seal();
  parts_->wal.look_ahead();
  if (parts_->lengthening == env::TimerId::kNone) parts_->lengthen_wal();
  parts_->eraser.upkeep();
  parts_->kept.upkeep(!parts_->is_nearly_full && !parts_->eraser.is_erasing());
  parts_->discarded.empty();
  parts_->shrink_kept_files(parts_->clock.monotonic_us() +
                            (parts_->kept.hurries() ? kHurriedShrinkUs : kShrinkUs));
  parts_->segments.loaded().drop_old();
  parts_->segments.read_cache().drop_old();
  parts_->checkpointer.go_on_idle(parts_->holds_too_much() || parts_->is_emptying_wal());
  parts_->move_if_due();
  parts_->segment_repair->upkeep();
  parts_->scrubber->upkeep();
  if (parts_->is_nearly_full && parts_->is_wal_wasteful()) parts_->checkpointer.start_if_due(0, 0);
}

void StoreParts::shrink_kept_files(std::int64_t until_us) {
  kept.shrink_one(executor, [this, weak = std::weak_ptr(alive), until_us] {
    if (!weak.expired() && !closed && clock.monotonic_us() < until_us) shrink_kept_files(until_us);
  });
}

void StoreParts::lengthen_wal() {
  lengthening = env::TimerId::kNone;
  if (!wal.lengthen()) return;
  lengthening = executor.schedule(kLengthenPauseUs, [this, weak = std::weak_ptr(alive)] {
    if (!weak.expired()) lengthen_wal();
  });
}

void Store::close() {
  parts_->closed = true;
  parts_->compactor.stop();
  parts_->cleaner.stop();
  parts_->scrubber->stop();
  parts_->segment_repair->stop();
  parts_->kept.upkeep(false);
  parts_->executor.cancel(std::exchange(parts_->lengthening, env::TimerId::kNone));
  // What the disk has no room for was not acknowledged.
  if (!parts_->wal.flush_now()) return parts_->wal.sync_mark();
  const std::int64_t until_us = parts_->clock.monotonic_us() + kCloseMovesUs;
  if (parts_->has_room_to_move())
    parts_->checkpointer.move_all_now(kCloseMovesBytesMin,
                                      [&] { return parts_->clock.monotonic_us() < until_us; });
  if (!parts_->wal.flush_now()) return parts_->wal.sync_mark();
  parts_->checkpointer.flushed();
  parts_->run_cleanups(std::move(parts_->flushing_cleanups));
  parts_->run_cleanups(std::move(parts_->cleanups));
  parts_->flushing_cleanups.clear();
  parts_->cleanups.clear();
  parts_->wal.seal();
  parts_->wal.flush_now();
  parts_->wal.sync_mark();
}

Stats Store::stats() const {
  std::uint64_t memory = 0;
  for (const auto& [id, log] : parts_->logs) memory += parts_->memory_of(log->tail);
  return {.wal_bytes = parts_->wal.bytes(),
          .wal_files = parts_->wal.files().size(),
          .kept_files = parts_->kept.size(),
          .kept_bytes = parts_->kept.bytes(),
          .flushes = parts_->wal.syncs(),
          .flushed_bytes = parts_->wal.synced_bytes(),
          .open_files = parts_->files.size(),
          .tail_bytes = parts_->tail_bytes(),
          .tail_memory_bytes = memory,
          .read_cache_bytes = parts_->segments.read_cache().bytes()};
}

SegmentRepair& Store::segment_repair() {
  return *parts_->segment_repair;
}

Scrubber& Store::scrubber() {
  return *parts_->scrubber;
}

const Uuid& Store::id() const {
  return parts_->store_id;
}

const std::optional<std::string>& Store::set_aside() const {
  return parts_->set_aside_reason;
}

std::vector<RecoveredLog> Store::take_recovered() {
  return std::move(parts_->recovered);
}

bool Store::has(LogId log_id) const {
  return parts_->logs.contains(log_id);
}

bool Store::in_flight() const {
  return parts_->waiting != nullptr || parts_->flushing != nullptr;
}

// Records that the store's own flush has taken are not durable before that flush ends.
bool Store::has_staged() const {
  return parts_->io || parts_->wal.has_staged();
}

bool Store::waits_for_room() const {
  return parts_->wal.waits_for_room();
}

LogStart Store::start(LogId log_id) const {
  return parts_->find(log_id).start;
}

Index Store::last(LogId log_id) const {
  return parts_->find(log_id).last();
}

Offset Store::next_offset(LogId log_id) const {
  return parts_->find(log_id).next_offset();
}

std::optional<Term> Store::term_at(LogId log_id, Index index) {
  return parts_->find(log_id).term_at(index);
}

Index Store::first_in_memory(LogId log_id) const {
  return parts_->find(log_id).segments_end().index + 1;
}

void Store::sync_snapshot(LogId log_id) {
  parts_->snapshots.sync_name(log_id);
}

void Store::set_segment_bytes(LogId log_id, std::size_t bytes) {
  parts_->find(log_id).segment_bytes = std::min(bytes, parts_->options.segment_bytes_max);
}

void Store::complete_segment(LogId log_id) {
  parts_->checkpointer.complete_segment(parts_->find(log_id));
}

CompactionShare Store::compaction_share(LogId log_id, const CompactionReach& reach) const {
  Log& log = parts_->find(log_id);
  if (const Segment* dirty = Compactor::first_dirty(log))
    parts_->first_timestamp(log, *log.segment_from(dirty->last));
  return parts_->compactor.share(log, reach);
}

Offset Store::clean_below(LogId log_id) const {
  Log& log = parts_->find(log_id);
  for (const Segment& segment : log.held_below_start())
    if (segment.may_have_aborts()) return segment.prev.next_offset;
  const auto dirty = std::ranges::find(log.segments, false, &Segment::is_clean);
  return dirty == log.segments.end() ? log.segments_end().next_offset : dirty->prev.next_offset;
}

Offset Store::compacted_below(LogId log_id) const {
  const Log& log = parts_->find(log_id);
  if (log.damage) return Offset(0);
  const Segment* dirty = Compactor::first_dirty(log);
  return dirty == nullptr ? log.segments_end().next_offset : dirty->prev.next_offset;
}

void Store::compact(LogId log_id, const CompactionReach& reach, std::int64_t wall_ms,
                    std::unique_ptr<Compaction> compaction, CompactionDone done,
                    std::shared_ptr<const RecordFilter> filter) {
  CHECK(!is_cleaning_held(log_id), "one rewrite of a log's held segments at a time");
  parts_->compactor.start(parts_->find(log_id), reach, wall_ms, std::move(compaction), std::move(filter),
                          std::move(done));
}

void Store::set_erase_ms(std::int64_t ms) {
  parts_->eraser.set_time(ms);
}

bool Store::is_compacting() const {
  return parts_->compactor.active();
}

}  // namespace kontiki::storage
