// Rulings: judges the acknowledgements of members, and the verdicts of workers that have no session.
//
// A part of the ShareHost.
#pragma once

#include "broker/queue/sharing/job_reports.h"
#include "broker/queue/sharing/locks.h"
#include "broker/queue/sharing/parking.h"
#include "broker/queue/sharing/queue_limits.h"
#include "broker/queue/sharing/share_part.h"
#include "broker/queue/sharing/tries_reader.h"
#include "broker/queue/steps/step_keeper.h"

#include <string>

namespace kontiki::broker {

class Rulings : SharePart {
 public:
  Rulings(const SharePart& base, Revocations& revocations, JobJournal& journal, Locks& locks,
          Parking& parking, QueueLimits& limits, TriesReader& tries, StepKeeper& steps)
      : SharePart(base),
        revocations_(revocations),
        journal_(journal),
        locks_(locks),
        parking_(parking),
        limits_(limits),
        tries_(tries),
        steps_(steps),
        reports_(base) {}

  // The caller takes the parts on. The answer gets the error of a refusal.
  share::Acknowledged acknowledge(const ShareRequest& request, const share::Settings& settings,
                                  ShareAnswer& answer);
  // Without an error, `done` has a ruling for each record.
  void rule(std::string group, share::Verdicts verdicts, RuledDone done);
  // This one is for a task that may propose.
  void rule_now(const std::string& group, const share::Verdicts& verdicts, RuledDone done);

 private:
  share::MayLock late_verdict_guard(const std::string& group, share::VerdictKind kind);
  void note_failed_steps(const std::string& group, const share::Verdicts& verdicts,
                         const share::Ruled& ruled);

  Revocations& revocations_;
  JobJournal& journal_;
  Locks& locks_;
  Parking& parking_;
  QueueLimits& limits_;
  TriesReader& tries_;
  StepKeeper& steps_;
  JobReports reports_;
};

}  // namespace kontiki::broker
