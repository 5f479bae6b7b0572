#include "sim/run/lasting_fault.h"

#include "sim/run/run.h"

#include <fmt/format.h>

#include <utility>

namespace kontiki::sim {
namespace {

constexpr std::int64_t kLastingCardBytesPerSecond = 64'000;
constexpr std::size_t kBallastBytes = 500'000;  // two copies of it take that card longer than the fault lasts
constexpr std::int64_t kGatewayGivesUpUs = 2 * kSecond;
constexpr std::int64_t kUsualTimeoutUs = 30 * kSecond;
constexpr std::int64_t kShortenedTimeoutUs =
    3 * kSecond;  // as the manual advises for a broker that says nothing

}  // namespace

LastingFault::LastingFault(Simulation& sim, BrokerCluster& cluster, std::size_t nodes, Watch& watch,
                           SimNode& outside, std::uint64_t seed)
    : sim_(sim),
      cluster_(cluster),
      nodes_(nodes),
      watch_(watch),
      prng_(seed),
      kind_(static_cast<Kind>(prng_.below(cluster.node(0).shards() > 1 ? 6 : 5))),
      victim_(prng_.below(kPartitions)),
      other_((victim_ + 1 + prng_.below(nodes - 1)) % nodes) {
  Prober::Options options{.targets = {}, .value_bytes = kind_ == Kind::kLargePackets ? 4000u : 100u};
  for (std::int32_t partition = 0; partition < kPartitions; ++partition)
    options.targets.push_back({kTopic, partition});
  if (is_of_link() || victim_ != 0) options.targets.push_back({kLoneTopic, 0});

  std::vector<env::Address> sound;
  for (std::size_t i = 0; i < nodes_; ++i)
    if (i != victim_ && (i != other_ || !is_of_link())) sound.push_back({BrokerCluster::name(i), 9092});
  const bool says_nothing = kind_ == Kind::kVanished || kind_ == Kind::kStarvedShard;
  options.timeout_us = says_nothing ? kShortenedTimeoutUs : kUsualTimeoutUs;
  add_prober(outside, sound, options);

  options.timeout_us = kGatewayGivesUpUs;
  for (std::size_t i = 0; i < nodes_; ++i)
    if (i != victim_ || !says_nothing)
      add_prober(cluster_.node(i), {{BrokerCluster::name(i), 9092}}, options);
}

void LastingFault::add_prober(SimNode& node, std::vector<env::Address> bootstrap, Prober::Options options) {
  ways_ += options.targets.size();
  probers_.push_back(std::make_unique<Prober>(node, std::move(bootstrap), prng_.next(), watch_,
                                              std::move(options),
                                              [this, entry = node.name()](const std::string& partition) {
                                                service_.served(entry, partition, sim_.now_us());
                                              }));
}

void LastingFault::strike() {
  SimNetwork& network = sim_.network();
  const std::string victim = BrokerCluster::name(victim_);
  const auto note = [&](const std::string& what) {
    watch_.note(fmt::format("lasting fault: {} {}", victim, what));
  };
  switch (kind_) {
    case Kind::kCut:
      note("is cut from " + BrokerCluster::name(other_));
      return network.cut(victim, BrokerCluster::name(other_));
    case Kind::kFlap:
      note("has a flapping link to " + BrokerCluster::name(other_));
      return flap(true);
    case Kind::kBandwidth:
      note("sends slowly");
      probers_.front()->send_large(victim_, kBallastBytes);
      return network.set_card(victim, {.bytes_per_second = kLastingCardBytesPerSecond});
    case Kind::kLargePackets: {
      const std::uint64_t ways = 1 + prng_.below(3);
      note(fmt::format("loses large packets: in {}, out {}", ways & 1, ways >> 1));
      return network.set_card(victim,
                              {.loses_large_in = (ways & 1) != 0, .loses_large_out = (ways & 2) != 0});
    }
    case Kind::kVanished:
      note("vanishes");
      return network.isolate(victim);
    case Kind::kStarvedShard:
      note("has a shard that gets no time");
      return cluster_.node(victim_).executor(1).pause();
  }
}

void LastingFault::flap(bool cuts) {
  if (has_ended_) return;
  if (cuts)
    sim_.network().cut(BrokerCluster::name(victim_), BrokerCluster::name(other_));
  else
    sim_.network().heal(BrokerCluster::name(victim_), BrokerCluster::name(other_));
  sim_.scheduler().after(static_cast<std::int64_t>(20'000 + prng_.below(900'000)),
                         [this, cuts] { flap(!cuts); });
}

void LastingFault::judge() {
  for (std::size_t i = 0; i < nodes_; ++i) {
    broker::Broker& broker = cluster_.broker(i);
    if (!broker.ready() || !broker.link_watch().hindrance().empty())
      service_.not_ready(BrokerCluster::name(i), sim_.now_us());
  }
  if (const std::string what = service_.check(sim_.now_us()); !what.empty())
    watch_.verdicts.stuck("service", what);
}

void LastingFault::end() {
  has_ended_ = true;
  watch_.note("the lasting fault ends");
  sim_.network().heal_all();
  if (kind_ == Kind::kStarvedShard) cluster_.node(victim_).executor(1).resume();
  for (const auto& prober : probers_) prober->stop();
}

bool Run::serve_through_a_lasting_fault() {
  const auto require = [this](const std::function<bool()>& holds, const char* what) {
    if (run_until(holds, kLivenessUs)) return true;
    if (watch_.verdicts.clean()) watch_.verdicts.stuck("service", what);
    return false;
  };
  const auto is_well = [this] { return cluster_.all_ready(); };
  const metadata::CreateTopic shared{LastingFault::kTopic, Uuid::random(sim_.prng()), {}, {}, true};
  const metadata::CreateTopic alone{LastingFault::kLoneTopic, Uuid::random(sim_.prng()), {}, {}, true};
  if (!require(is_well, "the cluster does not get ready") ||
      !create_topic(shared, LastingFault::kPartitions, 3) || !create_topic(alone, 1, 1))
    return false;

  lasting_ = std::make_unique<LastingFault>(sim_, cluster_, plan_.nodes, watch_, *client_nodes_.front(),
                                            sim_.prng().next());
  if (!require([this] { return lasting_->are_all_served(); }, "not every partition serves before the fault"))
    return false;
  faults_.count(FaultKind::kLasting);
  lasting_->strike();
  for (std::int64_t spent_us = 0; spent_us < LastingFault::kLastsUs; spent_us += kSecond / 10) {
    if (!run_for(kSecond / 10)) return false;
    lasting_->judge();
  }
  lasting_->end();
  if (!run_for(kSecond)) return false;
  lasting_->close_connections();
  return require(is_well, "not every broker is ready after the fault") &&
         submit(metadata::DeleteTopic{shared.id}, "a deletion") &&
         submit(metadata::DeleteTopic{alone.id}, "a deletion");
}

}  // namespace kontiki::sim
