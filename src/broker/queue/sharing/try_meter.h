// TryMeter: counts and times the tries of a subscription, or of a queue's own group by the name of their jobs.
// It writes nothing to the log.
// See docs/design/gateway.md.
//
// A part of the JobJournal.
#pragma once

#include "broker/queue/figures/running_tries.h"
#include "broker/queue/job_stats.h"
#include "broker/queue/sharing/share_part.h"
#include "model/record_batch.h"
#include "share/acknowledgement.h"

#include <cstdint>
#include <memory>
#include <span>
#include <string>
#include <utility>

namespace kontiki::broker {

struct QueueTally;

class TryMeter : SharePart {
 public:
  // In each second it reads the name and the waiting time of so many jobs. Further jobs get only a run time.
  static constexpr std::int64_t kReadsPerSecond = 20'000;

  TryMeter(const SharePart& base, std::string group, JobStats& stats)
      : SharePart(base), group_(std::move(group)), stats_(stats) {}

  // Each comes before its change is staged.
  void delivered(ShareAnswer& answer);  // may cut its batches, which the request would do later
  void ended(Offset first, Offset last, bool has_succeeded);
  void acknowledged(std::span<const share::Acknowledgement> valid);

 private:
  bool is_of_queue() const;
  QueueTally& tally();
  std::int64_t logged_run_ms(Offset job) const;  // -1: not known
  void read_jobs(const RecordBatchView& batch, std::span<const share::Part> rising, std::int64_t at_ms);

  const std::string group_;
  JobStats& stats_;
  RunningTries running_;
  std::shared_ptr<QueueTally> tally_;  // null until the first try
  std::int64_t second_ = -1;           // by the steady clock
  std::int64_t reads_left_ = 0;        // in that second
};

}  // namespace kontiki::broker
