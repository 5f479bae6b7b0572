#include "broker/cluster/links/link_watch.h"

#include "broker/cluster/cluster_node.h"
#include "broker/cluster/placement/metadata_members.h"
#include "model/finding.h"

#include <fmt/format.h>

#include <algorithm>
#include <iterator>
#include <utility>

namespace kontiki::broker {
namespace {

constexpr std::int64_t kLinksLookUs = 1'000'000;
constexpr std::int64_t kLinksHurriedLookUs = 250'000;
constexpr std::int64_t kLinksHurryUs = 10'000'000;  // after a link has changed
constexpr std::int64_t kLinksCallUs = 1'000'000;
constexpr std::int64_t kStrandedAfterUs = 2'000'000;  // leadership moves within that time
constexpr std::int64_t kDeafAfterUs = 1'500'000;
constexpr std::int64_t kDeafResetEveryUs = 1'000'000;

// Keeps the time since which a condition holds, and returns whether that is long enough.
bool has_lasted(std::optional<std::int64_t>& since_us, bool holds, std::int64_t now_us,
                std::int64_t span_us) {
  since_us = holds ? std::optional(since_us.value_or(now_us)) : std::nullopt;
  return since_us && now_us - *since_us >= span_us;
}

Finding slow_broker_finding(NodeId slow) {
  return {.kind = FindingKind::kSickLeader,
          .broker = slow,
          .text = fmt::format("broker {} is much slower than the others", slow.value),
          .advice = "The others lead its partitions until it is well. Check its network card and its CPU."};
}

}  // namespace

LinkWatch::LinkWatch(ClusterNode& broker)
    : broker_(broker), picture_(broker.options().node_id), meter_(broker, picture_, [this] { hurry(); }) {}

std::int64_t LinkWatch::now_us() const {
  return broker_.clock().monotonic_us();
}

void LinkWatch::begin() {
  has_begun_ = !broker_.options().is_alone;
  look_in(kLinksLookUs);
}

void LinkWatch::nodes_changed() {
  if (has_begun_) meter_.note_links();
}

void LinkWatch::hurry() {
  hurries_until_us_ = now_us() + kLinksHurryUs;
  if (next_look_.at_us > now_us() + kLinksHurriedLookUs) look_in(kLinksHurriedLookUs);
}

void LinkWatch::look_in(std::int64_t delay_us) {
  ShardContext& shard = broker_.shard(0);
  if (!has_begun_ || shard.is_stopped()) return;
  shard.deadlines().cancel(next_look_);
  next_look_ = shard.deadlines().after(delay_us, [this] { look(); });
}

void LinkWatch::look() {
  // Until then its list of brokers may be old.
  if (broker_.shards_open()) {
    meter_.look();
    conclude();
    exchange_views();
  }
  look_in(now_us() < hurries_until_us_ ? kLinksHurriedLookUs : kLinksLookUs);
}

// ---- views ----------------------------------------------------------------------------------------------

void LinkWatch::exchange_views() {
  ShardContext& shard = broker_.shard(0);
  const bool has_trouble = !picture_.are_all_sound();
  const bool had_trouble = std::exchange(had_trouble_, has_trouble);  // the others hear of its end, too
  if (!has_trouble && !had_trouble) return;
  const LinksCall call{shard.self(), picture_.view()};
  for (const auto& [other, node] : shard.cluster().nodes()) {
    if (!shard.raft().reaches(other) || !asked_.insert(other).second) continue;
    const auto answered = [this, from = other](CallResult<LinksCall> view) {
      asked_.erase(from);
      if (view && !broker_.shard(0).is_stopped()) told(from, std::move(*view));
    };
    ask_broker(shard, other, call, answered, kLinksCallUs);
  }
}

LinkView LinkWatch::told(NodeId from, LinkView view) {
  const bool has_complained = picture_.complains(from);
  meter_.note_links();
  picture_.told(from, std::move(view), now_us());
  if (picture_.complains(from) != has_complained) hurry();
  conclude();
  return picture_.view();
}

// ---- conclusions ----------------------------------------------------------------------------------------

void LinkWatch::conclude() {
  const std::int64_t now = now_us();
  const bool was_sick = picture_.is_sick();
  picture_.update(meter_.states(), now);
  if (picture_.cut().empty() || now >= next_search_us_) {
    const bool misses = !picture_.cut().empty() && misses_a_leader();
    is_stranded_ = has_lasted(misses_leader_since_us_, misses, now, kStrandedAfterUs);
    if (!picture_.cut().empty()) next_search_us_ = now + kLinksLookUs;
  }
  is_deaf_ = has_lasted(half_connected_since_us_, is_half_connected(), now, kDeafAfterUs);

  // A client whose request or answer is stuck in the network would wait for its own timeout.
  auto reset = LinkNews::Reset::kNone;
  if (picture_.is_sick() && !was_sick) {
    reset = LinkNews::Reset::kAll;
  } else if (is_deaf_ && now >= next_reset_us_) {
    reset = LinkNews::Reset::kWaitingForNothing;
    next_reset_us_ = now + kDeafResetEveryUs;
  }
  tell_shards(reset);
  raise_findings();
}

// Whether a log may be led behind a cut link. A partition without a majority is no reason.
bool LinkWatch::misses_a_leader() const {
  const ShardContext& shard = broker_.shard(0);
  const auto is_cut = [this](NodeId id) { return std::ranges::binary_search(picture_.cut(), id); };
  const auto runs = [&](NodeId id) { return is_cut(id) || picture_.is_sound(id); };
  if (is_cut(shard.quorum().leader)) return true;
  for (const auto& [name, topic] : shard.cluster().topics())
    for (const metadata::PartitionInfo& info : topic.partitions) {
      if (std::ranges::none_of(info.replicas, is_cut)) continue;
      const multiraft::Leadership* known = shard.leaders().find(info.log_id);
      if (known != nullptr && picture_.is_sound(known->leader)) continue;
      if (2 * static_cast<std::size_t>(std::ranges::count_if(info.replicas, runs)) > info.replicas.size())
        return true;
    }
  return false;
}

bool LinkWatch::is_half_connected() const {
  ShardContext& shard = broker_.shard(0);
  if (shard.quorum().leader != kNoNode) return false;
  std::size_t reached = 1;
  bool is_one_half_open = false;
  for (const auto& [other, node] : shard.cluster().nodes()) {
    reached += shard.raft().reaches(other) ? 1 : 0;
    is_one_half_open |= shard.raft().is_half_open(other);
  }
  return is_one_half_open && 2 * reached <= shard.cluster().nodes().size();
}

void LinkWatch::tell_shards(LinkNews::Reset reset) {
  LinkNews next{.advice = picture_.advice(), .reset = reset};
  next.knows_less = picture_.is_sick() || is_deaf_ || (is_stranded_ && !next.advice.heirs.empty());
  if (next.advice == news_.advice && next.knows_less == news_.knows_less && reset == LinkNews::Reset::kNone)
    return;
  std::ranges::set_difference(news_.advice.hindered, next.advice.hindered,
                              std::back_inserter(next.recovered));
  news_ = next;
  for (std::size_t i = 0; i < broker_.shard_count(); ++i)
    broker_.shard(0).to_shard(i, [next](ShardContext& at) { at.follow_links(next); });
}

void LinkWatch::raise_findings() {
  const NodeId self = broker_.options().node_id;
  std::vector<Finding> links;
  std::vector<Finding> brokers;
  for (const auto& [other, witnesses] : picture_.advice().slow) {
    links.push_back(
        {.kind = FindingKind::kSlowLink,
         .broker = other,
         .text = fmt::format("the link between brokers {} and {} is slow", std::min(self, other).value,
                             std::max(self, other).value),
         .advice = "Leadership moves to brokers with sound links. Check the network between the two."});
    if (!witnesses.empty()) brokers.push_back(slow_broker_finding(other));
  }
  if (is_deaf_)
    links.push_back(
        {.kind = FindingKind::kSlowLink,
         .broker = self,
         .text = fmt::format("broker {} connects to the others, but their greetings do not pass", self.value),
         .advice = "Either the others hang, or the network loses large packets. Check the MTU."});
  if (picture_.is_sick()) brokers.push_back(slow_broker_finding(self));
  broker_.shard(0).findings().replace(FindingKind::kSlowLink, std::move(links));
  broker_.shard(0).findings().replace(FindingKind::kSickLeader, std::move(brokers));
}

std::string LinkWatch::hindrance() const {
  if (picture_.is_sick())
    return "this broker is much slower than the others, which lead its partitions now. Check its network card and "
           "its CPU.";
  if (!is_stranded_ || picture_.cut().empty()) return {};
  return fmt::format(
      "the link to broker {} is cut or slow, and a partition can be led only there. The other brokers serve it. "
      "Repair the network.",
      picture_.cut().front().value);
}

void serve(ShardContext& at, LinksCall call, CallDone<LinksCall> done) {
  if (!at.broker().shards_open() || at.is_stopped()) return done(unexpected(CallStatus::kBusy));
  done(at.broker().link_watch().told(call.from, std::move(call.view)));
}

}  // namespace kontiki::broker
