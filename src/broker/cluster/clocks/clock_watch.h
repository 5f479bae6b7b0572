// ClockWatch: compares this broker's clock with those of the brokers that it hears, and sets the ClusterClock by the
// result. It raises the finding of a wrong clock, and keeps the due time in the data folder. See docs/design/consensus.md.
// Owned by the Broker, used on shard 0.
#pragma once

#include "broker/cluster/clocks/clock_vote.h"
#include "broker/cluster/peer_call.h"

#include <cstddef>
#include <cstdint>
#include <optional>
#include <vector>

namespace kontiki::broker {

class ClusterNode;

struct ClockReading {
  std::int64_t machine_ms = 0;
  std::int64_t agreed_ms = 0;  // 0: no time is agreed
  std::int64_t due_ms = 0;
  static void fields(auto& io, auto& self) { io(self.machine_ms, self.agreed_ms, self.due_ms); }
  bool is_valid() const;
};

struct ClockCall : NoFields {
  static constexpr PeerCall kKind = PeerCall::kClock;
  using Answer = ClockReading;
};
void serve(ShardContext& at, ClockCall call, CallDone<ClockCall> done);

class ClockWatch {
 public:
  explicit ClockWatch(ClusterNode& broker) : broker_(broker) {}

  void open();  // before any part reads the clock
  void begin();
  void nodes_changed();
  // Compares once more, and then runs the task. That takes a second at most.
  void check(env::Task then);
  // The machine's clock is so far ahead of the majority's time.
  std::int64_t offset_ms() const;

 private:
  void look();
  void compare();
  void answered(std::int64_t asked_us, const CallResult<ClockCall>& reading);
  void decide();
  void report(const ClockSample& own, std::optional<std::int64_t> agreed_ms);
  void remember();

  ClusterNode& broker_;
  std::optional<std::int64_t> least_offset_ms_;  // by the time that the folder remembers
  bool has_begun_ = false;
  std::size_t open_ = 0;  // answers that are awaited
  bool is_wanted_again_ = false;
  std::vector<env::Task> await_next_, await_this_;  // comparison
  bool lacks_answer_ = false;
  std::int64_t retry_us_ = 0;
  Deadlines::Id retry_ = Deadlines::Id::kNone;
  std::vector<ClockSample> samples_;
  std::vector<std::int64_t> due_times_;  // of the brokers that have answered
  std::int64_t compared_offset_ms_ = 0;  // of the machine, at the last comparison
  std::int64_t next_comparison_ms_ = 0;  // on the steady clock
  std::optional<std::int64_t> remembered_ms_;
  bool is_remembering_ = false;
};

}  // namespace kontiki::broker
