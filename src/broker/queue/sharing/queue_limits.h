// QueueLimits: the limits of a whole queue, and the tokens that an acquisition takes. The group's index keeps the limits
// of keys. See docs/design/queues.md.
//
// A part of the ShareHost.
#pragma once

#include "base/rate_limit.h"
#include "broker/queue/job_indexes.h"
#include "broker/queue/sharing/job_journal.h"
#include "broker/queue/sharing/share_part.h"
#include "share/acquisition.h"

#include <cstdint>
#include <string>

namespace kontiki::broker {

class QueueLimits : SharePart {
 public:
  QueueLimits(const SharePart& base, JobIndexes& indexes, JobJournal& journal);

  // How many jobs the limits of the whole queue allow now. If none, the waiting requests are woken when that changes.
  std::int64_t allowance(const std::string& group, const metadata::GroupSettings& settings);
  // Ends the acquisition, and takes its tokens. The change must be the next entry of the log.
  share::Change spend(share::Acquisition& acquisition, const std::string& group,
                      const metadata::GroupSettings& settings);
  share::MayLock lock_guard(const std::string& group,
                            share::VerdictKind kind);    // for one call of share::rule()
  BindingLimit binding_limit(const std::string& group);  // if the group has ready jobs

 private:
  JobIndexes& indexes_;
  JobJournal& journal_;
  Timer next_token_;
  RateLimit warnings_{600'000'000};
};

}  // namespace kontiki::broker
