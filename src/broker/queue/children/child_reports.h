// ChildReports: reports the ends of this partition's children to their parents' leaders, and carries out the answers.
// It settles the children whose ends a parent has, and cancels those of closed calls. Each partition of parents has one
// round at a time, which takes all that has come up since the last. See docs/design/steps.md.
//
// A part of the ShareHost.
#pragma once

#include "broker/log/wake_up.h"
#include "broker/queue/children/child_calls.h"
#include "broker/queue/sharing/job_admin.h"
#include "broker/queue/sharing/share_part.h"
#include "broker/queue/steps/step_keeper.h"

#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <span>
#include <utility>
#include <vector>

namespace kontiki::broker {

class ChildReports : SharePart {
 public:
  // The children of a queue that is missing for so long become ordinary jobs.
  static constexpr std::int64_t kOrphanedAfterMs = 60'000;

  ChildReports(const SharePart& base, StepKeeper& keeper, JobAdmin& job_admin);
  ~ChildReports();
  ChildReports(const ChildReports&) = delete;
  ChildReports& operator=(const ChildReports&) = delete;

  // The log or the topic's settings have changed.
  void changed();
  // It asks about all open children again, and forgets old rows.
  void upkeep();
  // The next reports ask whether these calls are open.
  void ask_about(std::span<const CallId> calls);

 private:
  // This is one partition of parents. Times are monotonic.
  struct Parents {
    // The partition's children bound these.
    std::set<CallId> asked = {};
    bool has_round = false;
    std::int64_t retry_ms = 0;
    std::optional<std::int64_t> failing_since_ms = {};
    std::optional<std::int64_t> missing_since_ms = {};
  };
  // A round ends when the last of its callbacks is gone.
  struct Round;
  using SharedRound = std::shared_ptr<Round>;
  // These are the first due children of one partition of parents.
  struct Due {
    ReportChildrenCall report = {};
    std::vector<Offset> reported = {};
    ResumeChildrenCall resume = {};
    std::vector<Offset> orphans = {};
    std::set<CallId> unsent = {};
  };

  // child_reports.cc: the choice of work.
  void work();
  void sweep();
  void ask_about(const CallId& call);
  void begin_round(const QueuePlace& place, Parents& parents);
  Due due_of(const QueuePlace& place, bool sends);
  void end_round(const Round& round);
  void show_finding();

  // child_rounds.cc: the steps of a round.
  void report(const SharedRound& round, Due due);
  void resume(const SharedRound& round, ResumeChildrenCall call);
  void give_steps(const SharedRound& round, std::vector<std::pair<Offset, Slice>> steps);
  void free_orphans(const SharedRound& round, const std::vector<Offset>& orphans);
  void cancel(const SharedRound& round, const std::vector<CallId>& closed);
  // `as_ordinary`: the failed ones get their dead letters.
  void settle(const SharedRound& round, partition::SettleChildren command, bool as_ordinary);

  StepKeeper& keeper_;
  JobAdmin& job_admin_;
  // Each has a round, due children or calls to ask about.
  std::map<QueuePlace, Parents> parents_;
  // The children below the first offset have been asked about in this minute. Those below the second are old enough
  // for that, and the others become so at the time.
  Offset swept_{0};
  Offset sweep_end_{0};
  Offset next_sweep_end_{0};
  std::int64_t next_sweep_ms_ = 0;
  bool has_finding_ = false;
  StepsReader reader_;
  WakeUp wake_up_{[this] { work(); }};
  Timer timer_;
};

struct ChildReports::Round {
  Round(ChildReports& its_owner, std::weak_ptr<void> its_lead, QueuePlace its_place)
      : owner(its_owner), lead(std::move(its_lead)), place(std::move(its_place)) {}
  ~Round();
  Round(const Round&) = delete;
  Round& operator=(const Round&) = delete;

  ChildReports& owner;
  const std::weak_ptr<void> lead;
  const QueuePlace place;
  // They are asked about again after a failure.
  std::vector<CallId> asked = {};
  bool has_failed = false;
};

}  // namespace kontiki::broker
