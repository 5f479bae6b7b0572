#include "backup/restoring/first_places.h"

#include "backup/files/shared.h"
#include "kafka/dead_letter.h"
#include "kafka/first_place.h"
#include "kafka/job_result.h"
#include "metadata/queues.h"
#include "metadata/result_topics.h"

namespace kontiki::backup {

FirstPlaces::FirstPlaces(const Manifest& manifest, const RestoredOffsets& offsets, const Renaming& renaming)
    : offsets_(offsets) {
  for (const SavedTopic& topic : manifest.topics)
    if (metadata::is_queue(topic.settings)) queues_[topic.name] = renaming.saved_topic(topic.name);
}

void FirstPlaces::mark(RecordView& record) {
  if (const auto letter = share_letter_in(record)) {
    // With a further header, a letter without content would count as an empty job.
    if (!letter->is_pointer) mark_as(record, {letter->topic, letter->partition}, letter->offset, of_origin_);
  } else if (const auto job =
                 kafka::ResultJob::parse(header_in(record, kafka::kResultJobHeader).value_or(""))) {
    const TopicPartition at{std::string(metadata::queue_of_results(record.topic)), job->partition};
    mark_as(record, at, job->offset, of_origin_);
  }
  if (queues_.contains(record.topic))
    mark_as(record, {std::string(record.topic), record.partition}, record.offset, of_job_);
}

void FirstPlaces::mark_as(RecordView& record, const TopicPartition& at, std::int64_t offset,
                          std::string& text) const {
  const auto queue = queues_.find(at.topic);
  if (queue == queues_.end()) return;
  const std::string& saved_name = queue->second;
  const std::int64_t restored = offsets_.translate(at, offset);
  if (const auto earlier = first_place_in(record, saved_name))
    text = at.topic + std::string(earlier->substr(saved_name.size()));
  else if (restored > offset && offsets_.translate(at, offset + 1) > restored)
    text = kafka::first_place(at.topic, at.partition, offset);
  else
    return;
  set_first_place(record, saved_name, text);
}

}  // namespace kontiki::backup
