#include "sim/check/unique_history.h"

#include "kafka/job_headers.h"

#include <fmt/format.h>

#include <map>
#include <set>

namespace kontiki::sim {

std::string UniqueHistory::judge(const FoundLog& log, bool are_clocks_right) const {
  std::map<std::int64_t, Answer> stored;
  for (const Entry& entry : log.entries) {
    if (entry.header.kind != EntryKind::kData) continue;
    RecordBatchView::parse(entry.payload.bytes())->for_each([&](const RecordBatchView::Record& record) {
      const auto id = kafka::last_header(record, kafka::kUniqueIdHeader).value_or(RecordHeader{});
      stored[entry.header.base_offset.value + record.offset_delta] = {
          std::string(as_text(id.value.value_or(Bytes()))),
          std::string(as_text(record.value.value_or(Bytes())))};
      return true;
    });
  }
  std::set<std::string> ids;
  for (const auto& [offset, job] : stored)
    if (!ids.insert(job.id).second && are_clocks_right)
      return fmt::format("the id {} is stored again at offset {}", job.id, offset);
  for (const Answer& answer : answers_) {
    if (!ids.contains(answer.id))
      return fmt::format("the job {} was acknowledged, and no job has its id", answer.value);
    if (answer.offset < 0 && !are_clocks_right) continue;
    const auto job = stored.find(answer.offset);
    if (job == stored.end() || job->second.id != answer.id ||
        (!answer.is_repeat && job->second.value != answer.value))
      return fmt::format("the job {} was answered with offset {}, which has another job", answer.value,
                         answer.offset);
  }
  return {};
}

}  // namespace kontiki::sim
