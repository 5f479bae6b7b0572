// The rights that mirrors take. A mirror makes the brokers dial any address, and creates topics of any name.

#include "broker/api/permits/permit_parts.h"
#include "kafka/messages/copy_jobs.h"
#include "kafka/messages/copy_records.h"
#include "kafka/messages/copy_topics.h"
#include "kafka/messages/inspect_source.h"
#include "kafka/messages/mirror_progress.h"
#include "kafka/messages/mirrors.h"

namespace kontiki::broker {

Permit<kafka::MirrorsResponse> permit(const CallerRef& caller, kafka::MirrorsRequest& request) {
  const bool lists = request.action == kafka::MirrorsRequest::kList;
  return amended(
      need_cluster<kafka::MirrorsResponse>(caller, lists ? AclOperation::kDescribe : AclOperation::kAlter),
      [caller](kafka::MirrorsResponse& response) {
        for (kafka::MirrorsResponse::Mirror& mirror : response.mirrors) {
          const std::size_t all = mirror.copies.size();
          for (const auto& copy : mirror.copies)
            if (!copy.stop.empty() && !copy.is_promoted && hides_topic(*caller, copy.topic))
              ++mirror.hidden_trouble;
          drop_hidden(*caller, mirror.copies, &kafka::MirrorsResponse::Copy::topic);
          mirror.hides_topics = mirror.copies.size() < all;
          hide_topics_in_text(*caller, {}, mirror.refusal);
        }
      });
}

Permit<kafka::MirrorProgressResponse> permit(const CallerRef& caller, kafka::MirrorProgressRequest&) {
  using Response = kafka::MirrorProgressResponse;
  return amended(need_cluster<Response>(caller, AclOperation::kDescribe), [caller](Response& response) {
    for (Response::Mirror& mirror : response.mirrors) {
      const std::size_t all = mirror.topics.size();
      for (const Response::Topic& topic : mirror.topics)
        if (!topic.state.empty() && !kafka::mirror_state::is_stored_stop(topic.state) &&
            hides_topic(*caller, topic.name))
          ++mirror.hidden_trouble;
      drop_hidden(*caller, mirror.topics, &Response::Topic::name);
      mirror.hides_topics = mirror.topics.size() < all;
      for (Response::Topic& topic : mirror.topics) hide_topics_in_text(*caller, {}, topic.reason);
      hide_topics_in_text(*caller, {}, mirror.reason);
      for (std::string& note : mirror.notes) hide_topics_in_text(*caller, {}, note);
    }
  });
}

// The answer names the source's topics, groups and users. A user who may alter the cluster can give itself any right.
Permit<kafka::InspectSourceResponse> permit(const CallerRef& caller, kafka::InspectSourceRequest& request) {
  const bool sets_quotas = request.action == kafka::InspectSourceRequest::kCopyAccess;
  return need_cluster<kafka::InspectSourceResponse>(
      caller, sets_quotas && caller->may_cluster(AclOperation::kAlter) ? AclOperation::kAlterConfigs
                                                                       : AclOperation::kAlter);
}

Permit<kafka::CopyTopicsResponse> permit(const CallerRef& caller, kafka::CopyTopicsRequest& request) {
  Permit<kafka::CopyTopicsResponse> permitted;
  if (caller->may_cluster(AclOperation::kAlter)) return permitted;
  auto& answers = permitted.refusal.emplace().topics;
  for (const auto& topic : request.topics)
    answers.push_back({topic.name, ErrorCode::kClusterAuthorizationFailed});
  return permitted;
}

Permit<kafka::CopyRecordsResponse> permit(const CallerRef& caller, kafka::CopyRecordsRequest& request) {
  Permit<kafka::CopyRecordsResponse> permitted;
  if (!caller->may_cluster(AclOperation::kAlter))
    permitted.refusal.emplace().partitions.assign(request.partitions.size(),
                                                  {.error_code = ErrorCode::kClusterAuthorizationFailed});
  return permitted;
}

Permit<kafka::CopyJobsResponse> permit(const CallerRef& caller, kafka::CopyJobsRequest&) {
  return need_cluster<kafka::CopyJobsResponse>(caller, AclOperation::kAlter);
}

}  // namespace kontiki::broker
