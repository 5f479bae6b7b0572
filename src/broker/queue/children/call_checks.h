// CallChecks: asks the children's leaders whether they have the children for which parents wait, and wakes a parent
// that lacks one. It also tells them of closed calls. A message that is lost needs no repeat, since the next minute
// brings the same. See docs/design/steps.md.
//
// A part of the ShareHost.
#pragma once

#include "broker/queue/children/child_calls.h"
#include "broker/queue/sharing/share_part.h"
#include "broker/queue/steps/step_keeper.h"

#include <map>
#include <optional>
#include <vector>

namespace kontiki::broker {

class CallChecks : SharePart {
 public:
  CallChecks(const SharePart& base, StepKeeper& keeper);

  // The log or the topic's settings have changed.
  void changed();
  // It begins a further round through all waiting parents.
  void upkeep();

 private:
  using Checks = std::map<QueuePlace, CheckChildrenCall>;

  void tell_closed();
  void sweep();
  void send(Checks checks);
  void wake_parents(std::vector<CallId> calls);

  StepKeeper& keeper_;
  // The round goes on at this parent. None: it has ended.
  std::optional<Offset> next_parent_ = Offset(0);
  Timer closed_timer_;
  Timer sweep_timer_;
};

}  // namespace kontiki::broker
