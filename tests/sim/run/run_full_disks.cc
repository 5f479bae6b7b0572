// Run: the fault disk-stays-full. A backlog fills disks of a fixed size, and nothing but the brokers' own deletions
// makes room. Workers reject its first record, so a dead letter has to be written before anything can be deleted.

#include "broker/cluster/health/disk_watch.h"
#include "sim/run/run.h"

#include <fmt/format.h>

#include <algorithm>
#include <map>
#include <ranges>

namespace kontiki::sim {
namespace {

constexpr const char* kBacklog = "backlog";  // the topic and its group
constexpr const char* kOtherProgramsFile = "/data/other";
constexpr std::uint64_t kDiskMoreBytes = 32u << 20;  // than the broker has used so far
constexpr std::size_t kFoldersShown = 8;

std::string largest_folders(SimDisk& disk) {
  std::map<std::string, std::size_t> bytes;
  for (const std::string& file : disk.files())
    bytes[file.substr(0, file.rfind('/'))] += disk.contents(file)->size();
  std::multimap<std::size_t, std::string, std::greater<>> by_size;
  for (const auto& [folder, size] : bytes) by_size.emplace(size, folder);
  std::string out = fmt::format("{} KiB free", disk.space("/data").value().usable_bytes >> 10);
  for (const auto& [size, folder] : by_size | std::views::take(kFoldersShown))
    out += fmt::format(", {} KiB in {}", size >> 10, folder);
  return out;
}

}  // namespace

// Another program takes the rest of the disk.
void Run::leave_free(std::size_t i, std::uint64_t bytes) {
  SimDisk& disk = cluster_.node(i).disk();
  const std::uint64_t free_bytes = disk.space("/data").value().usable_bytes;
  if (free_bytes <= bytes) return;
  const auto file = disk.open(kOtherProgramsFile, env::OpenMode::kCreate);
  CHECK(file && (*file)->truncate((*file)->size().value() + free_bytes - bytes));
}

std::size_t Run::full_disks() {
  std::size_t count = 0;
  for (std::size_t i = 0; i < plan_.nodes; ++i)
    if (cluster_.runs(i) && cluster_.broker(i).disk_watch().room() != multiraft::DiskRoom::kEnough) ++count;
  return count;
}

bool Run::fill_disks_and_work_them_off() {
  Prng prng(sim_.prng().next());
  const metadata::Configs configs{{"retention.unfinished", "true"}, {"retention.bytes", "0"}};
  if (!create_queue(kBacklog, 1, configs, {kBacklog}) || !set_up_share_group(kBacklog, false)) return false;

  const std::size_t replicas = std::min<std::size_t>(plan_.nodes, 3);
  const std::uint64_t backlog_bytes = 3 * plan_.node.storage.wal_bytes_max * plan_.shards + (2u << 20);
  const bool has_smaller_disk = replicas == 3 && prng.chance(1, 2);  // its replica falls behind
  std::vector<broker::DiskFloors> floors;
  for (std::size_t i = 0; i < replicas; ++i) {
    const std::uint64_t disk_bytes = cluster_.node(i).disk().bytes_used() + kDiskMoreBytes;
    cluster_.node(i).disk().set_capacity(disk_bytes);
    floors.push_back(broker::DiskFloors::of(disk_bytes, plan_.shards, plan_.node));
    leave_free(i, floors[i].little_bytes + backlog_bytes / (has_smaller_disk && i == 2 ? 2 : 1));
  }
  watch_.note("fault: the disks have a fixed size, and a backlog fills them");
  faults_.count(FaultKind::kDiskStaysFull);

  SimNode& host = *client_nodes_.back();
  const Producer::Options producer{.number = static_cast<int>(producers_.size()),
                                   .topic = kBacklog,
                                   .idempotent = true,
                                   .in_flight_max = 2,
                                   .pause_us = 30'000,
                                   .records_max = 4,
                                   .value_bytes_max = 20'000};
  producers_.push_back(std::make_unique<Producer>(host, bootstrap(), prng.next(), watch_, producer));
  producers_.back()->begin();
  // At first the write-ahead logs give some room back.
  const auto is_full = [&] { return 2 * full_disks() >= replicas; };
  if (!run_until(is_full, kLivenessUs) || !run_for(5 * kSecond) || !run_until(is_full, kLivenessUs)) {
    watch_.verdicts.stuck("full disks", "the backlog does not fill the disks");
    return false;
  }
  producers_.back()->finish();
  if (prng.chance(1, 2)) {
    watch_.note("fault: another program takes a part of the reserve");
    for (std::size_t i = 0; i < replicas; ++i) leave_free(i, floors[i].reserve_bytes * 9 / 10);
  }

  // A replica that falls behind may have no room for the waiting jobs of the others.
  const std::int64_t waits_every = !has_smaller_disk && prng.chance(1, 2) ? 16 : 0;
  if (waits_every > 0 && !let_jobs_wait(kBacklog)) return false;
  for (int i = 0; i < 2; ++i) {
    const ShareMember::Options member{.number = static_cast<int>(share_members_.size()),
                                      .group = kBacklog,
                                      .topics = {kBacklog},
                                      .rejects_first = true,
                                      .waits_every = waits_every};
    share_members_.push_back(std::make_unique<ShareMember>(host, bootstrap(), prng.next(), watch_, member));
    share_members_.back()->begin();
    if (waits_every > 0) share_members_.back()->finish();
  }
  if (!run_for(static_cast<std::int64_t>(prng.below(4 * kSecond)))) return false;
  if (prng.chance(1, 2)) {
    const std::size_t i = prng.below(replicas);
    watch_.note(fmt::format("fault: crash of n{}", i));
    cluster_.crash(i);
    faults_.restart(i);
  }
  if ((waits_every > 0 && !shrink_and_purge(kBacklog, waits_every)) || !settle()) {
    for (std::size_t i = 0; i < replicas; ++i)
      watch_.note(fmt::format("n{} has {}", i, largest_folders(cluster_.node(i).disk())));
    return false;
  }
  // A simulated loss of power brings back deleted files, even if others have taken their place.
  watch_.exemptions.grant(Exemption::kPowerLossOnFullDisk);
  for (std::size_t i = 0; i < replicas; ++i) cluster_.node(i).disk().set_capacity(std::nullopt);
  return true;
}

}  // namespace kontiki::sim
