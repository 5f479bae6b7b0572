// The way of every batch into a partition's log, between Partition::admit and the proposal: the batch is unpacked
// once, checked, and rewritten and compressed at most once. Nothing changes here but the budget. See docs/design/paths.md.
#pragma once

#include "broker/intake/checks.h"

#include <optional>
#include <variant>

namespace kontiki::broker::intake {

struct Accepted {
  Slice batch;  // to be stamped and proposed, unless all its jobs are repeats
  partition::Admission admission;
  Facts facts = {};
  Slice unpacked = {};  // the records of `batch`, if it is compressed and was unpacked

  const partition::JoinJobBatches* joins() const { return facts.joins ? &*facts.joins : nullptr; }
};
// The batch has to be taken in again later.
struct Postponed {
  std::optional<metadata::SetTopicConfigs> until_change = {};  // to be submitted; none: the budget is used up
};
using Outcome = std::variant<Accepted, Refusal, Postponed>;

// `admission` has the verdict kAppend.
Outcome take_in(const Slice& batch, partition::Admission admission, CheckList checks, const Arrival& arrival,
                const Budget& budget);

// For a producer's batch that Partition::admit has refused for its timestamps: the refusal with the records that
// cause it. None if the budget is used up.
std::optional<Refusal> name_bad_records(const Slice& batch, const partition::Admission& refused,
                                        CheckList checks, const Arrival& arrival, const Budget& budget);

// For a producer's batch that the log has without its repeats: the answer for each record, as at the first attempt.
// `stored` has the verdict kDuplicate. None if the budget is used up.
std::optional<ProducedRecords> answer_retry(const Slice& batch, const partition::Admission& stored,
                                            const Arrival& arrival, const Budget& budget);

}  // namespace kontiki::broker::intake
