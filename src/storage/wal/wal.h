// Wal: the write side of the write-ahead log. Staged records gather here; a flush writes them as one batch
// (more if they are many) and syncs once. Owned by the Store, used on its shard only. Every failed write or
// sync is fatal, but for a write that finds no room: the flush waits until there is some.
//
// Which file a record goes to is known when it is staged (staging_file()): the choice is made when a flush
// starts, for all that is staged after it. A file gets its name only after everything in the files before it
// was synced.
//
// To write over bytes that a file has already is cheaper to sync than to make it longer (two to three times,
// on ext4). So a file that is not needed any more becomes the spare, the next file is made of it, and a file
// that is written to now and then is lengthened ahead of time.
#pragma once

#include "env/disk.h"
#include "env/executor.h"
#include "storage/store_types.h"
#include "storage/wal/flush_mark.h"
#include "storage/wal/wal_format.h"

#include <algorithm>
#include <cstdint>
#include <deque>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <unordered_map>
#include <vector>

namespace kontiki::storage {

struct WalFile {
  std::uint64_t bytes = 0;
  std::unordered_map<LogId, Index>
      logs;                         // that have a record in it, with the highest index of their entries there
  std::vector<WalPayload> large{};  // payloads that are worth to be left where they are, in order
  bool is_kept = false;             // it has a list, and segments may point to it (kept_files.h)
  std::uint64_t entries = 0;

  void count_entry(LogId log_id, Index index) {
    Index& highest = logs[log_id];
    highest = std::max(highest, index);
    ++entries;
  }
};

// Where writing goes on after recovery, or begins.
struct WalPosition {
  std::uint64_t file = 1;      // last file, which exists
  std::uint64_t bytes = 0;     // its length
  std::uint64_t sequence = 1;  // of the next batch
  std::uint32_t previous_crc = 0;
  std::uint64_t first_file = 1;  // oldest file that is needed
  std::uint32_t version = kWalVersion;
  std::vector<TouchedLog> touched{};  // by the last batch
  std::uint64_t records_below = 0;    // the batches from this sequence on are seals
};

class Wal {
 public:
  Wal(env::Disk& disk, env::Executor& executor, std::string dir, const Uuid& store, const Options& options);
  // Once, before anything else. `files` must hold position.file and every older one that is still needed.
  // `add_notes` adds records to the last batch of a flush, and to a seal, in files that take notes.
  void start(const WalPosition& position, std::map<std::uint64_t, WalFile> files,
             std::function<void(BatchBuilder&)> add_notes);
  // The files from the next one on have kWalVersionOfNotes. The present one ends with the next flush.
  void want_notes() { wanted_version_ = kWalVersionOfNotes; }
  bool wants_notes() const { return wanted_version_ >= kWalVersionOfNotes; }
  // The FlushMark follows each flush from now on. start() does the same if the store has a mark.
  void mark_flushes();
  void sync_mark();
  // Makes file `number`, of the spare if there is one: a file has its name only once its header is durable.
  // False if there is no room.
  static bool create_file(env::Disk& disk, const std::string& dir, const WalFileHeader& header);
  static std::string spare_path(const std::string& dir) { return dir + "/" + kSpareName; }
  static constexpr const char* kSpareName = "spare";

  void stage_append(RecordType type, LogId log_id, const Entry& entry);
  void stage_state(RecordType type, LogId log_id, const LogState& state);
  void stage_remove(LogId log_id);
  void stage_seal();  // only to have something to flush
  bool has_staged() const { return !staged_.empty() || unwritten_; }
  bool waits_for_room() const { return waits_for_room_; }
  std::uint64_t staging_file() const { return staging_file_; }

  // Writes what is staged and syncs it; `done` runs on the executor. Must not be busy.
  void flush(env::Task done);
  bool busy() const { return busy_; }
  // The same, blocking. May be called while busy. False if there is no room for all of it.
  bool flush_now();
  // Proves (when it reaches the disk) that the last batch was synced. Nothing if the end is not synced
  // yet, or if it is sealed and there is no new note.
  void seal();

  // Called now and then: the file is to be lengthened, if it was written to since the last time and its end
  // is near.
  void look_ahead();
  // By a piece of zeros, if it is to be; true if there is more to do. The piece waits for the end of a flush under way.
  bool lengthen();

  // A reader is behind the tails, and may soon want the newest files. Their large payloads go through the system's memory
  // until the present file is emptied.
  void note_cold_read() { read_at_ = staging_file_; }

  bool wants_spare() const { return !has_spare_ && !gives_back_ && reuses_; }
  // A file of an earlier use, in the same folder, becomes the spare. False if it is not fit for that.
  bool reuse(const std::string& path);

  // Removes the spare, and keeps no file as the next one. Returns false while the spare is being prepared.
  bool stop_reuse();
  // The files that were removed meanwhile stay gone after a power loss.
  void resume_reuse();
  // What is not needed is removed, and not kept for a next file.
  void set_gives_back(bool gives_back) { gives_back_ = gives_back; }
  // The next flush says that files below `number` are not needed. drop_files() removes them after that flush,
  // but for one that becomes the spare and for those that are kept: these get another name.
  void release_below(std::uint64_t number) { released_ = number; }
  std::vector<std::uint64_t> drop_files();  // the kept ones
  void keep(std::uint64_t number) { files_.at(number).is_kept = true; }
  // Everything staged from now on goes to a new file; the next flush makes it. Nothing if the last one is
  // empty.
  void roll();

  const std::map<std::uint64_t, WalFile>& files() const { return files_; }
  // The length of a file without the flush that is under way. 0 if another File may see none of it yet.
  std::uint64_t written_bytes_of(std::uint64_t number) const;
  std::uint64_t bytes() const { return bytes_ + staged_bytes_; }
  // The bytes, and the memory that the entries take beside them. At least what the tails take in memory.
  std::uint64_t backlog() const { return bytes() + entries_ * entry_memory_bytes_; }
  std::uint64_t syncs() const { return syncs_; }
  std::uint64_t synced_bytes() const { return synced_bytes_; }

 private:
  struct Staged {
    BatchBuilder batch{};
    std::vector<WalPayload> large{};  // at: in the body
  };
  Staged& staging();
  void count_staged(std::size_t before);
  struct Batch {
    WalBatchHeader header;
    std::vector<Slice> pieces;
    std::vector<WalPayload> large;  // at: in the body
    std::vector<TouchedLog> touched;
  };
  bool takes_notes() const { return file_version_ >= kWalVersionOfNotes; }
  bool may_be_read(const Batch& batch) const;
  // These are false if the disk has no room for all of it: the rest is for the next call.
  bool write_staged();
  bool write_batch(Batch& batch);
  bool open_staging_file();
  bool go_on_in_spare();
  WalFileHeader next_header() const;
  void prepare_spare();
  void sync_ended();
  Batch finish(Staged& staged, std::uint64_t first_file);
  void write_and_sync(env::Task done);
  void synced(std::uint64_t sequence);
  void raise_mark();
  bool keep_as_spare(const std::string& path, std::uint64_t bytes);

  env::Disk& disk_;
  env::Executor& executor_;
  const std::string dir_;
  const Uuid store_;
  const std::size_t file_bytes_;
  const std::size_t batch_bytes_max_;
  const std::size_t large_bytes_min_;
  const std::size_t entry_memory_bytes_;
  const Slice zeros_;  // up to the end of a page, so that its old bytes need not be read before it is written

  std::deque<Staged> staged_;       // all but the last one full
  std::optional<Batch> unwritten_;  // found no room: comes before what is staged
  bool waits_for_room_ = false;     // the flush under way does
  std::size_t staged_bytes_ = 0;
  std::uint64_t staging_file_ = 1;
  // Of the open file, of the staging file, and of later ones. Invariant: they do not fall in this order.
  std::uint32_t file_version_ = kWalVersion;
  std::uint32_t staging_version_ = kWalVersion;
  std::uint32_t wanted_version_ = kWalVersion;
  std::vector<TouchedLog> touched_;  // by the last batch
  std::function<void(BatchBuilder&)> add_notes_;

  std::shared_ptr<env::File> file_;  // file_number_, if open
  std::uint64_t file_number_ = 0;
  std::uint64_t file_end_ = 0;         // of what counts in it
  std::uint64_t file_bytes_held_ = 0;  // Invariant: >= file_end_; what is between is old or zero
  std::uint64_t looked_at_ = 0;        // file_end_ when look_ahead() last did
  std::uint64_t synced_bytes_at_look_ = 0;
  std::uint64_t read_at_ = 0;       // staging_file_ at the last cold read
  std::uint64_t wanted_bytes_ = 0;  // the file is to be lengthened until there
  bool lengthens_after_flush_ = false;
  bool has_reserved_ = false;  // room for the whole file
  bool has_spare_ = false;
  Slice spare_header_;  // that is durable in the spare, if any
  bool gives_back_ = false;
  bool reuses_ = true;
  std::map<std::uint64_t, WalFile> files_;
  std::uint64_t bytes_ = 0;       // of all files
  std::uint64_t entries_ = 0;     // in all files, and staged
  std::uint64_t first_file_ = 1;  // as the newest batch says
  std::uint64_t released_ = 1;    // as the last batch of the next flush will say

  std::uint64_t sequence_ = 1;       // of the next batch
  std::uint64_t synced_below_ = 1;   // Invariant: <= sequence_
  std::uint64_t records_below_ = 0;  // as in WalPosition
  std::optional<FlushMark> mark_;
  std::uint32_t previous_crc_ = 0;
  bool sealed_ = true;
  bool busy_ = false;
  WalPosition before_flush_;  // its file and its bytes, while busy_
  int syncs_left_ = 0;        // of the flush under way
  env::Task flush_done_;
  std::uint64_t syncs_ = 0;
  std::uint64_t synced_bytes_ = 0;
  std::shared_ptr<bool> alive_ = std::make_shared<bool>(true);  // callbacks hold it weakly
};

}  // namespace kontiki::storage
