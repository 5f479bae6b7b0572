#include "recovery/lost_metadata.h"

#include "metadata/levels.h"
#include "metadata/recovery.h"
#include "metadata/seeds.h"
#include "storage/wal/flush_mark.h"

#include <string>
#include <utility>
#include <vector>

namespace kontiki::recovery {
namespace {

// It has no broker if the folder does not tell who they are.
metadata::Cluster stand_in_metadata(const Folder& folder) {
  metadata::Cluster cluster;
  const auto apply = [&](metadata::CommandBody body) {
    const metadata::Command command{Uuid(), std::move(body)};
    cluster.apply(entry_after(cluster.applied(), Term(1), EntryKind::kCommand, metadata::encode(command)));
  };
  const multiraft::SharedRoster roster = broker::read_known_cluster(*folder.disk, folder.dir).roster;
  std::vector<multiraft::Roster::Member> members;
  if (roster != nullptr)
    members = roster->members;
  else if (folder.is_alone)
    members.push_back(
        {metadata::Seeds::member(0), folder.identity.node_id, {"unknown", 1}, folder.identity.incarnation});
  std::vector<std::string> addresses;
  for (const multiraft::Roster::Member& member : members) {
    if (metadata::Seeds::is_slot(member.slot)) addresses.push_back(member.address.text());
    if (member.broker == kNoNode) continue;
    // Each broker registers its address for clients at its start.
    metadata::RegisterNode known;
    known.node.id = member.broker;
    known.node.incarnation = member.folder;
    known.node.host = "unknown";
    known.node.port = 1;
    known.node.peer_address = member.address.text();
    known.node.seed_slot = metadata::Seeds::slot(member.slot);
    apply(std::move(known));
  }
  cluster.recover({.skipped_producer_ids = metadata::kUsedProducerIdsMax});
  apply(metadata::RaiseLevel{metadata::kLevelMin});
  // Flush marks are as old as schemas, so the records of such a folder may have schema ids.
  if (storage::has_flush_mark(*folder.disk, folder.shards.front().dir + "/wal"))
    cluster.recover({.lacks_all_schemas = true});
  if (roster == nullptr) return cluster;
  if (const auto seeds = metadata::Seeds::of(addresses); seeds && seeds->hash() == roster->seeds_hash)
    apply(metadata::KeepSeeds{seeds->addresses()});
  return cluster;
}

}  // namespace

void add_stand_in_metadata(const Folder& folder, Report& report) {
  if (!folder.metadata.cluster.nodes().empty() ||
      report.copies.upper_bound(kMetadataLog) == report.copies.end())
    return;
  Copy& copy = report.copies.try_emplace(kMetadataLog, Copy{.in_doubt = true}).first->second;
  copy.lacks_state = true;
  copy.state = stand_in_metadata(folder).snapshot();
}

}  // namespace kontiki::recovery
