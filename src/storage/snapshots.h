// Snapshots: one file per log with the state of its state machine (docs/format/snapshot.md). A new one is
// written beside the old one, synced off the shard and renamed over it. Owned by the Store.
#pragma once

#include "env/disk.h"
#include "env/executor.h"
#include "storage/log.h"
#include "storage/store.h"

#include <memory>
#include <optional>
#include <unordered_map>
#include <vector>

namespace kontiki::storage {

inline constexpr std::size_t kSnapshotHeaderBytes = 64;

struct SnapshotHeader {
  std::uint32_t version = 0;
  LogId log_id;
  Index applied;
  std::uint64_t bytes = 0;
  std::uint32_t crc = 0;  // of the state
};
Slice encode_snapshot_header(const SnapshotHeader& header);
std::optional<SnapshotHeader> decode_snapshot_header(Bytes bytes);
// None if the file is missing.
Result<std::optional<Store::Snapshot>, Error> read_snapshot_file(env::Disk& disk, const std::string& path,
                                                                 LogId log_id);

class Snapshots {
 public:
  Snapshots(env::Disk& disk, env::Executor& executor, std::string dir, LogTable& logs)
      : disk_(disk), executor_(executor), dir_(std::move(dir)), logs_(logs) {}

  // While one is being written the newest further one waits; those between are never written, but answered
  // with it. One that finds no room on the disk waits until there is some.
  void save(LogId log_id, Index applied, const Slice& state, env::Task done);
  Result<std::optional<Store::Snapshot>, Error> load(LogId log_id);
  void sync_name(LogId log_id);  // of the one that was found at the start, and of its folder
  // The log's folder is gone: what is on its way is dropped, and its tasks do not run.
  void forget(LogId log_id) { requests_.erase(log_id); }
  void remove_leftover(LogId log_id);  // of an interrupted save, at recovery

 private:
  struct Request {
    std::uint64_t number = 0;
    Index applied;
    Slice state;
    std::vector<env::Task> done;
  };
  std::string folder_of(LogId log_id) const { return dir_ + "/" + std::to_string(log_id.value); }
  void write(LogId log_id);
  bool write_beside(Log& owner, const Request& request, const std::string& path,
                    std::shared_ptr<env::File>& file);  // false: no room
  void written(LogId log_id, std::uint64_t number, bool new_folder);

  env::Disk& disk_;
  env::Executor& executor_;
  const std::string dir_;
  LogTable& logs_;
  std::unordered_map<LogId, std::vector<Request>> requests_;  // being written, and perhaps the next
  std::uint64_t last_number_ = 0;
  std::shared_ptr<bool> alive_ = std::make_shared<bool>(true);
};

}  // namespace kontiki::storage
