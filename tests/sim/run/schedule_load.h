// ScheduleLoad: the schedules of a run. Some stay as they are, and an operator creates, pauses, resumes and deletes others
// while the faults strike. Nobody takes their jobs, so the audit finds all of them. Owned by the Run.
#pragma once

#include "sim/check/schedule_history.h"
#include "sim/check/watch.h"
#include "sim/clients/kafka_client.h"
#include "sim/cluster/broker_cluster.h"
#include "sim/run/plan.h"

#include <cstddef>
#include <cstdint>
#include <set>
#include <string>
#include <vector>

namespace kontiki::sim {

class ScheduleLoad {
 public:
  static constexpr const char* kQueue = "planned";
  static constexpr std::int32_t kPartitions = 2;
  static constexpr std::string_view kSteady = "steady-";  // the names of those that stay begin so

  ScheduleLoad(Simulation& sim, BrokerCluster& cluster, const Plan& plan, Watch& watch, SimNode& host,
               std::vector<env::Address> bootstrap, std::uint64_t seed);

  void operate_until(std::int64_t end_us);
  // A leader may lack the time of a majority only between two samples, so the run calls this after every event.
  void notice_leaders();
  void sample();
  // A steady schedule with an interval that has no job from `since_ms` on; empty if there is none.
  std::string what_is_silent(std::int64_t since_ms);
  std::int64_t true_ms() const { return SimClock::kWallStartMs + sim_.now_us() / 1000; }
  std::string judge(const std::vector<Slice>& log) const;

 private:
  void operate();
  bool are_clocks_right() const { return plan_.are_clocks_right() && !plan_.has(FaultKind::kClockAtStart); }

  Simulation& sim_;
  BrokerCluster& cluster_;
  const Plan& plan_;
  Watch& watch_;
  KafkaClient client_;
  ScheduleHistory history_;
  std::vector<std::uint64_t> lives_;
  std::set<LogId> partitions_;
  std::set<std::size_t> wrong_clocks_;  // the nodes that have ever had one
  bool has_led_unchecked_ = false;      // a broker with a wrong clock that could not compare it
};

}  // namespace kontiki::sim
