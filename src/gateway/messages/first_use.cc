#include "gateway/messages/first_use.h"

#include "gateway/calls/call.h"
#include "kafka/job_headers.h"

namespace kontiki::gateway {

std::optional<std::string> objection_to_feature(const TopicToWrite& to, metadata::QueueFeature feature) {
  if (const auto& rules = to.settings->queue.rules)
    return metadata::check_first_use(*rules, to.topic->partitions.size(), feature, to.level);
  if (feature == metadata::QueueFeature::kUniqueIds)
    return "unique_id needs a queue, and this topic would store a repeat";
  return "the fields priority, batch, after and when need a queue, and this topic is none";
}

void ask_for_feature(const TopicToWrite& to, metadata::QueueFeature feature, NewRecord& record) {
  if (metadata::has_feature(*to.settings->queue.rules, feature)) return;
  const std::string token = random_token();
  record.add({kafka::kAddTokenHeader, as_bytes(token)});
}

}  // namespace kontiki::gateway
