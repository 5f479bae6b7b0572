#include "recovery/folder.h"

#include "metadata/names.h"
#include "multiraft/peers/abandonment.h"
#include "recovery/held_files.h"
#include "recovery/holes.h"
#include "recovery/partition_copy.h"

#include <fmt/format.h>

#include <algorithm>
#include <set>
#include <utility>

namespace kontiki::recovery {
namespace {

Outcome<Shard> open_shard(env::Disk& disk, std::string dir) {
  if (storage::FileSwap::is_pending(disk, storage::salvage_of(dir)))
    return failed(Problem::Kind::kUsage,
                  fmt::format("the broker was ended while it repaired {}. Start it once, and stop it", dir));
  auto found = storage::survey_store(disk, dir, 0);
  if (!found) return failed(found.error());
  std::map<LogId, Doubt> doubts;
  for (const auto& [log_id, one] : found->logs)
    if (one.state.hard.doubt.open) doubts.emplace(log_id, one.state.hard.doubt);
  const auto earlier = storage::read_salvaged(disk, dir, doubts);
  if (!earlier) return failed(earlier.error());
  for (const auto& [log_id, remains] : *earlier) {
    storage::Remains& all = found->remains[log_id];
    all.state = found->logs.at(log_id).state;
    const Offset end = std::max(all.end, remains.end);
    all.add(remains, doubts.at(log_id));
    all.end = end;
  }
  return Shard{std::move(dir), std::move(*found)};
}

Copy copy_of(const LogSource& source, const Scan& scan) {
  Copy copy{.term = source.state.hard.term,
            .start = source.state.start.index,
            .last = scan.last,
            .in_doubt = source.state.hard.doubt.open,
            .lacks_state = source.lacks_state(),
            .members = scan.members,
            .known_end =
                source.known_end == kNoOffset ? kNoOffset : std::max(source.known_end, scan.last.next_offset),
            .unsure_from = scan.last.next_offset};
  copy.lost = lost_in(scan);
  // The peers can bring a missing segment, whose entries are among the lost ones.
  const auto has_damaged_header = [&](const storage::SegmentFile& file) {
    return !file.header && source.disk->open(file.path, env::OpenMode::kRead);
  };
  // A broker mends a cut segment by itself if the footer of its index tells its length.
  const auto fails_a_start = [&](const storage::SegmentFile& file) {
    return source.cut.contains(file.first) && (file.first == source.state.end.first || !file.footer);
  };
  copy.is_broken = copy.lacks_state || std::ranges::any_of(source.segments, has_damaged_header) ||
                   (copy.lost.empty() && std::ranges::any_of(source.segments, fails_a_start));
  return copy;
}

Outcome<Copy> report_partition(LogSource source) {
  const auto examined = PartitionCopy::examine(std::move(source));
  if (!examined) return unexpected(examined.error());
  Copy copy = copy_of(examined->source, examined->scan);
  if (examined->passed) copy.lost.insert(copy.lost.begin(), *examined->passed);
  const auto held = find_lost_held(examined->source);
  if (!held) return unexpected(held.error());
  copy.lost.insert(copy.lost.begin(), held->begin(), held->end());
  copy.is_broken |= !held->empty() || examined->passed;
  copy.unsure_from = examined->unsure_from;
  copy.open = open_transactions(examined->state.transactions().known());
  return copy;
}

// The metadata of this broker may have lost the log's topic. A coordinator has no records.
Outcome<bool> has_records(const LogSource& source) {
  bool found = source.state.start.next_offset > Offset(0);
  const auto walked = source.walk(
      Index(0), [&](const Entry& entry, bool) { found |= entry.header.next_offset() > Offset(0); });
  if (!walked) return unexpected(walked.error());
  return found;
}

Outcome<Copy> report_log(const Folder& folder, LogId log_id) {
  auto source = folder.source(log_id);
  if (!source) return unexpected(source.error());
  const auto ref = folder.metadata.cluster.partition(log_id);
  const LogKind kind = ref ? kind_of_topic(ref->topic->name) : LogKind::kPartition;
  const auto is_partition = ref ? Outcome<bool>(kind == LogKind::kPartition) : has_records(*source);
  if (!is_partition) return unexpected(is_partition.error());
  if (*is_partition) return report_partition(std::move(*source));
  const auto scan = scan_log(*source, nullptr);
  if (!scan) return unexpected(scan.error());
  Copy copy = copy_of(*source, *scan);
  if (log_id == kMetadataLog) {
    copy.last = folder.metadata.last;
    copy.state = folder.metadata.cluster.snapshot();
  } else if (kind == LogKind::kGroups) {
    const auto groups = replay_groups(*source);
    if (!groups) return unexpected(groups.error());
    copy.open = open_transactions(groups->transactions());
  } else if (kind == LogKind::kTransactions) {
    const auto transactions = replay_transactions(*source);
    if (!transactions) return unexpected(transactions.error());
    copy.state = transactions->snapshot();
  }
  return copy;
}

}  // namespace

LogKind kind_of_topic(const std::string& name) {
  if (name == metadata::kGroupsTopic) return LogKind::kGroups;
  return name == metadata::kTransactionsTopic ? LogKind::kTransactions : LogKind::kPartition;
}

Outcome<broker::Identity> identity_of(env::Disk& disk, const std::string& dir) {
  const auto identity = broker::read_identity(disk, dir);
  if (!identity) return failed(Problem::Kind::kDisk, identity.error().message);
  if (!*identity)
    return failed(Problem::Kind::kNotFound, fmt::format("{} is no data folder of a broker", dir));
  if ((*identity)->node_id == kNoNode)
    return failed(
        Problem::Kind::kDamaged,
        fmt::format("{}/identity is damaged. Start the broker once, which writes it anew, and stop it", dir));
  return **identity;
}

Outcome<Folder> Folder::open(env::Disk& disk, const std::string& dir) {
  const auto identity = identity_of(disk, dir);
  if (!identity) return unexpected(identity.error());
  if (disk.open(dir + "/" + multiraft::kAbandonedName, env::OpenMode::kRead))
    return failed(Problem::Kind::kUsage, multiraft::abandonment_text(dir));
  Folder folder{.disk = &disk, .dir = dir, .identity = *identity, .is_alone = identity->seeds <= 1};
  std::set<LogId> logs;
  for (std::size_t i = 0; i < identity->shards; ++i) {
    auto shard = open_shard(disk, fmt::format("{}/shard-{}", dir, i));
    if (!shard) return unexpected(shard.error());
    for (const auto& [log_id, found] : shard->found.logs) logs.insert(log_id);
    folder.shards.push_back(std::move(*shard));
  }
  // Only the metadata tells whether brokers have joined the only seed.
  for (bool is_settled = false; !is_settled;) {
    const auto source = folder.source(kMetadataLog);
    auto replayed = source ? replay_metadata(*source, logs) : unexpected(source.error());
    if (!replayed) return unexpected(replayed.error());
    folder.metadata = std::move(*replayed);
    is_settled = !folder.is_alone || folder.metadata.cluster.nodes().size() <= 1;
    folder.is_alone &= is_settled;
  }
  if (const auto roster = broker::read_known_cluster(disk, dir).roster;
      roster && folder.metadata.cluster.nodes().empty())
    folder.is_alone &= roster->members.size() == 1;
  return folder;
}

Outcome<LogSource> Folder::source(LogId log_id) const {
  const auto ref = metadata.cluster.partition(log_id);
  const bool has_one_replica = ref ? ref->info().replicas == metadata::Replicas{identity.node_id} : is_alone;
  auto opened = LogSource::open(*disk, shards[log_id.value % shards.size()], log_id, has_one_replica);
  if (const auto lent = borrowed.find(log_id); opened && lent != borrowed.end())
    opened->borrowed = lent->second;
  return opened;
}

Outcome<Copy> Folder::report(LogId log_id) const {
  return report_log(*this, log_id);
}

Outcome<Report> Folder::report() const {
  Report made{
      .broker = identity.node_id, .folder = identity.incarnation, .cluster = metadata.cluster.cluster_id()};
  if (made.cluster.is_zero()) made.cluster = broker::read_known_cluster(*disk, dir).id;
  for (const Shard& shard : shards)
    for (const auto& [log_id, found] : shard.found.logs) {
      auto copy = report_log(*this, log_id);
      if (!copy) return unexpected(copy.error());
      made.copies.emplace(log_id, std::move(*copy));
    }
  return made;
}

}  // namespace kontiki::recovery
