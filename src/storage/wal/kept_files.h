// KeptFiles: the WAL files that stay when they are emptied, since segments point to the payloads of large
// entries in them: so a large entry is written once. A list beside each file says which payloads of which
// logs segments may point to. When all of these logs have removed theirs the file goes; when less than
// half of it is alive, or after a deletion, the rest of its space is given back. Owned by the Store, used on its shard.
//
// While files are kept at a high rate, those that go are held back to be written over.
//
// The list is durable before anything points to the file, and while it is there the file is never removed or
// used again otherwise. A file may stay too long, but never goes too early. Format: docs/format/kept.md.
#pragma once

#include "env/disk.h"
#include "storage/discarded.h"
#include "storage/file_cache.h"
#include "storage/log.h"
#include "storage/segments/segment_format.h"
#include "storage/wal/wal_format.h"

#include <algorithm>
#include <cstdint>
#include <deque>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <span>
#include <string>
#include <unordered_map>
#include <vector>

namespace kontiki::storage {

// The bytes of a list. None if they do not match their checksum or are another file's.
Slice encode_kept_list(std::uint64_t file, const std::vector<WalPayload>& payloads);
std::optional<std::vector<WalPayload>> decode_kept_list(std::uint64_t file, Bytes bytes);

class KeptFiles {
 public:
  KeptFiles(env::Disk& disk, FileCache& cache, Discarded& discarded, std::string dir, const LogTable& logs)
      : disk_(disk), cache_(cache), discarded_(discarded), dir_(std::move(dir)), logs_(logs) {}

  // Once, before segments are read: finds the kept files.
  Result<void, Error> find();
  // Once, when all logs are known: reads the lists, and removes files that nothing needs any more. One
  // whose list is damaged stays for good, and the log says so.
  // A missing list is made anew from the file's payloads of `payload_bytes_min` and more.
  // The files below `erased_below` have nothing but listed payloads.
  void settle(std::size_t payload_bytes_min, std::uint64_t erased_below);

  // The WAL file `number`, which nothing is written to any more and which is being emptied, is to be kept for
  // `payloads`, in the order of the file. Writes its list; one that is there already counts. Returns the list's
  // file, which the caller syncs, or null if there is no room for it.
  std::shared_ptr<env::File> keep(std::uint64_t number, std::vector<WalPayload> payloads);
  // The file has no entry beside those of its list, and its batches end at this byte.
  void note_all_listed(std::uint64_t number, std::uint64_t end);
  std::string list_path(std::uint64_t number) const;
  // The list that keep() returned last is synced. This makes its name durable.
  void list_synced(std::uint64_t number);
  // Where the payload of an entry stands whose newest record is in `file`, if that was given to list_synced() last
  // and the payload is in its list.
  std::optional<KeptPlace> place_of(std::uint64_t file, LogId log_id, const Entry& entry) const;
  // The WAL files up to this one may be damaged, so they give no more places.
  void distrust(std::uint64_t number) { distrusted_ = std::max(distrusted_, number); }
  // The file has been emptied, durably, and has been given its name.
  void emptied(std::uint64_t number);

  // What the log had up to entry `to` is removed, durably.
  void release(LogId log_id, Index to);
  // All but these entries are. With `hurries`, their space goes back soon, however much else their files hold.
  void release(LogId log_id, std::span<const IndexRange> left, bool hurries);
  void hurry_all();  // for all that was released before
  // Meanwhile newly kept files give back all but their payloads.
  void set_gives_back(bool gives_back) { gives_back_ = gives_back; }
  bool hurries() const { return !hurried_.empty() || !erasing_.empty(); }
  // The files below this number soon lose every byte of a message that is not a live payload.
  void erase_below(std::uint64_t number);
  bool is_erasing() const { return !erasing_.empty() || shrink_->is_under_way; }
  // Returns the logs that have a live payload.
  std::vector<LogId> logs() const;
  // What it had in files before `number` is.
  void release_files(LogId log_id, std::uint64_t number);
  // Gives back the space of what is not alive, of one file, off the shard. Then `done` runs. Does nothing if no file
  // is worth it, or while another one is under way.
  void shrink_one(env::Executor& executor, env::Task done);
  // Once a second. Removes the unused files that the next seconds will not need; all of them unless `may_hold`.
  void upkeep(bool may_hold);
  bool has_unused() const { return !unused_.empty(); }
  // Offers an unused file by its path. `take` renames it, or returns false: then the file is removed.
  void offer_unused(const std::function<bool(const std::string&)>& take);

  std::string path(std::uint64_t number) const;  // of a file that something points to
  std::uint64_t size() const { return files_.size(); }
  std::uint64_t bytes() const;  // that payloads in them take, alive or not

  // A file system gives space back in blocks of this size.
  static constexpr std::uint64_t kBlockBytes = 4096;

 private:
  struct File {
    std::size_t logs = 0;  // the number of its Alives
    std::uint64_t bytes_alive = 0;
    std::uint64_t bytes_held = 0;  // Invariant: >= bytes_alive
    bool is_emptied = false;
    bool lacks_list = false;
    bool is_hurried = false;
    bool is_whole = false;  // this process has written it, and has given none of its space back
    // Bytes of messages may stand beside the live payloads.
    bool has_remains = true;
    // If it is not 0, such bytes stand only from here on, where the file has those of an earlier use.
    std::uint64_t remains_from = 0;
  };
  // The answer of a shrink may outlive the KeptFiles.
  struct Shrink {
    bool is_under_way = false;
    // This file keeps nearly all of its blocks, so it may be written over once the shrink has ended.
    std::optional<std::uint64_t> stays_whole = {};
  };
  struct Alive {  // what a log has in a file; several if held segments leave gaps
    std::uint64_t file = 0;
    Index first;
    Index last;
    std::uint64_t bytes = 0;
  };
  // `leave` adds what stays of an Alive.
  using Leave = std::function<void(const Alive&, std::vector<Alive>&)>;
  void release(LogId log_id, bool hurries, const Leave& leave);
  void hurry(std::uint64_t number);
  void track(std::uint64_t number, const std::vector<WalPayload>& payloads);
  static bool is_wasteful(const File& file) {
    return file.is_emptied && file.bytes_held > 2 * file.bytes_alive;
  }
  bool is_alive(const WalPayload& payload, std::uint64_t number) const;
  void remove(std::uint64_t number);
  std::string unused_path(
      std::uint64_t number) const;  // the name of its list while the file waits for its next use
  void relist(std::uint64_t number, std::size_t payload_bytes_min);
  std::vector<env::ByteRange> dead_ranges(std::uint64_t number, const std::vector<WalPayload>& payloads,
                                          std::uint64_t file_bytes) const;
  std::vector<env::ByteRange> remains(std::uint64_t number, const std::vector<WalPayload>& payloads,
                                      std::uint64_t file_bytes) const;
  Result<std::vector<WalPayload>, Error> read_list(std::uint64_t number);

  env::Disk& disk_;
  FileCache& cache_;
  Discarded& discarded_;
  const std::string dir_;
  const LogTable& logs_;

  std::map<std::uint64_t, File> files_;
  // Invariant: all files that are wasteful. Those of earlier processes come last: most were shrunk by them,
  // which is not known any more.
  std::set<std::uint64_t> wasteful_, found_wasteful_;
  std::set<std::uint64_t> hurried_;  // they come first
  // These come before the hurried ones.
  std::set<std::uint64_t> erasing_;
  bool gives_back_ = false;
  std::shared_ptr<Shrink> shrink_ = std::make_shared<Shrink>();
  std::deque<std::size_t> kept_by_second_{0};            // numbers of files; the present second is the last
  std::size_t wanted_ = 0;                               // unused files that may wait for their next use
  std::deque<std::uint64_t> unused_;                     // they have no list any more. Bound: wanted_
  std::unordered_map<LogId, std::vector<Alive>> alive_;  // by file, since these are kept in their order
  std::uint64_t distrusted_ = 0;
  std::uint64_t current_ = 0;                                                // given to list_synced() last
  std::unordered_map<LogId, std::unordered_map<Index, WalPayload>> places_;  // in it
};

}  // namespace kontiki::storage
