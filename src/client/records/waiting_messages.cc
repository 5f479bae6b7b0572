#include "client/records/waiting_messages.h"

#include "client/connection/offsets.h"
#include "model/time_headers.h"

#include <fmt/format.h>

#include <algorithm>

namespace kontiki::client {

Outcome<kafka::ListDelayedResponse> next_delayed_page(Session& session, kafka::ListDelayedRequest& request) {
  const std::string what = fmt::format("list the waiting messages of topic '{}'", request.topic);
  auto page = session.run(session.client().ask_leader({request.topic, request.partition}, request, what,
                                                      remote::Wait(request.timeout_ms)),
                          what);
  if (!page || page->records.empty()) return page;
  request.after_due_ms = page->records.back().due_ms;
  request.after_offset = page->records.back().offset;
  return page;
}

Outcome<WaitingMessages> WaitingMessages::list(Session& session, const std::string& topic) {
  const auto ranges = log_ranges(session, topic);
  if (!ranges) return unexpected(ranges.error());
  WaitingMessages all;
  for (const auto& [number, range] : *ranges) {
    auto listed = list_partition(session, {topic, number}, range.end);
    if (!listed) return unexpected(listed.error());
    all.partitions_[number] = std::move(*listed);
  }
  return all;
}

// A page says how far the schedule is behind the end of the log, but not where that end is. So a producer at work makes
// the schedule look shorter, and a message that is cancelled would look new. The question is repeated until the end has not
// moved, or the schedule covers what was there at first.
Outcome<WaitingMessages::Partition> WaitingMessages::list_partition(Session& session,
                                                                    const TopicPartition& partition,
                                                                    std::int64_t end) {
  constexpr int kAttemptsMax = 100;
  Partition found;
  kafka::ListDelayedRequest request{
      .topic = partition.topic, .partition = partition.partition, .records_max = 0};
  const std::int64_t first_end = end;
  for (int attempt = 0; attempt < kAttemptsMax; ++attempt) {
    const auto page = next_delayed_page(session, request);
    if (!page) return unexpected(page.error());
    found.scheduled_end = std::max(found.scheduled_end, end - page->unread);
    if (found.scheduled_end >= first_end) break;
    const auto now = log_ranges(session, partition.topic, {partition.partition});
    if (!now) return unexpected(now.error());
    if (std::exchange(end, now->begin()->second.end) == now->begin()->second.end) break;
  }
  request.records_max = 1000;
  for (bool has_more = true; has_more;) {
    const auto page = next_delayed_page(session, request);
    if (!page) return unexpected(page.error());
    for (const auto& record : page->records) found.due.emplace_back(record.offset, record.due_ms);
    has_more = page->has_more;
    // A record that an earlier page named as moving is in its target by now, or is named here again.
    if (has_more) continue;
    for (const auto& record : page->moving) found.due.emplace_back(record.offset, record.due_ms);
  }
  std::ranges::sort(found.due);
  return found;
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

}  // namespace kontiki::client
