// Leader: what only the leader of a partition has of its share groups: their state after all changes that
// were proposed, so that what is decided next rests on them, and the time at which each lock ends. Made anew
// from the replicated state whenever the lead is taken. Pure; the time that comes with each call is steady.
//
// A change is decided on live() (acquisition.h, acknowledgement.h). The order is:
//   proposed(change), then propose the command. If the log refuses it, the Leader has to be made anew.
//   Once it is applied: applied(change, now_ms), then the answer.
// So nobody is told what a change of leaders could take back, and no lock ends before its holder has heard of
// it.
#pragma once

#include "share/acknowledgement.h"
#include "share/change.h"
#include "share/groups.h"
#include "share/index/job_order.h"
#include "share/ready_times.h"

#include <cstdint>
#include <map>
#include <memory>
#include <set>
#include <span>
#include <string>
#include <utility>

namespace kontiki::share {

class JobIndex;

class Leader {
 public:
  // Locks run anew: their holders may still be at work.
  Leader(const Groups& replicated, std::int64_t now_ms);

  // See Window::shorten_locks().
  void shorten_locks(std::int64_t now_ms, std::int64_t wall_ms);

  const Groups& live() const { return live_; }
  void keep_verdicts(std::size_t ranges) { live_.keep_verdicts(ranges); }
  void proposed(const Change& change, std::int64_t now_ms = 0);  // only ready_times() needs the time
  void applied(const Change& change, std::int64_t now_ms);
  // Only once it is sure that this leader was not replaced before the request came: the next one lets locks
  // run for as long as they last from its election.
  void renew(const std::string& group, std::string_view member,
             std::span<const Acknowledged::Renewal> renewals, std::int64_t until_ms);

  // The group's index follows each proposed change, and ends with the group's window. Null: it has none.
  JobIndex* index(std::string_view group) const;
  JobIndex& index_anew(const std::string& group, JobOrder order = {});  // the group has a window
  void drop_index(const std::string& group) { indexes_.erase(group); }
  bool has_indexes() const { return !indexes_.empty(); }

  const ReadyTimes& ready_times(const std::string& group) { return ready_times_[group]; }  // it has a window

  // The first lock to end, and whose group it is; null: there is none.
  const std::pair<std::int64_t, std::string>* next_deadline() const {
    return timers_.empty() ? nullptr : &*timers_.begin();
  }

  // Names the first invariant that does not hold; empty if all do. See invariants.cc.
  std::string broken_invariant() const;

 private:
  void settle(const std::string& group, std::int64_t before_ms);
  std::int64_t deadline_of(const std::string& group) const;

  Groups live_;
  std::map<std::string, ReadyTimes> ready_times_;                          // by group
  std::map<std::string, std::shared_ptr<JobIndex>, std::less<>> indexes_;  // by group
  std::set<std::pair<std::int64_t, std::string>> timers_;  // Derived: of each group the first.
};

}  // namespace kontiki::share
