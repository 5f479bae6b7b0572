// NamedFlows: judges the flows with a name that begin in one record batch of a producer. Each is stored as a whole, or
// dropped as a whole because all its jobs are repeats, or refused. Pure. See docs/design/jobs.md.
#pragma once

#include "broker/intake/refusal.h"
#include "model/job_batch_headers.h"
#include "partition/partition.h"

#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <string_view>
#include <vector>

namespace kontiki::broker::intake {

class NamedFlows {
 public:
  // Call it for each member and follower that is stored or is a repeat, in their order. The record outlives this object.
  // `job` is the offset of the job or of its original. A new job would get the offset `next`.
  void note(const RecordBatchView::Record& record, const JobBatchFields& fields, Offset job, Offset next);
  std::optional<Refusal> refusal(const partition::Partition& state) const;

 private:
  struct Run {
    std::string_view flow;
    // This is the place of its first job in the record batch.
    std::int32_t place = 0;
    // Its own jobs get the offsets from here on.
    Offset first{0};
    bool has_new_job = false;
    bool has_earlier_job = false;
  };

  std::vector<Run> runs_;
  // It has the index in runs_ of each flow's newest run.
  std::map<std::string_view, std::size_t> newest_;
};

}  // namespace kontiki::broker::intake
