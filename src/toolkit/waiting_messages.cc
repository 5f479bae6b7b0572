#include "toolkit/waiting_messages.h"

#include "model/time_headers.h"

#include <fmt/format.h>

#include <algorithm>

namespace kontiki::toolkit {
namespace {

std::string listing_waiting(const std::string& topic) {
  return fmt::format("list the waiting messages of topic '{}'", topic);
}

}  // namespace

Outcome<kafka::ListDelayedResponse> next_delayed_page(Session& session, kafka::ListDelayedRequest& request) {
  return session.run(kafka_client::next_delayed_page(session.client(), request),
                     listing_waiting(request.topic));
}

Outcome<WaitingMessages> WaitingMessages::list(Session& session, const std::string& topic) {
  const auto info = session.topic(topic);
  if (!info) return unexpected(info.error());
  WaitingMessages all;
  for (const TopicPartition& at : partitions_in(*info)) {
    const auto scheduled_end =
        session.run(kafka_client::scheduled_end_of(session.client(), at), listing_waiting(topic));
    if (!scheduled_end) return unexpected(scheduled_end.error());
    auto due = session.run(kafka_client::list_due_times(session.client(), at), listing_waiting(topic));
    if (!due) return unexpected(due.error());
    all.partitions_[at.partition] = {*scheduled_end, std::move(*due)};
  }
  return all;
}

bool WaitingMessages::is_listed(const RecordView& record) const {
  const auto partition = partitions_.find(record.partition);
  return partition != partitions_.end() &&
         std::ranges::binary_search(partition->second.due, record.offset, {},
                                    [](const auto& one) { return one.first; });
}

bool WaitingMessages::select(RecordView& record) {
  const Partition& partition = partitions_[record.partition];
  const auto listed =
      std::ranges::lower_bound(partition.due, record.offset, {}, [](const auto& one) { return one.first; });
  if (listed == partition.due.end() || listed->first != record.offset)
    return record.offset >= partition.scheduled_end;
  if (std::erase_if(record.headers,
                    [](const auto& header) { return header.first == kDeliveryDelayHeader; }) == 0)
    return true;
  std::erase_if(record.headers, [](const auto& header) { return header.first == kDeliveryTimeHeader; });
  due_text_ = std::to_string(listed->second);
  record.headers.emplace_back(kDeliveryTimeHeader, due_text_);
  return true;
}

}  // namespace kontiki::toolkit
