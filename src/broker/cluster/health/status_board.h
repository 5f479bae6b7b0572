// StatusBoard: the latest status of each broker. Every broker asks those that it hears in rounds.
// Owned by the Broker, used on shard 0.
#pragma once

#include "broker/cluster/health/status_call.h"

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
  std::vector<SharedSetting> settings = {};
  std::uint32_t settings_checksum = 0;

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
  // This broker hears it, or a broker with a fresh report does. A broker whose disk hangs counts as silent.
  bool is_heard(NodeId broker) const;
  // The last news of the broker was that a flush or a shard is stuck.
  bool was_stalled(NodeId broker) const { return stalls_.contains(broker); }
  // The other brokers whose fresh report has such a finding.
  std::vector<NodeId> others_with(FindingKind kind) const;
  // `listener` runs after each round. It must live as long as the broker.
  void on_round(std::function<void()> listener) { listeners_.push_back(std::move(listener)); }
  // Asks now. `done` runs after a second at most, and may run at once.
  void refresh(env::Task done);

  BrokerStatus own_status() const;
  // The brokers with which this one has a link in both directions, and itself; sorted.
  std::vector<NodeId> reached() const;

  struct Raised {
    Finding finding;
    std::uint32_t more = 0;  // see ReportedFinding
  };
  void set_raised(std::size_t shard, std::vector<Raised> raised) { raised_[shard] = std::move(raised); }
  void told_stall(NodeId broker);

 private:
  void round();
  void ask_all(std::int64_t timeout_us, env::Task done);
  void ask(NodeId other, std::int64_t timeout_us, env::Task done);
  StatusReport& take(NodeId other, BrokerStatus status, std::int64_t asked_us);
  std::vector<ReportedFinding> own_findings(const DiskState& disk) const;

  ClusterNode& broker_;
  std::int64_t began_us_ = 0;
  std::map<NodeId, StatusReport> reports_;
  std::map<NodeId, std::int64_t> stalls_;              // of registered brokers, with the time of the news
  std::map<std::size_t, std::vector<Raised>> raised_;  // by shard
  std::vector<std::function<void()>> listeners_;
};

}  // namespace kontiki::broker
