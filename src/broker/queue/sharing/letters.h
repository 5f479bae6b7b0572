// Letters: the changes of a window by which dead letters leave it, are sent back, or are dropped.
//
// A part of the ShareHost.
#pragma once

#include "broker/queue/sharing/locks.h"
#include "broker/queue/sharing/share_part.h"
#include "partition/command.h"

#include <string>

namespace kontiki::broker {

class Letters : SharePart {
 public:
  Letters(const SharePart& base, Locks& locks) : SharePart(base), locks_(locks) {}

  // Proposes the plan, which takes its dead letters out of their window. False if that cannot be done now, or if
  // they are not there any more.
  bool propose_plan(const partition::MovePlan& plan);

  // Before a plan with `sent_back` is proposed, or its letters are dropped.
  // REQUEST_TIMED_OUT: a letter is not open any more, or nothing can be decided now. POLICY_VIOLATION: the window
  // has no room for further gaps.
  kafka::ErrorCode prepare_redrive(const partition::MovePlan& plan);
  void drop_letters(const partition::MovePlan& plan, ShareCommitted done);
  void reprieve(const std::string& group);  // see share::reprieve()

 private:
  Locks& locks_;
};

}  // namespace kontiki::broker
