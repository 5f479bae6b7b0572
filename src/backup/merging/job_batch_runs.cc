#include "backup/merging/job_batch_runs.h"

#include "kafka_client/mirrors/queue_state.h"

namespace kontiki::backup {
namespace {

const JobBatchRun* batch_run_at(const JobBatchRuns::ByOffset& runs, std::int64_t offset) {
  const auto run = runs.lower_bound(offset);
  return run == runs.end() || run->second.first > offset ? nullptr : &run->second;
}

}  // namespace

void JobBatchRuns::add(const kafka::FactPage& page) {
  if (!kafka_client::is_batch_kind(page.kind)) return;
  ByOffset& runs = page.kind == kafka::kMemberFacts ? members : followers;
  for (const kafka::JobFact& row : page.rows)
    if (row.numbers.size() == kafka::kBatchFactNumbers)
      runs[row.last_offset] = {.first = row.first_offset,
                               .last = row.last_offset,
                               .batch = std::string(row.text.text()),
                               .batch_number = row.numbers[kafka::kFactBatchNumber],
                               .when = row.numbers[kafka::kFactWhen],
                               .has_failed = row.numbers[kafka::kFactHasFailed] != 0,
                               .is_replaced = row.numbers[kafka::kFactReplacedAt] != 0};
}

const JobBatchRun* JobBatchRuns::member_at(std::int64_t offset) const {
  return batch_run_at(members, offset);
}

const JobBatchRun* JobBatchRuns::follower_at(std::int64_t offset) const {
  return batch_run_at(followers, offset);
}

}  // namespace kontiki::backup
