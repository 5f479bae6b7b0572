#include "broker/cluster/links/link_meter.h"

#include "broker/cluster/cluster_node.h"
#include "broker/cluster/links/link_probe.h"

#include <algorithm>

namespace kontiki::broker {
namespace {

constexpr std::int64_t kProbeLimitUs = 1'000'000;
constexpr std::int64_t kProbeEveryUs = 900'000;  // a little less than the time between two looks
constexpr int kLateProbesMax = 4;
constexpr std::int64_t kClientsLastUs = 5'000'000;

// A link that carries more makes progress, however long its queue is.
constexpr std::uint64_t kProgressBytesPerSecond = 2u << 20;
// In each direction, a trial carries what the late link carries in so many seconds.
constexpr std::uint64_t kTrialSeconds = 3;
constexpr std::size_t kTrialBytesMin = 192u << 10;
static_assert(kTrialSeconds * kProgressBytesPerSecond <= Probe::kLoadBytesMax);
constexpr std::int64_t kWitnessLimitUs = 500'000;
constexpr int kTimelyProbesMin = 3;  // before a slow link gets a trial

constexpr std::int64_t kTrialRestUsMin = 5'000'000;
constexpr std::int64_t kTrialRestUsMax = 20'000'000;
// A link that is slow again within this time waits twice as long for its first trial.
constexpr std::int64_t kRelapseUs = 600'000'000;
constexpr std::int64_t kSlowHoldUsMax = 300'000'000;

constexpr std::int64_t kReconnectUs = 3'000'000;  // a link that is down for longer is not just being replaced
constexpr std::int64_t kGoneAfterUs = 300'000;    // a busy broker that was taken for dead is back by then
constexpr std::int64_t kSlowIsGoneUs = 1'500'000;

}  // namespace

std::int64_t LinkMeter::now_us() const {
  return broker_.clock().monotonic_us();
}

LinkMeter::Link* LinkMeter::find(NodeId other) {
  const auto at = links_.find(other);
  return at == links_.end() ? nullptr : &at->second;
}

LinkState LinkMeter::state_of(const Link& link) const {
  if (link.slow_since_us && now_us() - link.down_since_us.value_or(now_us()) < kReconnectUs)
    return LinkState::kSlow;
  if (link.down_since_us) return LinkState::kDown;
  return link.late_probes > 0 ? LinkState::kLate : LinkState::kGood;
}

std::map<NodeId, LinkState> LinkMeter::states() const {
  std::map<NodeId, LinkState> all;
  for (const auto& [other, link] : links_) all.emplace(other, state_of(link));
  return all;
}

std::vector<NodeId> LinkMeter::gone() const {
  std::vector<NodeId> found;
  for (const auto& [other, link] : links_) {
    const bool is_down = link.down_since_us && now_us() - *link.down_since_us >= kGoneAfterUs &&
                         !broker_.shard(0).raft().reaches(other);
    if (is_down || (link.slow_since_us && now_us() - *link.slow_since_us < kSlowIsGoneUs))
      found.push_back(other);
  }
  return found;
}

void LinkMeter::note_clients() {
  clients_until_us_ = now_us() + kClientsLastUs;
}

void LinkMeter::note_links() {
  ShardContext& shard = broker_.shard(0);
  const auto& nodes = shard.cluster().nodes();
  const std::vector<NodeId> alive = broker_.node().alive();
  std::erase_if(links_, [&](const auto& one) { return !nodes.contains(one.first); });
  for (const auto& [other, node] : nodes) {
    if (other == shard.self()) continue;
    Link& link = links_[other];
    const bool stands = std::ranges::binary_search(alive, other) && shard.raft().reaches(other);
    if (!stands && !link.down_since_us) {
      link.down_since_us = now_us();
      link.timely_probes = 0;
      changed_();
    } else if (stands && link.down_since_us) {
      if (now_us() - *link.down_since_us >= kReconnectUs) link.late_probes = 0;
      link.down_since_us.reset();
      // A slow link may have ended in silence. It then carries no entries any more, and would look well.
      if (link.has_stood) link.loaded_probes = kLateProbesMax;
      changed_();
    }
    link.has_stood |= stands;
  }
}

void LinkMeter::look() {
  note_links();
  for (auto& [other, link] : links_) probe(other, link);
}

// ---- probes ---------------------------------------------------------------------------------------------

void LinkMeter::probe(NodeId other, Link& link) {
  if (link.down_since_us || link.is_probing || now_us() < link.next_probe_us) return;
  const bool has_clients = broker_.client_count() > 0;
  if (!has_clients && now_us() >= clients_until_us_ && !link.slow_since_us) {
    link.late_probes = 0;
    return;
  }
  const bool is_loaded = link.loaded_probes > 0 && !link.slow_since_us && !picture_.complains(other);
  link.is_probing = true;
  link.next_probe_us = now_us() + kProbeEveryUs;
  const Probe next{other, is_loaded ? kTrialBytesMin : 0, kProbeLimitUs, has_clients};
  send_probe(broker_.shard(0), next, [this, other](bool is_in_time) { probed(other, is_in_time); });
}

void LinkMeter::probed(NodeId other, bool is_in_time) {
  Link* link = find(other);
  if (link == nullptr) return;
  link->is_probing = false;
  link->loaded_probes = is_in_time ? 0 : std::max(link->loaded_probes - 1, 0);
  link->timely_probes = is_in_time ? std::min(link->timely_probes + 1, kTimelyProbesMin) : 0;
  link->late_probes = is_in_time ? 0 : std::min(link->late_probes + 1, kLateProbesMax);
  if (link->slow_since_us) return try_again(other, *link);
  if (is_in_time) {
    link->carried.reset();
    link->rest_us = link->next_trial_us = 0;
    return;
  }
  count_carried(broker_.shard(0), other, [this, other](std::uint64_t bytes) { counted(other, bytes); });
  probe(other, *link);
}

// ---- trials ---------------------------------------------------------------------------------------------

void LinkMeter::counted(NodeId other, std::uint64_t bytes) {
  Link* link = find(other);
  if (link == nullptr) return;
  const auto before = std::exchange(link->carried, Carried{bytes, now_us()});
  if (!before || link->late_probes < kLateProbesMax || link->slow_since_us) return;
  if (link->is_on_trial || now_us() < link->next_trial_us) return;
  // A new connection counts from 0.
  const std::uint64_t moved = bytes >= before->bytes ? bytes - before->bytes : bytes;
  const auto span_us = static_cast<std::uint64_t>(std::max<std::int64_t>(now_us() - before->at_us, 1));
  const std::uint64_t per_second = moved * 1'000'000 / span_us;
  if (per_second > kProgressBytesPerSecond) return;
  const auto witness = next_witness();
  if (!witness) return;
  link->is_on_trial = true;
  const std::size_t load = std::max<std::size_t>(kTrialSeconds * per_second, kTrialBytesMin);
  send_probe(broker_.shard(0), {*witness, load, kWitnessLimitUs, false},
             [this, other, load](bool is_in_time) { compared(other, load, is_in_time); });
}

std::optional<NodeId> LinkMeter::next_witness() {
  std::vector<NodeId> good;
  for (const auto& [other, link] : links_)
    if (state_of(link) == LinkState::kGood && link.timely_probes > 0 && !picture_.complains(other))
      good.push_back(other);
  if (good.empty()) return std::nullopt;
  return good[trials_++ % good.size()];
}

void LinkMeter::compared(NodeId other, std::size_t bytes, bool is_witness_faster) {
  Link* link = find(other);
  if (link == nullptr) return;
  link->is_on_trial = false;
  if (!is_witness_faster) return rest(*link);
  if (link->late_probes < kLateProbesMax) return;
  const bool is_relapse = link->well_since_us && now_us() - *link->well_since_us < kRelapseUs;
  link->hold_us = is_relapse ? std::min(2 * link->hold_us, kSlowHoldUsMax) : kTrialRestUsMin;
  link->slow_since_us = now_us();
  link->next_trial_us = now_us() + link->hold_us;
  link->rest_us = 0;
  link->trial_bytes = bytes;
  // Votes and answers would wait for minutes behind the entries in these connections.
  broker_.node().reconnect(other);
  changed_();
}

void LinkMeter::try_again(NodeId other, Link& link) {
  if (link.timely_probes < kTimelyProbesMin || link.is_on_trial || now_us() < link.next_trial_us) return;
  link.is_on_trial = true;
  send_probe(broker_.shard(0), {other, link.trial_bytes, kProbeLimitUs, false},
             [this, other](bool is_in_time) {
               Link* tried = find(other);
               if (tried == nullptr) return;
               tried->is_on_trial = false;
               if (!is_in_time) return rest(*tried);
               tried->slow_since_us.reset();
               tried->well_since_us = now_us();
               changed_();
             });
}

// A trial that fails is a load itself.
void LinkMeter::rest(Link& link) const {
  link.rest_us = std::clamp(2 * link.rest_us, kTrialRestUsMin, kTrialRestUsMax);
  link.next_trial_us = now_us() + link.rest_us;
}

}  // namespace kontiki::broker
