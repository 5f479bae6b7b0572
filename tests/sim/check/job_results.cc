#include "sim/check/job_results.h"

#include "kafka/job_result.h"
#include "partition/command.h"
#include "share/worker_result.h"

#include <fmt/format.h>

namespace kontiki::sim {
namespace {

using AcceptedReasons = std::map<std::int64_t, std::string>;  // by offset

std::string read_acceptances(const FoundLog& queue, AcceptedReasons& into) {
  for (const Entry& entry : queue.entries) {
    const auto command =
        entry.header.kind == EntryKind::kCommand ? partition::decode(entry.payload.bytes()) : std::nullopt;
    const auto* change = command ? std::get_if<share::Change>(&*command) : nullptr;
    if (change == nullptr) continue;
    for (const share::Part& part : change->parts)
      for (std::int64_t job = part.first.value; part.has_result() && job <= part.last.value; ++job)
        if (!into.emplace(job, part.reason).second) return fmt::format("job {} is accepted twice", job);
  }
  return {};
}

std::string take_result_record(const RecordBatchView::Record& record, AcceptedReasons& open) {
  const auto job = kafka::ResultJob::of(record);
  if (!job) return "a result names no job";
  const auto accepted = open.extract(job->offset);
  if (!accepted) return fmt::format("job {} has a second result, or one without an acceptance", job->offset);
  const share::WorkerResult result = share::result_in(accepted.mapped());
  const bool is_same = record.key.transform(as_text) == fmt::format("j{}", job->offset) &&
                       record.value.transform(as_text) == result.value() &&
                       record.timestamp == result.accepted_ms;
  return is_same ? "" : fmt::format("the result of job {} has another id, value or time", job->offset);
}

}  // namespace

std::string judge_job_results(const FoundLog& queue, std::span<const Slice> results,
                              const std::map<std::int64_t, std::string>& told) {
  AcceptedReasons open;
  std::string wrong = read_acceptances(queue, open);
  for (const auto& [job, value] : told)
    if (wrong.empty() && (!open.contains(job) || share::result_in(open.at(job)).value() != value))
      wrong = fmt::format("the acceptance of job {} has counted without its result", job);
  for (const Slice& batch : results)
    RecordBatchView::parse(batch.bytes())->for_each([&](const RecordBatchView::Record& record) {
      if (wrong.empty()) wrong = take_result_record(record, open);
      return wrong.empty();
    });
  if (wrong.empty() && !open.empty())
    return fmt::format("the result of job {} never arrives", open.begin()->first);
  return wrong;
}

}  // namespace kontiki::sim
