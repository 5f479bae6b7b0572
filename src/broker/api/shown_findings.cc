#include "broker/api/shown_findings.h"

#include "broker/api/hidden_topics.h"
#include "metadata/names.h"

#include <string>
#include <utility>

namespace kontiki::broker {
namespace {

void hide_topics_in_finding(const Caller& caller, ReportedFinding& finding) {
  const auto is_hidden = [&](const TopicPartition& place) {
    return !place.topic.empty() && place.topic != metadata::kMetadataTopic &&
           hides_topic(caller, place.topic);
  };
  std::erase_if(finding.examples, is_hidden);
  if (is_hidden(finding.partition)) {
    finding.partition.topic = kHiddenTopic;
    finding.advice = "Ask a user who may describe this topic.";  // a command in the advice would name it
  }
  hide_topics_in_text(caller, {}, finding.text);
  hide_topics_in_text(caller, {}, finding.advice);
}

}  // namespace

std::vector<kafka::DescribeClusterResponse::Finding> shown_findings(std::vector<ReportedFinding> findings,
                                                                    const CallerRef& caller) {
  const bool sees_all = caller == nullptr || caller->may_cluster(metadata::AclOperation::kDescribe);
  std::vector<kafka::DescribeClusterResponse::Finding> shown;
  for (ReportedFinding& finding : findings) {
    if (!sees_all && finding.severity > Severity::kDegraded) continue;
    if (caller != nullptr) hide_topics_in_finding(*caller, finding);
    const TopicPartition& place = finding.partition;
    shown.push_back({finding.kind, std::string(name_of(finding.severity)), finding.broker.value, place.topic,
                     place.topic.empty() ? -1 : place.partition, sentence_of(finding), finding.advice});
  }
  return shown;
}

}  // namespace kontiki::broker
