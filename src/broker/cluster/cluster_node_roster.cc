// ClusterNode: takes rosters from the metadata and from other brokers, and acts on what they say of this broker. See
// "After the founding" in docs/design/consensus.md.
#include "base/check.h"
#include "base/log.h"
#include "broker/cluster/cluster_node.h"
#include "broker/cluster/controller.h"
#include "broker/cluster/small_file.h"
#include "multiraft/peers/abandonment.h"

#include <fmt/format.h>

#include <algorithm>
#include <memory>
#include <string>
#include <utility>
#include <vector>

namespace kontiki::broker {
namespace {

using multiraft::Roster;

multiraft::SharedRoster roster_of(const metadata::Cluster& cluster) {
  using metadata::Seeds;
  Roster roster{.cluster_id = cluster.cluster_id(), .index = cluster.applied()};
  const auto address_of = [](const std::string& text) {
    return env::parse_address(text).value_or(env::Address{});
  };
  std::vector<std::string> addresses;
  for (const metadata::KeptSeed& seed : cluster.seeds()) {
    const NodeId slot = Seeds::member(static_cast<std::int32_t>(addresses.size()));
    if (seed.broker == kNoNode) roster.members.push_back({.slot = slot, .address = address_of(seed.address)});
    addresses.push_back(seed.address);
  }
  const auto seeds = Seeds::of(addresses);
  CHECK(seeds.has_value(), "the metadata keeps only a valid list");
  roster.seeds_hash = seeds->hash();
  roster.seeds = static_cast<std::uint16_t>(seeds->size());
  for (const auto& [id, node] : cluster.nodes())
    roster.members.push_back({node.seed_slot == metadata::kNoSlot ? id : Seeds::member(node.seed_slot), id,
                              address_of(node.peer_address), node.incarnation});
  for (const metadata::RetiredFolder& one : cluster.retired_folders())
    roster.retired.push_back({one.folder, one.is_removed});
  return std::make_shared<const Roster>(std::move(roster));
}

// The file keeps the broker from serving after a restart, while the recovered cluster may be out of reach.
[[noreturn]] void end_as_abandoned(env::Disk& disk, const std::string& dir, const Uuid& recovered) {
  const auto written =
      replace_small_file(disk, dir, multiraft::kAbandonedName, Slice::copy_of(recovered.text()));
  if (!written)
    log(LogLevel::kError, "Cannot write {}/{}: {}.", dir, multiraft::kAbandonedName,
        env::to_string(written.error()));
  fatal(Reason::kDataMismatch, multiraft::abandonment_text(dir));
}

}  // namespace

void ClusterNode::follow_roster(Metadata state) {
  const metadata::Cluster& cluster = shards_[0]->cluster();
  if (cluster.seeds().empty() || cluster.cluster_id().is_zero()) return;
  const multiraft::SharedRoster roster = roster_of(cluster);
  // The past may tell of another folder of this broker, which had another name.
  const bool is_first = node_->admission().roster() == nullptr;
  if (is_first && state == Metadata::kPerhapsOld && !roster->lists(options_.node_id, node_->incarnation()))
    return;
  take_roster(roster);
}

void ClusterNode::roster_offered(const multiraft::SharedRoster& roster, multiraft::RosterSource source) {
  if (node_->admission().is_abandoned_by(*roster, source))
    end_as_abandoned(disk_, options_.data_dir, roster->cluster_id);
  if (belongs_to(*roster, source) && !comes_from_copy(*roster)) take_roster(roster);
}

// Copies of folders have the cluster's id, and may have gone on with a history of their own.
bool ClusterNode::comes_from_copy(const Roster& roster) {
  const auto& admitted = node_->admission().admitted();
  if (admitted == nullptr || roster.index <= admitted->roster->index) return false;
  // A registered folder leaves only by its retirement.
  const Uuid& folder = node_->incarnation();
  if (admitted->roster->lists(options_.node_id, folder) && !roster.lists(options_.node_id, folder) &&
      roster.retirement(folder) == nullptr)
    return true;
  // A folder does not move while it runs.
  const std::vector<NodeId> alive = node_->alive();
  return std::ranges::any_of(admitted->roster->members, [&](const Roster::Member& one) {
    const bool runs_there = one.broker == options_.node_id
                                ? one.address == options_.peer && one.folder == folder
                                : std::ranges::binary_search(alive, one.broker) &&
                                      admitted->has(one.slot, one.address, one.folder);
    return runs_there && roster.lists(one.broker, one.folder) &&
           roster.member(one.broker)->address != one.address;
  });
}

bool ClusterNode::belongs_to(const Roster& roster, multiraft::RosterSource source) {
  if (!node_->cluster_id().is_zero()) return roster.cluster_id == node_->cluster_id();
  if (roster.lists(options_.node_id, node_->incarnation())) return true;
  const Roster::Member* own = roster.member(options_.node_id);
  const bool has_same_seeds = roster.seeds_hash == seeds_.hash();
  // A cluster may connect to an address that it once had. That alone makes no new broker its member.
  if (controller().replica().core().in_doubt())
    return has_same_seeds || source == multiraft::RosterSource::kCalled ||
           (!options_.node.may_found && own != nullptr && own->address == options_.peer);
  // A seed that has founded a second cluster, which has no id yet, must not bring its log into the first.
  const bool is_late_founder =
      own == nullptr && roster.slot_for(options_.node_id, options_.peer) != options_.node_id;
  return has_same_seeds && (joins() || !options_.node.may_found || is_late_founder);
}

void ClusterNode::take_roster(const multiraft::SharedRoster& roster) {
  multiraft::Admission& admission = node_->admission();
  const multiraft::SharedRoster known = admission.roster();
  if (known != nullptr && (roster->cluster_id != known->cluster_id || roster->index <= known->index)) return;
  const Roster::Retired* retired = roster->retirement(node_->incarnation());
  if (retired != nullptr) renew_folder(*retired);

  const NodeId slot = roster->slot_for(options_.node_id, options_.peer);
  const bool is_renamed = slot != admission.self_slot() || roster->seeds != founders();
  if (retired == nullptr && !controller().replica().core().in_doubt()) {
    // Its votes were given under another name, or to members that had other names. A start mends both.
    const bool had_other_list =
        known == nullptr && roster->seeds_hash != seeds_.hash() && node_->alive().size() > 1;
    if (had_other_list || (is_renamed && !(joins() && slot == options_.node_id))) end_for_restart(roster);
  }
  if (known == nullptr && controller().replica().core().in_doubt())
    log(LogLevel::kInfo, "This broker joins cluster {}.", roster->cluster_id.text());
  admission.set_roster(roster);
  if (is_renamed || retired != nullptr) {
    admission.restart_replica(metadata::Seeds::configuration(roster->seeds));
    if (joins()) keep_number_of_seeds();
  }
  if (known == nullptr || !known->has_same_brokers(*roster))
    keep_cluster({.id = roster->cluster_id, .joined = {}, .roster = roster});
}

// The folder comes back only if the operator has allowed it, and then as a new one.
void ClusterNode::renew_folder(const Roster::Retired& retired) {
  if (controller().registered() || !(retired.is_removed ? options_.rejoin : options_.accept_old_copy))
    fatal(Reason::kDataMismatch,
          retired.is_removed
              ? fmt::format(
                    "Broker {} was removed from the cluster. Its partitions are on other brokers. To add it "
                    "again, start it with an empty data folder, or with --rejoin true.",
                    options_.node_id.value)
              : fmt::format(
                    "{} is an old copy of this broker's data folder: another folder has taken its place as "
                    "broker {}. Start this broker with an empty folder, and with another --node-id if that "
                    "one runs. If this folder has partitions that no other broker has, stop that one, and "
                    "start this one with --accept-old-copy true.",
                    options_.data_dir, options_.node_id.value));
  const Uuid before = std::exchange(identity_.incarnation, Uuid::random(shards_[0]->prng()));
  if (const auto written = write_identity(disk_, options_.data_dir, identity_); !written)
    fatal(written.error().reason, written.error().message);
  Uuid incarnation = node_->incarnation();  // the stores' ids are mixed into it
  for (std::size_t i = 0; i < incarnation.bytes.size(); ++i)
    incarnation.bytes[i] ^= static_cast<std::uint8_t>(before.bytes[i] ^ identity_.incarnation.bytes[i]);
  node_->set_incarnation(incarnation);
  log(LogLevel::kWarning, "The data folder {} was {}. It joins the cluster again, as {} allows.",
      options_.data_dir, retired.is_removed ? "removed" : "replaced",
      retired.is_removed ? "--rejoin" : "--accept-old-copy");
}

void ClusterNode::end_for_restart(const multiraft::SharedRoster& roster) {
  const auto written = write_known_cluster(disk_, options_.data_dir,
                                           {.id = roster->cluster_id, .joined = {}, .roster = roster});
  if (!written) fatal(written.error().reason, written.error().message);
  fatal(
      Reason::kDataMismatch,
      fmt::format("This broker was started with other seeds than those that founded cluster {}, and its data "
                  "folder did not know them. It does now: start the broker again, with the same flags.",
                  roster->cluster_id.text()));
}

}  // namespace kontiki::broker
