#include "storage/wal/wal_checkpointer.h"

#include "storage/codec.h"

#include <algorithm>
#include <unordered_map>

namespace kontiki::storage {
namespace {

constexpr std::int64_t kStepBytesMax = 4 << 20;  // written between two syncs
constexpr std::int64_t kStepBytesMin = 1 << 20;  // less is not worth a sync
constexpr std::int64_t kMovedPerFreshByte = 2;
constexpr std::int64_t kCreditMax = 32 << 20;
constexpr std::size_t kStepLogs = 1024;  // looked at in one step
constexpr std::size_t kStepFiles = 16;   // waiting for a sync at once, which are also descriptors
constexpr std::size_t kDenseLogsMax =
    16;  // a log is dense in a file if its payloads fill one part in so many

}  // namespace

void WalCheckpointer::start_if_due(std::uint64_t bytes_max, std::uint64_t fresh_bytes_min) {
  if (active()) {
    if (waiting_ && credit_ > 0 && !is_full_) post_step();
    return;
  }
  if (!is_due(bytes_max, fresh_bytes_min)) return;
  begin();
  if (active()) post_step();
}

void WalCheckpointer::go_on_idle(bool is_urgent) {
  is_urgent_ = is_urgent;
  is_full_ = false;
  if (!active() || !waiting_) return;
  credit_ = std::max(credit_, kStepBytesMax);
  post_step();
}

void WalCheckpointer::count_fresh(std::size_t bytes) {
  fresh_bytes_ += bytes;
  credit_ = std::min(credit_ + kMovedPerFreshByte * static_cast<std::int64_t>(bytes), kCreditMax);
}

void WalCheckpointer::post_step() {
  waiting_ = false;
  executor_.post([this, alive = std::weak_ptr(alive_), run = run_] {
    if (!alive.expired() && run == run_) step();
  });
}

void WalCheckpointer::begin() {
  wal_.roll();
  const auto oldest = wal_.files().begin();
  if (oldest->first >= wal_.staging_file())
    return;  // the only one, with records staged for it: after the next flush
  const std::uint64_t fresh = std::exchange(fresh_bytes_, 0);
  credit_ = 0;
  waiting_ = false;
  file_ = oldest->first;
  is_full_ = !keep_if_worth(oldest->second);
  if (is_full_) {
    file_ = 0;
    fresh_bytes_ = fresh;
    return;
  }
  todo_.clear();
  for (const auto& [log_id, highest] : oldest->second.logs) todo_.push_back(log_id);
  std::ranges::sort(todo_, std::greater{});
  released_ = false;
  ++run_;
}

// What is kept once stays so, and for all that may be in it: there may be segments that point to it.
bool WalCheckpointer::keep_if_worth(const WalFile& file) {
  if (file.is_kept) {
    list_ = kept_.keep(file_, file.large);
    return list_ != nullptr;
  }
  std::vector<WalPayload> wanted;
  std::unordered_map<LogId, std::uint64_t> bytes_of_logs;
  for (const auto& payload : file.large) {
    const auto it = logs_.find(payload.log_id);
    if (it == logs_.end() || it->second->damage || it->second->cleaning) continue;
    const Log& log = *it->second;
    if (payload.index > log.committed || !log.tail.has(payload.index)) continue;
    if (log.tail.at(payload.index).file != file_) continue;
    wanted.push_back(payload);
    bytes_of_logs[payload.log_id] += payload.bytes;
  }
  // A reader of old records would fetch each of these from the disk by itself.
  std::erase_if(wanted, [&](const WalPayload& payload) {
    return payload.bytes < alone_bytes_min_ && bytes_of_logs.at(payload.log_id) * kDenseLogsMax < file.bytes;
  });
  std::uint64_t bytes = 0;
  for (const auto& payload : wanted) bytes += payload.bytes;
  if (2 * bytes < file.bytes) return true;
  const bool is_all_listed = wanted.size() == file.entries;
  list_ = kept_.keep(file_, std::move(wanted));
  if (list_ == nullptr) return false;
  wal_.keep(file_);
  if (is_all_listed) kept_.note_all_listed(file_, file.bytes);
  return true;
}

void WalCheckpointer::sync_list() {
  auto done = [this, alive = std::weak_ptr(alive_), run = ++run_, name = kept_.list_path(file_),
               held = list_](const env::DiskResult<void>& result) {
    if (alive.expired()) return;
    require(result, "sync", name);
    if (run != run_) return;
    list_synced();
    step();
  };
  list_->sync_async(executor_, std::move(done));
}

void WalCheckpointer::list_synced() {
  list_.reset();
  kept_.list_synced(file_);
}

void WalCheckpointer::step() {
  if (!active() || released_) return;
  if (list_ != nullptr) return sync_list();
  write_some(static_cast<std::size_t>(std::clamp(credit_, kStepBytesMin, kStepBytesMax)));
  sync();
}

bool WalCheckpointer::write_some(std::size_t bytes_max) {
  std::size_t budget = bytes_max;
  for (std::size_t looked = 0; !todo_.empty() && looked < kStepLogs && budget > 0; ++looked) {
    if (unsynced_.files.size() >= kStepFiles) break;
    const auto it = logs_.find(todo_.back());
    if (it == logs_.end() || write_log(*it->second, budget)) todo_.pop_back();
  }
  credit_ -= static_cast<std::int64_t>(bytes_max - budget);
  return todo_.empty();
}

// True when nothing of the log is left in the file, once what was written is synced and recorded.
bool WalCheckpointer::write_log(Log& log, std::size_t& budget) {
  const bool fixed = log.damage || log.cleaning;  // no segment may be written
  Index to;
  if (!fixed && !log.tail.empty()) {
    const Index highest = wal_.files().at(file_).logs.at(log.id);
    for (Index i = std::min({highest, log.committed, log.tail.last()}); i >= log.tail.first(); i = i - 1) {
      if (log.tail.at(i).file > file_) continue;
      to = i;
      break;
    }
  }
  if (to != Index(0)) {
    const auto [written, finds_room] = segments_.write(log, to, budget, unsynced_);
    budget = finds_room ? budget - std::min(budget, written) : 0;
    is_full_ |= !finds_room;
    moved_.push_back({log.id, log.epoch, segments_.end_of(log)});
    if (!log.tail.empty() && log.tail.first() <= to) return false;
  } else if (log.state_file <= file_ || log.noted > log.committed) {
    hooks_.stage_state(log);
  }
  carry(log, fixed);
  return true;
}

void WalCheckpointer::carry(Log& log, bool all) {
  if (log.tail.empty()) return;
  const Index first = all ? log.tail.first() : std::max(log.tail.first(), log.committed + 1);
  for (Index i = first; i <= log.tail.last(); ++i) {
    TailEntry& item = log.tail.at(i);
    if (item.file > file_) continue;
    wal_.stage_append(RecordType::kCarry, log.id, item.entry);
    item.file = wal_.staging_file();
  }
}

void WalCheckpointer::sync() {
  segments_.sync_folders(unsynced_);
  syncs_left_ = unsynced_.files.size();
  if (syncs_left_ == 0) return synced();
  ++run_;
  for (auto& [path, file] : unsynced_.files) {
    auto done = [this, alive = std::weak_ptr(alive_), run = run_, name = path,
                 held = file](const env::DiskResult<void>& result) {
      if (alive.expired()) return;
      require(result, "sync", name);
      if (run == run_ && --syncs_left_ == 0) synced();
    };
    file->sync_async(executor_, std::move(done));
  }
}

void WalCheckpointer::synced() {
  unsynced_.files.clear();
  record();
  if (todo_.empty()) return release();
  if (is_urgent_) credit_ = kStepBytesMax;
  if (credit_ >= 0 && !is_full_) return post_step();
  waiting_ = true;
}

void WalCheckpointer::forget(const std::string& folder) {
  unsynced_.folders.erase(folder);
}

void WalCheckpointer::record() {
  for (const auto& moved : moved_) {
    const auto it = logs_.find(moved.log_id);
    if (it == logs_.end() || it->second->epoch != moved.epoch) continue;
    Log& log = *it->second;
    // If nothing found room, retention may have taken all segments meanwhile, and entries behind them.
    if (moved.end.last.index > log.start.index) log.durable = moved.end;
    hooks_.stage_state(log);
    // Readers that keep up are served from the tail. Memory for what nobody reads is not free: fresh pages
    // cost more than the copying, on a virtual machine several times as much.
    if (log.read_at < wal_.files().begin()->first) segments_.drop_cache(log);
  }
  moved_.clear();
}

void WalCheckpointer::release() {
  released_ = true;
  wal_.release_below(file_ + 1);
  if (!wal_.has_staged()) wal_.stage_seal();  // the file held nothing that is still alive
  hooks_.flush();
}

void WalCheckpointer::flushed() {
  for (const auto number : wal_.drop_files()) kept_.emptied(number);
  if (kept_.has_unused() && wal_.wants_spare())
    kept_.offer_unused([this](const std::string& path) { return wal_.reuse(path); });
  if (active() && wal_.files().begin()->first > file_) {
    file_ = 0;
    released_ = false;
  }
}

void WalCheckpointer::sync_now() {
  ++run_;  // steps and syncs on their way are void; what they cover is synced here
  if (list_ != nullptr) {
    require(list_->sync(), "sync", kept_.list_path(file_));
    list_synced();
  }
  segments_.sync_folders(unsynced_);
  for (auto& [path, file] : unsynced_.files) require(file->sync(), "sync", path);
  unsynced_.files.clear();
  record();
}

void WalCheckpointer::empty_oldest_now() {
  if (!active()) begin();
  if (!active()) return;
  if (list_ != nullptr) sync_now();
  while (!released_) {
    const bool all = write_some(kStepBytesMax);
    sync_now();
    waiting_ = is_full_;
    if (is_full_) return;
    if (!all) continue;
    released_ = true;
    wal_.release_below(file_ + 1);
  }
  if (!wal_.has_staged()) wal_.stage_seal();
  if (wal_.flush_now()) flushed();
}

void WalCheckpointer::complete_segment(Log& log) {
  const bool finds_room = segments_.write(log, log.committed, kStepBytesMax, unsynced_).finds_room;
  if (finds_room && (log.tail.empty() || log.tail.first() > log.committed))
    (void)segments_.seal(log, unsynced_);  // without room it is due again
  moved_.push_back({log.id, log.epoch, segments_.end_of(log)});
  sync_now();
  if (active() && !released_) post_step();  // the one on its way is void
}

void WalCheckpointer::move_all_now(std::size_t bytes_min, const std::function<bool()>& may_go_on) {
  sync_now();
  for (auto& [id, log] : logs_) {
    if (!may_go_on()) break;
    if (log->damage || log->cleaning || log->tail.empty() || log->tail.bytes() < bytes_min) continue;
    is_full_ = !segments_.write(*log, log->committed, ~std::size_t{0}, unsynced_).finds_room;
    moved_.push_back({id, log->epoch, segments_.end_of(*log)});
    sync_now();
    if (is_full_) break;
  }
  if (released_) return;  // the flush to come finishes that run
  todo_.clear();
  file_ = 0;
}

}  // namespace kontiki::storage
