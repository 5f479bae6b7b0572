// Verdicts of workers that have no session. A verdict names one delivery, and counts if nobody has got the record since.
// These functions change nothing; what they return is a change to be proposed.
#pragma once

#include "model/ids.h"
#include "model/job_step.h"
#include "share/change.h"
#include "share/groups.h"
#include "share/settings.h"
#include "share/worker_result.h"

#include <cstdint>
#include <functional>
#include <optional>
#include <span>
#include <string>
#include <vector>

namespace kontiki::share {

// What one take's worker says of some of its records.
struct Verdicts {
  struct Record {
    Offset offset;
    std::int16_t deliveries = 0;                 // as the take has told them
    std::string reason = {};                     // for a dead letter, or of a snooze
    std::string output = {};                     // likewise
    ResultKind result_kind = ResultKind::kNull;  // of an acceptance
    std::string result = {};
    std::optional<std::string> progress = {};  // of an extension
    // A dead letter names these steps as failed.
    std::vector<StepKey> failed_steps = {};
    std::int16_t tries = 0;  // of a release: its handler allows the job so many
  };
  std::string member = {};  // each take has its own
  VerdictKind kind = VerdictKind::kAccept;
  std::optional<std::int64_t> ms = {};  // the new lock, or the wait; none: as the settings say
  std::vector<Record> records = {};     // their offsets do not fall
  bool keeps_place = false;             // records that are given back do not go behind the others
  Taker taker = {};                     // of the take, whose lock may have ended
};

enum class Ruling : std::int8_t {  // the numbers of SettleJobs
  // The acceptance is done, but the job was cancelled before.
  kDoneButCancelled = -1,
  kDone = 0,
  kDoneLate = 1,   // the lock had ended
  kRepeated = 2,   // this verdict was done before
  kOvertaken = 3,  // another take has got the record since, or its place under a limit
  kClosed = 4,     // the delivery has ended in another way
};

struct Ruled {
  std::vector<Ruling> rulings = {};  // one for each record
  Change change = {};                // is_empty(): nothing to propose
};

// Whether a late verdict on this record counts, such as an extension under the limits of a queue. It is asked once for each.
// Null: all do.
using MayLock = std::function<bool(Offset)>;

// Records below `log_start` are gone, and can only be accepted.
Ruled rule(const Groups& groups, const std::string& group, const Verdicts& verdicts, const Settings& settings,
           Offset log_start, const MayLock& may_lock = {});

}  // namespace kontiki::share
