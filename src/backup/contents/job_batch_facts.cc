#include "backup/contents/job_batch_facts.h"

#include "backup/files/shared.h"
#include "kafka_client/mirrors/queue_state.h"

#include <algorithm>
#include <utility>

namespace kontiki::backup {
namespace {

// A member without a record keeps its offset.
std::int64_t restored_member(const RestoredOffsets& offsets, const TopicPartition& at, std::int64_t saved) {
  const std::int64_t restored = offsets.translate(at, saved);
  return offsets.translate(at, saved + 1) > restored ? restored : saved;
}

// The restore may move each of these members, and its first add, by another distance.
void add_returned_members(const kafka::JobFact& row, const RestoredOffsets& offsets, const TopicPartition& at,
                          std::vector<kafka::JobFact>& rows) {
  for (std::int64_t saved = row.first_offset; saved <= row.last_offset; ++saved) {
    const std::int64_t job = restored_member(offsets, at, saved);
    const std::int64_t moved_by = job - restored_member(offsets, at, saved - row.moved_by);
    if (saved > row.first_offset && rows.back().last_offset + 1 == job && rows.back().moved_by == moved_by)
      rows.back().last_offset = job;
    else
      rows.push_back({job, job, row.numbers, row.text, moved_by});
  }
}

}  // namespace

JobBatchFields batch_fields_in(const RecordView& job) {
  if (header_in(job, "__dlq.errors.topic").value_or(job.topic) != job.topic) return {};
  return {header_in(job, kBatchHeader), header_in(job, kAfterHeader), header_in(job, kWhenHeader)};
}

bool has_returned_members(const kafka::FactPage& page) {
  return std::ranges::any_of(page.rows, [](const kafka::JobFact& row) { return row.moved_by != 0; });
}

void settle_replacements(kafka::FactPage& page, std::int64_t end) {
  if (!kafka_client::is_batch_kind(page.kind)) return;
  for (kafka::JobFact& row : page.rows) {
    if (row.numbers.size() != kafka::kBatchFactNumbers) continue;
    std::int64_t& replaced_at = row.numbers[kafka::kFactReplacedAt];
    replaced_at = replaced_at > 0 && replaced_at <= end ? 1 : 0;
  }
}

std::vector<kafka::SetFactsRequest> restored_batch_pages(const kafka::SetFactsRequest& saved,
                                                         const RestoredOffsets& offsets) {
  const TopicPartition at{saved.topic, saved.partition};
  std::vector<kafka::JobFact> rows;
  for (const kafka::JobFact& row : saved.page.rows) {
    if (row.moved_by != 0) {
      add_returned_members(row, offsets, at, rows);
      continue;
    }
    const auto add = [&](OffsetRange range) {
      if (range.begin < range.end) rows.push_back({range.begin, range.end - 1, row.numbers, row.text});
    };
    add({offsets.translate(at, row.first_offset), offsets.translate(at, row.last_offset + 1)});
    for (const OffsetRange& gone : offsets.without_records(at, {row.first_offset, row.last_offset + 1}))
      add(gone);
  }
  std::ranges::sort(rows, {}, &kafka::JobFact::first_offset);
  // A page replaces all runs in its range. One that crossed the base would cover the rows of other saved pages.
  const std::int64_t base = offsets.base(at);
  std::vector<kafka::SetFactsRequest> pages;
  for (kafka::JobFact& row : rows) {
    if (pages.empty() || pages.back().page.rows.size() == kafka::FactPage::kUsualRows ||
        (pages.back().page.from_offset < base && row.first_offset >= base))
      pages.push_back({saved.topic, saved.partition, {saved.page.kind, row.first_offset}});
    pages.back().page.end_offset = row.last_offset + 1;
    pages.back().page.rows.push_back(std::move(row));
  }
  return pages;
}

bool has_member_behind_a_record(const kafka::SetFactsRequest& saved, const RestoredOffsets& offsets) {
  if (saved.page.kind != kafka::kMemberFacts) return false;
  const TopicPartition at{saved.topic, saved.partition};
  for (const kafka::JobFact& row : saved.page.rows)
    for (const OffsetRange& gone : offsets.without_records(at, {row.first_offset, row.last_offset + 1}))
      if (offsets.translate(at, gone.begin) > offsets.base(at)) return true;
  return false;
}

bool may_lack_members(const Manifest& manifest, const std::string& queue) {
  return std::ranges::any_of(manifest.lacks, [&queue](const BackupLack& lack) {
    return lack.topic == queue && (lack.kind == "too_slow" || lack.kind == "open_transaction");
  });
}

}  // namespace kontiki::backup
