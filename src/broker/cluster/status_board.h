// StatusBoard: the latest status of each broker. Every broker asks those that it hears in rounds, since
// metadata::kLevelOfStatus. Below that level it knows only its own. Owned by the Broker, used on shard 0.
#pragma once

#include "broker/cluster/status_call.h"

#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <vector>

namespace kontiki::broker {

class ClusterNode;

struct StatusReport {
  BrokerStatus status = {};
  std::int64_t received_us = 0;  // on this broker's monotonic clock
  std::int64_t round_trip_us = 0;
  std::int64_t clock_ahead_ms = 0;  // of this broker's wall clock; exact to half of the round trip

  std::int64_t age_us(std::int64_t now_us) const { return now_us - received_us; }
};

class StatusBoard {
 public:
  static constexpr std::int64_t kRoundUs = 2'000'000;
  static constexpr std::int64_t kFreshUs = 3 * kRoundUs;  // an older report is that of a silent broker

  explicit StatusBoard(ClusterNode& broker) : broker_(broker) {}

  void begin();

  // Of registered brokers, this one included. The report of a silent broker stays, and ages.
  const std::map<NodeId, StatusReport>& reports() const { return reports_; }
  // Null unless the broker has answered within kFreshUs.
  const StatusReport* fresh_report(NodeId broker) const;
  // This broker hears it, or a broker with a fresh report does.
  bool is_heard(NodeId broker) const;
  // `listener` runs after each round. It must live as long as the broker.
  void on_round(std::function<void()> listener) { listeners_.push_back(std::move(listener)); }

  BrokerStatus own_status() const;

 private:
  void round();
  void ask(NodeId other, const std::function<void()>& done);

  ClusterNode& broker_;
  std::int64_t began_us_ = 0;
  std::map<NodeId, StatusReport> reports_;
  std::vector<std::function<void()>> listeners_;
};

}  // namespace kontiki::broker
