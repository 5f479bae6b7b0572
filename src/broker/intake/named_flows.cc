#include "broker/intake/named_flows.h"

#include "base/printable.h"
#include "broker/intake/joining_jobs.h"

#include <fmt/format.h>

#include <set>
#include <utility>

namespace kontiki::broker::intake {
namespace {

enum class EarlierRun : std::uint8_t {
  kEnded,
  // All its steps have ended, but its on_failure is not decided yet. That takes a moment.
  kEnding,
  kUnfinished,
};

EarlierRun earlier_run_of(std::string_view flow, const partition::Partition& state) {
  if (state.pending_joins().has_jobs_of_flow(flow)) return EarlierRun::kUnfinished;
  const partition::JobBatches& known = state.batches();
  EarlierRun run = EarlierRun::kEnded;
  for (const partition::JobBatchNumber step : known.steps_of(flow)) {
    const partition::RunTally followers = known.followers().tally_of(step);
    if (known.members().tally_of(step).open > 0 || followers.open > followers.waiting)
      return EarlierRun::kUnfinished;
    if (followers.waiting > 0) run = EarlierRun::kEnding;
  }
  return run;
}

}  // namespace

void NamedFlows::note(const RecordBatchView::Record& record, const JobBatchFields& fields, Offset job,
                      Offset next) {
  if (const std::string_view flow = flow_begun_by(record, fields); !flow.empty()) {
    newest_[flow] = runs_.size();
    runs_.push_back({flow, record.offset_delta, next});
  }
  if (runs_.empty()) return;
  const bool is_on_failure = fields.after && fields.when == when_text(When::kFailed);
  const auto newest = newest_.find(flow_of_step(is_on_failure ? *fields.after : fields.batch.value_or("")));
  if (newest == newest_.end()) return;
  Run& run = runs_[newest->second];
  (job < run.first ? run.has_earlier_job : run.has_new_job) = true;
}

std::optional<Refusal> NamedFlows::refusal(const partition::Partition& state) const {
  BadRecords bad;
  bool must_wait = false;
  std::set<std::string_view> begun;
  for (const Run& run : runs_) {
    if (!run.has_new_job) continue;
    const EarlierRun earlier =
        begun.insert(run.flow).second ? earlier_run_of(run.flow, state) : EarlierRun::kUnfinished;
    must_wait |= earlier == EarlierRun::kEnding;
    if (earlier == EarlierRun::kUnfinished)
      bad.add(run.place, kafka::ErrorCode::kInvalidRecord,
              fmt::format("the flow '{}' has not ended yet: if this add repeats it, ignore the refusal; "
                          "a new run must wait for its end, or have another name",
                          printable(run.flow)));
    else if (run.has_earlier_job)
      bad.add(run.place, kafka::ErrorCode::kInvalidRecord,
              fmt::format("only some jobs of the flow '{}' repeat a unique id, so it would run in part: give "
                          "all its jobs new ids, or all their earlier ones",
                          printable(run.flow)));
  }
  if (!bad.is_empty() || !must_wait) return std::move(bad).refusal();
  return Refusal{kafka::ErrorCode::kNotEnoughReplicas,
                 "the earlier run of this flow is just ending: try again"};
}

}  // namespace kontiki::broker::intake
