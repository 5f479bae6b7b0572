#include "sim/check/added_jobs.h"

#include "kafka/job_headers.h"
#include "partition/command.h"

#include <fmt/format.h>

#include <map>

namespace kontiki::sim {
namespace {

void free_added_ids(const Entry& entry, bool frees_at_start, std::map<std::string, Offset>& taken) {
  const auto command = partition::decode(entry.payload.bytes());
  const auto* change = command ? std::get_if<share::Change>(&*command) : nullptr;
  if (change == nullptr) return;
  for (const share::Part& part : change->parts)
    if (part.state == share::State::kFinished || (frees_at_start && part.state == share::State::kAcquired))
      std::erase_if(taken, [&](const auto& id) { return part.first <= id.second && id.second <= part.last; });
}

}  // namespace

std::string judge_added_jobs(const FoundLog& log, const AddedJobs& added, bool are_clocks_right) {
  std::map<std::int64_t, AddedJobs::Answer> stored;
  std::map<std::string, int> copies;  // by token
  std::map<std::string, Offset> taken;
  std::string mistake;
  for (const Entry& entry : log.entries) {
    if (entry.header.kind == EntryKind::kCommand) free_added_ids(entry, added.frees_at_start, taken);
    if (entry.header.kind != EntryKind::kData) continue;
    RecordBatchView::parse(entry.payload.bytes())->for_each([&](const RecordBatchView::Record& record) {
      const Offset offset = entry.header.base_offset + std::int64_t{record.offset_delta};
      const auto id = kafka::last_header(record, kafka::kUniqueIdHeader).value_or(RecordHeader{});
      AddedJobs::Answer& job = stored[offset.value];
      job.id = as_text(id.value.value_or(Bytes()));
      job.token = as_text(record.value.value_or(Bytes()));
      ++copies[job.token];
      if (kafka::last_header(record, kafka::kAddTokenHeader))
        mistake = fmt::format("offset {} has kept its token", offset.value);
      if (!job.id.empty() && !taken.emplace(job.id, offset).second)
        mistake = fmt::format("offset {} is stored while its id {} is taken", offset.value, job.id);
      return true;
    });
    if (!mistake.empty()) return mistake;
  }
  for (const AddedJobs::Answer& answer : added.answers) {
    const bool has_token = are_clocks_right && !answer.is_late;
    if (has_token && copies[answer.token] > 1)
      return fmt::format("the token {} is stored twice", answer.token);
    const auto job = stored.find(answer.offset);
    const bool is_own = job != stored.end() && job->second.token == answer.token;
    if (job == stored.end() || job->second.id != answer.id || (!answer.is_repeat && !is_own))
      return fmt::format("the job {} was answered with offset {}, which has another job", answer.token,
                         answer.offset);
    if (has_token && answer.is_repeat && is_own)
      return fmt::format("the job {} was called a repeat of itself", answer.token);
  }
  return {};
}

}  // namespace kontiki::sim
