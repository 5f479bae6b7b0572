#include "broker/queue/job_batch_facts.h"

#include <algorithm>
#include <limits>
#include <utility>

namespace kontiki::broker {
namespace {

using partition::JobBatchPage;
using JobBatchRows = std::vector<JobBatchPage::Row>;

// The longest names then stay below the bound for the texts of a page.
constexpr std::size_t kBatchRowsOfPage = 1000;

// Facts do not say which jobs are open, so neighbours that differ only in that are one row.
void append_batch_row(JobBatchRows& rows, JobBatchPage::Row row) {
  row.run.state.is_open = row.run.state.waits = false;
  if (!rows.empty() && rows.back().run.last + 1 == row.run.first && rows.back().run.state == row.run.state)
    rows.back().run.last = row.run.last;
  else
    rows.push_back(std::move(row));
}

// It lowers `end` if there are more than `rows_max` rows.
JobBatchRows batch_rows(const partition::JobBatches& batches, bool of_followers, Offset from, Offset& end,
                        std::size_t rows_max) {
  JobBatchRows rows;
  const partition::JobRuns& runs = batches.runs(of_followers);
  for (auto run = runs.next(from); run && run->first < end; run = runs.next(run->last + 1)) {
    run->last = std::min(run->last, end - 1);
    append_batch_row(rows, {*run, batches.all().at(run->state.batch).name});
    if (rows.size() <= rows_max) continue;
    end = rows.back().run.first;
    rows.pop_back();
  }
  return rows;
}

// Each cluster may have another number for a batch.
bool is_same_batch_row(const JobBatchPage::Row& one, JobBatchPage::Row other) {
  other.run.state.batch = one.run.state.batch;
  return one == other;
}

}  // namespace

void list_batch_facts(const partition::Partition& state, kafka::FactPage& page) {
  Offset end(page.end_offset);
  const bool of_followers = page.kind == kafka::kFollowerFacts;
  for (const auto& [run, name] :
       batch_rows(state.batches(), of_followers, Offset(page.from_offset), end, kBatchRowsOfPage)) {
    std::vector<std::int64_t> numbers(kafka::kBatchFactNumbers);
    numbers[kafka::kFactHasFailed] = run.state.has_failed ? 1 : 0;
    numbers[kafka::kFactWhen] = std::to_underlying(run.state.when);
    numbers[kafka::kFactReplacedAt] = run.state.replaced_at.value;
    numbers[kafka::kFactBatchNumber] = run.state.batch.value;
    page.rows.push_back(
        {run.first.value, run.last.value, std::move(numbers), Slice::copy_of(name), run.state.moved_by});
  }
  page.end_offset = end.value;
}

bool take_batch_facts(const partition::Partition& state, const std::string& queue,
                      const kafka::FactPage& page, std::vector<partition::Command>& commands) {
  JobBatchPage wanted{queue, page.kind == kafka::kFollowerFacts, Offset(page.from_offset),
                      Offset(page.end_offset)};
  for (const kafka::JobFact& row : page.rows) {
    const std::int64_t has_failed = row.numbers[kafka::kFactHasFailed], when = row.numbers[kafka::kFactWhen];
    if (has_failed < 0 || has_failed > 1 || when < 0 || when > std::to_underlying(When::kEnded)) return false;
    const Offset replaced_at(row.numbers[kafka::kFactReplacedAt]);
    // A failure stands as long as this log lacks the job that has replaced it.
    const partition::RunState run{
        .batch = partition::JobBatchNumber(row.numbers[kafka::kFactBatchNumber]),
        .replaced_at = replaced_at > state.high_watermark() ? Offset(0) : replaced_at,
        .when = static_cast<When>(when),
        .has_failed = has_failed == 1,
        .moved_by = row.moved_by};
    append_batch_row(wanted.rows, {{Offset(row.first_offset), Offset(row.last_offset), run},
                                   std::string(row.text.text())});
  }
  Offset end = wanted.to;
  const JobBatchRows present =
      batch_rows(state.batches(), wanted.of_followers, wanted.from, end, wanted.rows.size());
  const std::optional<OffsetGap>& unseen = state.batches().unseen();
  const bool ends_doubt =
      unseen && !wanted.of_followers && wanted.from <= unseen->from && unseen->from < wanted.to;
  if (ends_doubt || end != wanted.to || !std::ranges::equal(present, wanted.rows, is_same_batch_row))
    commands.emplace_back(std::move(wanted));
  return true;
}

}  // namespace kontiki::broker
