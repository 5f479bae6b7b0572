#include "backup/restoring/restored_results.h"

#include "kafka/job_result.h"

#include <algorithm>

namespace kontiki::backup {

void translate_result(RecordView& record, const SavedTopic& queue, const RestoredOffsets& offsets,
                      const TopicIds& ids, std::string& text) {
  const auto header = std::ranges::find_if(
      record.headers, [](const auto& one) { return one.first == kafka::kResultJobHeader; });
  const auto id = ids.find(queue.name);
  if (header == record.headers.end() || id == ids.end()) return;
  auto job = kafka::ResultJob::parse(header->second.value_or(""));
  if (!job || (job->queue_id != queue.id && std::ranges::count(queue.earlier_ids, job->queue_id) == 0))
    return;
  job->queue_id = id->second;
  // A job without a saved record keeps its offset, which no other job gets.
  const TopicPartition at{queue.name, job->partition};
  const std::int64_t restored = offsets.translate(at, job->offset);
  if (offsets.translate(at, job->offset + 1) != restored) job->offset = restored;
  text = job->text();
  header->second = text;
}

}  // namespace kontiki::backup
