// RetentionLoad: a plain, a compacted and a tiered topic, whose retention and cleanup.policy an operator changes while the
// faults strike. One consumer keeps up, and another reads them again and again. Owned by the Run.
#pragma once

#include "sim/check/watch.h"
#include "sim/clients/consumer.h"
#include "sim/cluster/broker_cluster.h"
#include "sim/run/plan.h"

#include <array>
#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

namespace kontiki::sim {

class RetentionLoad {
 public:
  static constexpr const char* kPlain = "lowered";
  static constexpr const char* kCompacted = "mixed";
  static constexpr const char* kTiered = "tiered";
  static constexpr std::array<const char*, 3> kTopics{kPlain, kCompacted, kTiered};
  static constexpr std::int64_t kShortRetentionMs = 2'000;

  // The topics exist.
  RetentionLoad(Simulation& sim, BrokerCluster& cluster, const Plan& plan, Watch& watch, SimNode& host,
                const std::vector<env::Address>& bootstrap, std::uint64_t seed);

  Prng& prng() { return prng_; }
  void operate_until(std::int64_t end_us);
  // A setting may hold only between two samples, so the run calls this after every event.
  void notice_settings();
  // Tells the checker what has expired at each broker, and where the leaders' logs start.
  void sample();
  // From now on only one broker's clock jumps. That jump lets nothing expire for the other brokers.
  void end_clock_faults() { ahead_ms_ = watch_.expiry.ahead_ms(); }
  void read_again() { rereader_.rewind(); }
  // Names a topic that the second consumer has not read to its end.
  std::string what_is_unread();
  // Returns the leader's host, or null.
  broker::PartitionHost* leader_of(const std::string& topic);

 private:
  using RetentionByTopic = std::map<std::string, std::int64_t>;
  // The settings that one shard has had since the last sample, oldest first. A restart may take the shard back, but
  // not this view.
  struct View {
    Index applied;
    std::vector<RetentionByTopic> settings;
    // These are the node's life and its replicas at the last sample.
    std::uint64_t life = 0;
    std::set<std::string> hosted;
  };

  void operate();
  void read_settings(std::size_t node, std::size_t shard);
  void sample(std::size_t node, std::size_t shard);

  Simulation& sim_;
  BrokerCluster& cluster_;
  const Plan& plan_;
  Watch& watch_;
  Prng prng_;
  Consumer follower_;
  Consumer rereader_;
  std::map<std::string, Uuid> ids_;
  std::map<std::pair<std::size_t, std::size_t>, View> views_;
  // No clock was further ahead when the clock faults ended.
  std::optional<std::int64_t> ahead_ms_;
};

}  // namespace kontiki::sim
