// LastingFault: one fault of one broker or one link, which does not end while probers write through every broker and
// from outside. The checker Service judges them. The other brokers are sound, so no other fault may be on.
// Owned by the run; lives until its end.
#pragma once

#include "base/prng.h"
#include "sim/check/service.h"
#include "sim/check/watch.h"
#include "sim/clients/prober.h"
#include "sim/cluster/broker_cluster.h"

#include <cstddef>
#include <cstdint>
#include <memory>
#include <string>
#include <vector>

namespace kontiki::sim {

class LastingFault {
 public:
  // Partition p of the first topic has its replicas on three nodes from node p on. The second has one, on node 0.
  static constexpr const char* kTopic = "promised";
  static constexpr std::int32_t kPartitions = 3;
  static constexpr const char* kLoneTopic = "promised-alone";
  static constexpr std::int64_t kGapUs = 12 * kSecond;
  static constexpr std::int64_t kLastsUs = 15 * kSecond;

  // Requires three nodes or more, and both topics. The probers begin.
  LastingFault(Simulation& sim, BrokerCluster& cluster, std::size_t nodes, Watch& watch, SimNode& outside,
               std::uint64_t seed);

  bool are_all_served() const { return service_.ways() == ways_; }
  void strike();
  // Called often while the fault lasts.
  void judge();
  // Repairs the fault, and stops the probers.
  void end();
  // A moment later.
  void close_connections() { probers_.clear(); }

 private:
  enum class Kind : std::uint8_t { kCut, kFlap, kBandwidth, kLargePackets, kVanished, kStarvedShard };
  bool is_of_link() const { return kind_ == Kind::kCut || kind_ == Kind::kFlap; }
  void add_prober(SimNode& node, std::vector<env::Address> bootstrap, Prober::Options options);
  void flap(bool cuts);

  Simulation& sim_;
  BrokerCluster& cluster_;
  const std::size_t nodes_;  // of the cluster, which run
  Watch& watch_;
  Prng prng_;
  const Kind kind_;
  const std::size_t victim_;  // it leads the partition of that number at first
  const std::size_t other_;   // the link's other end
  Service service_{kGapUs};
  std::size_t ways_ = 0;
  std::vector<std::unique_ptr<Prober>> probers_;  // the first is outside
  bool has_ended_ = false;
};

}  // namespace kontiki::sim
