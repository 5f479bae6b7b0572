// DeleteTopics (API key 20), by name or, from version 6 on, by id. Any broker takes it. Answered when this
// broker knows the topic no more; its replicas' files go in their own time, and the name is free at once.

#include "kafka/messages/delete_topics.h"

#include "base/log.h"
#include "broker/admin/admin_error.h"
#include "broker/admin/admin_timeout.h"
#include "broker/api/handlers.h"
#include "broker/api/pending_response.h"
#include "broker/api/topics/sender.h"
#include "metadata/names.h"
#include "metadata/queues.h"
#include "metadata/topic_links.h"

#include <map>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

namespace kontiki::broker {
namespace {

using kafka::ErrorCode;
using WantedDeletions = kafka::DeleteTopicsRequest::Topic;
using DeletedTopic = kafka::DeleteTopicsResponse::Topic;

using PendingTopicDeletions = PendingResponse<kafka::DeleteTopicsResponse>::Shared;

void fail(DeletedTopic& deleted, ErrorCode code, std::string message) {
  deleted.error_code = code;
  deleted.error_message = std::move(message);
}

std::vector<WantedDeletions> wanted_of(kafka::DeleteTopicsRequest& request, std::int16_t version) {
  if (version >= 6) return std::move(request.topics);
  std::vector<WantedDeletions> wanted;
  for (auto& name : request.topic_names) wanted.push_back({std::move(name), Uuid{}});
  return wanted;
}

// The topic that is meant, or nothing and why in `deleted`.
const metadata::Topic* resolve(const metadata::Cluster& cluster, const WantedDeletions& wanted,
                               DeletedTopic& deleted) {
  deleted.name = wanted.name;
  deleted.topic_id = wanted.topic_id;
  const bool by_id = !wanted.topic_id.is_zero();
  if (by_id == wanted.name.has_value()) {
    fail(deleted, ErrorCode::kInvalidRequest, "A topic must be named by its name or by its id, not by both.");
    return nullptr;
  }
  const auto* topic = by_id ? cluster.topic(wanted.topic_id) : cluster.topic(*wanted.name);
  if (topic == nullptr) {
    fail(deleted, by_id ? ErrorCode::kUnknownTopicId : ErrorCode::kUnknownTopicOrPartition,
         explain(metadata::Error::kUnknownTopic).message);
    return nullptr;
  }
  deleted.name = topic->name;
  deleted.topic_id = topic->id;
  if (metadata::is_internal_topic(topic->name)) {
    auto error = internal_topic(topic->name);
    fail(deleted, error.code, std::move(error.message));
    return nullptr;
  }
  return topic;
}

// What tells the elements of a request apart: by name and by id may be meant the same topic.
WantedDeletions key_of(const metadata::Cluster& cluster, const WantedDeletions& wanted) {
  const auto* topic = wanted.name ? cluster.topic(*wanted.name) : cluster.topic(wanted.topic_id);
  return topic == nullptr ? wanted : WantedDeletions{topic->name, topic->id};
}

// The log's line for the deletion of a queue, or of a topic to which records are sent. Otherwise empty.
std::string deletion_note(const RequestContext& context, const metadata::Topic& topic) {
  const bool is_queue = metadata::is_queue(topic.configs);
  const auto& links = context.shard.cluster().links().to(topic.name);
  const auto link = links.begin();
  if (!is_queue && link == links.end()) return {};
  std::string note = fmt::format("The {} {} was deleted by {}.", is_queue ? "queue" : "topic", topic.name,
                                 sender_of(context));
  if (link != links.end())
    note += fmt::format(" But {}. They wait until it is created again.", metadata::describe_link(*link));
  return note;
}

void remove(const PendingTopicDeletions& run, std::size_t place, const TopicId& id, bool by_id,
            std::string note, std::int64_t timeout_us) {
  run->add_part();
  run->shard.submit(metadata::DeleteTopic{id}, timeout_us,
                    [run, place, by_id, note = std::move(note)](SubmitResult result) {
                      auto error = explain(result, ClusterLimit::kDeletedTopics);
                      if (error.code == ErrorCode::kNone && !note.empty()) log(LogLevel::kInfo, "{}", note);
                      if (by_id && error.code == ErrorCode::kUnknownTopicOrPartition)
                        error.code = ErrorCode::kUnknownTopicId;
                      if (error.code != ErrorCode::kNone)
                        fail(run->response.responses[place], error.code, std::move(error.message));
                      run->part_done();
                    });
}

}  // namespace

void handle(const RequestContext& context, kafka::DeleteTopicsRequest request,
            Respond<kafka::DeleteTopicsResponse> respond) {
  ShardContext& shard = context.shard;
  const auto timeout_us = admin_timeout_us(request.timeout_ms);
  const auto run = pending_response(shard, std::move(respond));
  struct Removal {
    TopicId id;
    bool by_id;
    std::string note;
  };
  std::map<std::size_t, Removal> removals;  // by place in the answer
  const std::vector<WantedDeletions> all = wanted_of(request, context.version());
  std::map<std::pair<std::optional<std::string>, Uuid>, int> named;
  const auto times = [&](const WantedDeletions& wanted) -> int& {
    const WantedDeletions key = key_of(shard.cluster(), wanted);
    return named[{key.name, key.topic_id}];
  };
  for (const WantedDeletions& wanted : all) ++times(wanted);
  for (const WantedDeletions& wanted : all) {
    int& count = times(wanted);
    if (count == 0) continue;  // is answered
    auto& deleted = run->response.responses.emplace_back();
    const auto* topic = resolve(shard.cluster(), wanted, deleted);
    if (std::exchange(count, 0) > 1)
      fail(deleted, ErrorCode::kInvalidRequest, "The request names the topic more than once.");
    else if (topic != nullptr)
      removals.emplace(run->response.responses.size() - 1,
                       Removal{topic->id, !wanted.topic_id.is_zero(), deletion_note(context, *topic)});
  }
  for (auto& [place, removal] : removals)
    remove(run, place, removal.id, removal.by_id, std::move(removal.note), timeout_us);
  run->part_done();
}

}  // namespace kontiki::broker
