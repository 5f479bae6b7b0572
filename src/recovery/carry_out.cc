// carry_out: writes the new files of all folders first, and changes none unless all have found room. See "All or nothing" in
// docs/design/repair.md.
#include "broker/cluster/health/disk_watch.h"
#include "recovery/recovery.h"
#include "recovery/rewrite_folder.h"
#include "storage/codec.h"
#include "storage/file_swap.h"

#include <fmt/format.h>

#include <cstdint>
#include <memory>
#include <string>
#include <vector>

namespace kontiki::recovery {
namespace {

using storage::FileSwap;
using storage::require;

constexpr std::uint64_t kMebibyte = 1U << 20;
constexpr std::uint64_t kStartRoomBytes = kMebibyte;  // for the indexes and small files that a start writes

broker::KnownCluster known_cluster_after(env::Disk& disk, const std::string& dir, const Plan& plan) {
  broker::KnownCluster known = broker::read_known_cluster(disk, dir);
  known.id = plan.metadata.cluster_id();
  // The surviving metadata ends before it kept the seeds. It would never renew this roster, so the flags count again.
  if (plan.metadata.seeds().empty()) known.roster = nullptr;
  return known;
}

void fill_file(storage::NewFile file, const Slice& bytes) {
  file.add(bytes);
  file.finish();
}

class FolderChanges {
 public:
  FolderChanges(env::Disk& disk, const Recovery& recovery)
      : disk_(disk), case_(recovery.the_case), plan_(recovery.plan) {}
  Outcome<void> run(const std::vector<std::string>& folders);

 private:
  struct Change {
    std::string dir;
    env::DiskSpace before;
    std::uint64_t kept_free_bytes = 0;
    std::unique_ptr<FileSwap> swap = {};
  };

  Outcome<void> add_unless_done(const std::string& dir);
  Outcome<void> stage(Change& change);
  std::uint64_t room_for_broker(const env::DiskSpace& before, std::size_t shards) const;
  void end_unless_staged(const Change& change);
  void keep_brokers_out(const std::string& dir);
  void remove_case(const std::string& dir);
  void withdraw();

  env::Disk& disk_;
  const Case& case_;
  const Plan& plan_;
  std::vector<Change> changes_;  // of the folders that are still as they were
};

Outcome<void> FolderChanges::add_unless_done(const std::string& dir) {
  if (auto finished = FileSwap::finish(disk_, staging_in(dir)); !finished) return failed(finished.error());
  if (!FileSwap::is_complete(disk_, aside_in(dir, plan_.id))) {
    const auto space = disk_.space(dir);
    if (!space) return failed(storage::io_error("find the free room of", dir, space.error()));
    changes_.push_back({dir, *space});
    return {};
  }
  if (!disk_.open(case_path(dir), env::OpenMode::kRead)) return {};
  // The swap of an older release lacks these two steps.
  if (!plan_.is_local)
    if (auto written = broker::write_known_cluster(disk_, dir, known_cluster_after(disk_, dir, plan_));
        !written)
      return failed(Problem::Kind::kDisk, written.error().message);
  remove_case(dir);
  return {};
}

// A broker that takes messages now must do so afterwards, too.
std::uint64_t FolderChanges::room_for_broker(const env::DiskSpace& before, std::size_t shards) const {
  multiraft::NodeOptions defaults;
  broker::fit_logs(defaults, shards, before.total_bytes);
  const std::uint64_t floor = broker::DiskFloors::of(before.total_bytes, shards, defaults).little_bytes;
  const bool takes_messages = !plan_.is_metadata_forced && before.usable_bytes >= floor;
  return kStartRoomBytes + (takes_messages ? floor : 0);
}

Outcome<void> FolderChanges::stage(Change& change) {
  const std::string& dir = change.dir;
  auto folder = Folder::open(disk_, dir);
  if (!folder) return unexpected(folder.error());
  for (const auto& [log_id, filled] : case_.filled)
    if (filled.keeper == folder->identity.node_id) folder->borrowed[log_id] = filled.entries;
  change.swap = std::make_unique<FileSwap>(disk_, staging_in(dir), aside_in(dir, plan_.id));
  FileSwap& swap = *change.swap;
  if (auto rewritten = rewrite_folder(*folder, plan_, swap); !rewritten) return rewritten;
  if (!plan_.is_local)
    fill_file(swap.add(dir + "/cluster"),
              broker::encode_known_cluster(known_cluster_after(disk_, dir, plan_)));
  fill_file(swap.add_note(kReportsName), encode(case_));
  swap.move(case_path(dir), staging_in(dir) + "/" + kReportsName);
  swap.seal();
  // The folders may share a disk.
  change.kept_free_bytes =
      swap.rename_bytes() * changes_.size() + room_for_broker(change.before, folder->shards.size());
  return {};
}

void FolderChanges::end_unless_staged(const Change& change) {
  storage::StagedWrites writes = change.swap->seal();
  const auto space = disk_.space(change.dir);
  if (!space) writes.note(unexpected(space.error()), "find the free room of", change.dir);
  if (!writes.failure && space->usable_bytes >= change.kept_free_bytes) return;
  withdraw();
  if (const auto& failure = writes.failure; failure && failure->error != env::DiskError::kNoSpace)
    fatal(Reason::kDiskFailed,
          fmt::format(
              "cannot {} {}: {}. This run has changed nothing. Check the disk, and run the command again",
              failure->action, failure->path, env::to_string(failure->error)));
  fatal(
      Reason::kDiskFull,
      fmt::format(
          "the recovery of {} needs {} MiB for new files, and {} MiB must stay free. The disk has {} MiB free{}. "
          "This run has changed nothing. Make room, or copy the folder to a larger disk, and run the command again",
          change.dir, writes.bytes / kMebibyte + 1, change.kept_free_bytes / kMebibyte + 1,
          change.before.usable_bytes / kMebibyte, changes_.size() > 1 ? " for all folders on it" : ""));
}

void FolderChanges::keep_brokers_out(const std::string& dir) {
  const std::string staged = staging_in(dir) + "/" + kReportsName;
  require(disk_.rename(staged, case_path(dir)), "rename", staged);
  for (const std::string& folder : {dir, staging_in(dir)})
    require(disk_.sync_dir(folder), "sync the folder", folder);
}

void FolderChanges::remove_case(const std::string& dir) {
  const auto removed = disk_.remove(case_path(dir));
  if (!removed && removed.error() != env::DiskError::kNotFound) require(removed, "remove", case_path(dir));
  require(disk_.sync_dir(dir), "sync the folder", dir);
}

// The case of an interrupted run stays if another survivor may have changed.
void FolderChanges::withdraw() {
  for (const Change& change : changes_) {
    require(disk_.remove_all(staging_in(change.dir)), "remove", staging_in(change.dir));
    if (changes_.size() == case_.reports.size()) remove_case(change.dir);
  }
}

Outcome<void> FolderChanges::run(const std::vector<std::string>& folders) {
  for (const std::string& dir : folders)
    if (auto added = add_unless_done(dir); !added) return added;
  for (Change& change : changes_)
    if (auto staged = stage(change); !staged) {
      withdraw();
      return staged;
    }
  for (const Change& change : changes_) end_unless_staged(change);
  // No one rename decides for several folders. So each of them has the case before the first one changes.
  if (changes_.size() > 1)
    for (const Change& change : changes_) keep_brokers_out(change.dir);
  for (const Change& change : changes_)
    if (auto swapped = change.swap->commit(); !swapped) return failed(swapped.error());
  return {};
}

}  // namespace

Outcome<void> carry_out(env::Disk& disk, const std::vector<std::string>& folders, const Recovery& recovery) {
  return FolderChanges(disk, recovery).run(folders);
}

}  // namespace kontiki::recovery
