// Faults: cuts, splits and slows the network, and makes names fail.

#include "sim/run/faults.h"

#include <fmt/format.h>

namespace kontiki::sim {

bool Faults::strike_network(FaultKind kind) {
  const std::string a = BrokerCluster::name(any_node()), b = any_host();
  if (a == b) return false;
  note(fmt::format("fault: {} {} {}", name_of(kind), a, b));
  SimNetwork& network = sim_.network();
  switch (kind) {
    case FaultKind::kBreak:
      network.break_connections(a, b);
      return true;
    case FaultKind::kFlap:
      flap(a, b, 2 + prng_.below(30));
      return true;
    case FaultKind::kSlowLink: {
      LinkOptions slow;
      slow.latency_max_us = prng_.chance(1, 2) ? 10'000 : 300'000;
      slow.slow_per_million = 50'000;
      slow.slow_max_us = 1 * kSecond;
      slow.fragment_bytes_max = prng_.chance(1, 2) ? 512 : 64u << 10;
      slow.window_bytes = prng_.chance(1, 2) ? 16u << 10 : 1u << 20;
      network.set_link(a, b, slow);
      if (prng_.chance(1, 2)) network.set_link(b, a, slow);
      after(span_us(15 * kSecond), [&network, a, b] {
        network.set_link(a, b, {});
        network.set_link(b, a, {});
      });
      return true;
    }
    case FaultKind::kCutOneWay:
      if (prng_.chance(1, 2)) {
        network.cut_one_way(a, b);
      } else {
        network.cut_one_way(b, a);
      }
      break;
    default:
      network.cut(a, b);
  }
  after(span_us(12 * kSecond), [&network, a, b] { network.heal(a, b); });
  return true;
}

bool Faults::strike_card(FaultKind kind) {
  const std::string name = BrokerCluster::name(any_node());
  CardOptions card;
  if (kind == FaultKind::kBandwidth) {
    card.bytes_per_second = prng_.chance(1, 2) ? 125'000 : 20'000;
  } else {
    card.loses_large_in = prng_.chance(2, 3);
    card.loses_large_out = !card.loses_large_in || prng_.chance(1, 2);
  }
  note(fmt::format("fault: {} of {}", name_of(kind), name));
  sim_.network().set_card(name, card);
  after(span_us(20 * kSecond), [this, name] { sim_.network().set_card(name, {}); });
  return true;
}

void Faults::flap(const std::string& a, const std::string& b, std::uint64_t times) {
  if (times == 0 || healed_) return sim_.network().heal(a, b);
  if (times % 2 == 0) {
    sim_.network().cut(a, b);
  } else {
    sim_.network().heal(a, b);
  }
  after(static_cast<std::int64_t>(20'000 + prng_.below(600'000)),
        [this, a, b, times] { flap(a, b, times - 1); });
}

bool Faults::split() {
  std::vector<std::pair<std::string, std::string>> cuts;
  std::vector<bool> side(hosts_.size());
  for (std::size_t i = 0; i < side.size(); ++i) side[i] = prng_.chance(1, 2);
  for (std::size_t i = 0; i < hosts_.size(); ++i)
    for (std::size_t j = 0; j < i; ++j)
      if (side[i] != side[j]) cuts.emplace_back(hosts_[i], hosts_[j]);
  note(fmt::format("fault: the network is split, {} links", cuts.size()));
  for (const auto& [a, b] : cuts) sim_.network().cut(a, b);
  after(span_us(12 * kSecond), [this, cuts] {
    for (const auto& [a, b] : cuts) sim_.network().heal(a, b);
  });
  return true;
}

bool Faults::lose_name() {
  const std::string name = BrokerCluster::name(any_node());
  note(fmt::format("fault: nobody knows what {} stands for", name));
  sim_.network().lose_name(name);
  after(span_us(30 * kSecond), [this, name] { sim_.network().find_name(name); });
  return true;
}

}  // namespace kontiki::sim
