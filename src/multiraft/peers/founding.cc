#include "multiraft/peers/founding.h"

#include "base/bytes_io.h"
#include "base/check.h"
#include "base/fnv.h"
#include "base/log.h"
#include "multiraft/node.h"
#include "multiraft/shard_parts.h"
#include "storage/repair/recover_advice.h"

#include <fmt/format.h>

#include <algorithm>
#include <string>
#include <utility>

namespace kontiki::multiraft {
namespace {

constexpr std::uint32_t kTicksBetweenWarnings = 100;
// A seed that is the only one has nobody to ask. If it has lost its data, brokers that joined it mostly come
// back to it within this time, which is longer than they take between two attempts. But they may be down, or
// look for its name in vain: who wants to be sure starts it with --join.
constexpr std::uint32_t kTicksAlone = 30;
// Several seeds may all have lost their data while their votes are on other brokers. Those connect again within this time.
constexpr std::uint32_t kTicksInCompany = 10;
constexpr std::uint32_t kTicksOfFormerCluster = 100;        // several attempts of its brokers to connect
constexpr std::uint64_t kNameBit = std::uint64_t{1} << 63;  // not in the token of another doubt

// Of all seeds' folders, the same on every seed. Neither "none" nor "unnamed".
std::uint64_t name_of(std::vector<std::pair<NodeId, Uuid>> folders) {
  std::sort(folders.begin(), folders.end());
  ByteWriter all;
  for (const auto& [slot, folder] : folders) {
    all.fixed(slot.value);
    all.uuid(folder);
  }
  return fnv1a(all.bytes()) | kNameBit;
}

// Otherwise the doubt is about something that was there: only who still has it may settle that.
bool is_founding(const Doubt& doubt) {
  return doubt.token == Founding::kUnnamed || (doubt.token & kNameBit) != 0;
}

}  // namespace

Founding::Founding(Node& node) : node_(node) {
  for (const PeerAddress& peer : node.options().peers)
    seeds_.push_back({.slot = peer.slot, .address = peer.address, .incarnation = std::nullopt});
}

void Founding::begin(LogId log_id) {
  log_id_ = log_id;
  begun_ = true;
  advance();
}

void Founding::met(NodeId slot, const Uuid& incarnation) {
  for (Seed& seed : seeds_)
    if (seed.slot == slot) seed.incarnation = incarnation;
  advance();
}

void Founding::met_cluster(const Uuid& id) {
  if (id.is_zero()) return;
  // A node that has forgotten its cluster joins the first one that connects, never two.
  if (!node_.options().may_found && node_.cluster_id_.is_zero()) node_.set_cluster_id(id);
  if (!is_open() || !is_founding(replica()->core().hard_state().doubt)) return;
  lost_cluster_ = id;
  // From here on it is a doubt like any other. That is durable before anything that the others send: with it,
  // a restarted seed that hears nobody could take itself for the founder of what it has received.
  Shard& shard = node_.shard(node_.shard_of(log_id_));
  shard.parts().loop.step(*replica(), raft::Founding{shard.parts().repairs.new_token(log_id_)});
}

void Founding::met_former_cluster(const Uuid& id) {
  if (!seeds_.empty()) return;
  former_cluster_ = id;
  former_ticks_left_ = kTicksOfFormerCluster;
}

void Founding::told(NodeId slot, std::uint64_t token) {
  for (Seed& seed : seeds_)
    if (seed.slot == slot) seed.token = token;
  advance();
}

std::vector<env::Address> Founding::unheard() {
  std::vector<env::Address> found;
  if (!is_open() || !node_.options().may_found || !is_founding(replica()->core().hard_state().doubt))
    return found;
  for (const Seed& seed : seeds_)
    if (!seed.incarnation) found.push_back(seed.address);
  return found;
}

std::uint64_t Founding::token() {
  const Replica* replica = this->replica();
  if (replica == nullptr || !replica->core().is_hard_state_durable()) return 0;
  const std::uint64_t token = replica->core().hard_state().doubt.token;
  return token == kUnnamed ? 0 : token;
}

Replica* Founding::replica() {
  return begun_ ? node_.shard(node_.shard_of(log_id_)).find(log_id_) : nullptr;
}

bool Founding::is_open() {
  const Replica* replica = this->replica();
  return replica != nullptr && replica->core().in_doubt();
}

void Founding::advance() {
  if (!is_open()) {
    // Once all is applied that was committed when it was last here, the cluster's id with it.
    const Replica* known = is_whole_ ? nullptr : replica();
    if (known == nullptr) return;
    const Index commit = known->core().commit();
    if (commit == Index(0) || known->applied() < commit) return;
    is_whole_ = true;
    node_.server_->set_whole();
    return;
  }
  Shard& shard = node_.shard(node_.shard_of(log_id_));
  Replica& replica = *this->replica();
  if (node_.admission().roster() != nullptr) return;  // the cluster is there
  if (!node_.options().may_found || !is_founding(replica.core().hard_state().doubt)) return;
  // Who has heard of a term has met others.
  const bool had_time = !node_.options().listen || (ticks_ >= kTicksAlone && replica.term() == Term(0));
  if (seeds_.empty() && !had_time) return;
  if (replica.core().hard_state().doubt.token == kUnnamed) {
    if (!seeds_.empty() && ticks_ < kTicksInCompany) return;
    std::vector<std::pair<NodeId, Uuid>> folders = {{node_.options().self_slot, node_.incarnation()}};
    for (const Seed& seed : seeds_) {
      if (!seed.incarnation) return;
      folders.emplace_back(seed.slot, *seed.incarnation);
    }
    shard.parts().loop.step(replica, raft::Founding{name_of(std::move(folders))});
  }
  const std::uint64_t own = replica.core().hard_state().doubt.token;
  if (!seeds_.empty() && token() != own) return;  // not durable yet
  const bool agreed =
      std::all_of(seeds_.begin(), seeds_.end(), [&](const Seed& s) { return s.token == own; });
  if (!agreed) return;
  shard.parts().loop.step(replica, raft::Founded{own});
  is_whole_ = true;
  node_.server_->set_whole();
  const bool first = std::all_of(seeds_.begin(), seeds_.end(),
                                 [&](const Seed& s) { return node_.options().self_slot > s.slot; });
  if (first) replica.campaign();
}

void Founding::tick() {
  if (former_ticks_left_ > 0) --former_ticks_left_;
  advance();
  if (!is_open()) {
    ticks_ = 0;
    return;
  }
  Shard& shard = node_.shard(node_.shard_of(log_id_));
  const std::string dir = node_.options().dir;
  const std::string kept = fmt::format(
      "{}/shard-{}{}", dir, shard.number(),
      shard.parts().store->set_aside() ? std::string(".damaged") : fmt::format("/damaged/{}", log_id_.value));
  const bool is_new = is_founding(replica()->core().hard_state().doubt);
  // Nobody will ever come. Only once the doubt is on the disk: the next start must know of it too.
  if (!node_.options().listen && !is_new && !shard.parts().store->has_staged())
    fatal(
        Reason::kDataDamaged,
        fmt::format(
            "The cluster's metadata is damaged, and no other broker has it. Nothing was deleted: the damaged "
            "files are kept in {0}. `{1}` shows what is lost, and `{1} --yes` goes on without it.",
            kept, storage::recover_command(dir)));
  if (++ticks_ % kTicksBetweenWarnings != 0) return;
  const std::size_t unheard = this->unheard().size();
  if (!lost_cluster_.is_zero()) {
    log(LogLevel::kWarning,
        "This broker belongs to cluster {}, and its data is new or was lost. It cannot reach a majority "
        "of the brokers that vote on the metadata, which would replace the data. Start them. To "
        "begin anew, empty the folders of all brokers.",
        lost_cluster_.text());
  } else if (!is_new) {
    log(LogLevel::kWarning,
        "This broker's copy of the cluster's metadata was damaged or lost, and no majority of the brokers "
        "that vote on it can be reached to replace it. Start them. {}{}",
        seeds_.empty() ? "If they run, give this broker the address of one of them with --join. " : "",
        node_.options().may_found
            ? fmt::format("Its remains are kept in {}.", kept)
            : "If the cluster is new, start with an empty folder and --seeds instead of --join.");
  } else if (unheard > 0) {
    log(LogLevel::kWarning,
        "Waiting for {} of the {} seeds: a new broker needs either all seeds, if the cluster is new, or a "
        "majority of the existing voters.",
        unheard, seeds_.size() + 1);
  } else {
    log(LogLevel::kWarning,
        "This broker's data is new, and it cannot reach a majority of the seeds that have their "
        "data. Start them. If the whole cluster is new and has no messages yet, a seed got "
        "another data folder during the first start: stop all of them, empty their folders, and "
        "start again.");
  }
}

}  // namespace kontiki::multiraft
