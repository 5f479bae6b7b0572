#include "commands/records/loss_watch.h"

#include "cli/notice.h"
#include "kafka/messages/describe_cluster.h"
#include "kafka_client/reader.h"
#include "model/finding.h"

#include <fmt/format.h>

#include <algorithm>

namespace kontiki::commands {

Outcome<void> LossWatch::note(const rd_kafka_message_t& event) {
  if (event.err == RD_KAFKA_RESP_ERR_NO_ERROR || event.err == RD_KAFKA_RESP_ERR__PARTITION_EOF)
    answered_.insert(event.partition);
  if (event.err == RD_KAFKA_RESP_ERR__PARTITION_EOF) at_end_.insert(event.partition);
  if (event.err == RD_KAFKA_RESP_ERR_NO_ERROR) {
    at_end_.erase(event.partition);
    has_told_ = false;
  }
  if (event.err != RD_KAFKA_RESP_ERR_INVALID_MSG) return {};
  // librdkafka drops the end of the loss from the broker's answer.
  const kafka_client::TopicPartition from{topic_, event.partition};
  const auto fetched = session_.run(kafka_client::fetch_once(session_.client(), from, event.offset));
  if (fetched) return {};
  // The health of a stranded partition has the whole command.
  if (!session_.client().check_not_stranded({from}))
    if (auto looked = look({event.partition}); !looked) return looked;
  return unexpected(fetched.error());
}

Outcome<void> LossWatch::look(const std::set<std::int32_t>& partitions) {
  next_look_ = std::chrono::steady_clock::now() + kReachTimeout;
  if (std::ranges::includes(at_end_, partitions)) return {};
  const kafka::DescribeClusterRequest request{.findings = kafka::DescribeClusterRequest::kAllFindings};
  const auto health = session_.wait(session_.client().call(session_.client().home(), request));
  next_look_ = std::chrono::steady_clock::now() + kReachTimeout;
  if (!health) return {};  // Silence reports an outage
  for (const auto& finding : health->findings) {
    if (finding.kind != name_of(FindingKind::kLostOffsets) || finding.topic != topic_) continue;
    if (!partitions.contains(finding.partition) || answered_.contains(finding.partition)) continue;
    return failed(ExitCode::kRefused, fmt::format("cannot read {}. {}", finding.what, finding.advice));
  }
  for (const auto& finding : health->findings) {
    const bool is_missing = finding.kind == name_of(FindingKind::kMissingObject) && finding.topic == topic_ &&
                            partitions.contains(finding.partition) && !at_end_.contains(finding.partition);
    const bool is_away = finding.kind == name_of(FindingKind::kBucketFails) ||
                         finding.kind == name_of(FindingKind::kWrongBucket);
    if ((is_missing || is_away) && !std::exchange(has_told_, true))
      cli::print_notice(err_, "kontiki: old messages of tiered topics have to wait: {}. {}\n",
                        printable(finding.what), printable(finding.advice));
  }
  return {};
}

}  // namespace kontiki::commands
