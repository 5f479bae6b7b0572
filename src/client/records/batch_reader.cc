#include "client/records/batch_reader.h"

#include "client/connection/client.h"
#include "kafka/messages/fetch.h"

#include <fmt/format.h>

#include <string>
#include <string_view>
#include <utility>

namespace kontiki::client {
namespace {

Outcome<FetchedRecords> unpack_or_fail(const TopicPartition& from, const Slice& batches,
                                       const records::Selection& selection) {
  auto fetched = records::unpack(from.topic, from.partition, batches, selection);
  if (fetched) return std::move(*fetched);
  return failed(ExitCode::kRefused,
                fmt::format("partition {} of topic '{}' has a record batch that cannot be decoded",
                            from.partition, from.topic));
}

}  // namespace

Outcome<FetchedRecords> read_batches(const TopicPartition& from, const Slice& batches, std::size_t count_max,
                                     const std::function<bool(std::int64_t)>& wanted) {
  return unpack_or_fail(from, batches, {wanted, count_max});
}

Outcome<FetchedRecords> fetch_first(Routes& routes, const TopicPartition& from, OffsetRange range) {
  constexpr std::int32_t kFetchBytes = 4096;  // a broker always sends at least one batch
  const std::string what = fmt::format("read partition {} of topic '{}'", from.partition, from.topic);
  const BrokerInfo* leader = routes.leader(from);
  if (leader == nullptr) return unexpected(refused(what, kafka::ErrorCode::kLeaderNotAvailable));
  // Only a reader of committed records is told of aborted ones, but it cannot pass an open transaction.
  for (bool reads_committed = true; range.begin < range.end;) {
    kafka::FetchRequest request;
    request.max_wait_ms = reads_committed ? 0 : 1000;
    request.min_bytes = 1;
    request.isolation_level = reads_committed ? 1 : 0;
    request.topics.push_back(
        {from.topic,
         {},
         {{.partition = from.partition, .fetch_offset = range.begin, .partition_max_bytes = kFetchBytes}}});
    const auto answer = routes.to(*leader).call(request, 11);
    if (!answer || answer->responses.empty() || answer->responses.front().partitions.empty())
      return failed(ExitCode::kUnreachable,
                    fmt::format("cannot {}: broker {} does not answer", what, leader->id));
    const auto& found = answer->responses.front().partitions.front();
    if (found.error_code != kafka::ErrorCode::kNone) return unexpected(refused(what, found.error_code));
    records::Selection first{[&](std::int64_t offset) { return offset >= range.begin && offset < range.end; },
                             1};
    if (found.aborted_transactions)
      for (const auto& one : *found.aborted_transactions)
        first.aborted.push_back({one.producer_id, one.first_offset});
    auto fetched = unpack_or_fail(from, found.records ? found.records->whole() : Slice(), first);
    if (!fetched || !fetched->records.empty()) return fetched;
    if (fetched->next_offset <= range.begin && std::exchange(reads_committed, false)) continue;
    if (fetched->next_offset <= range.begin)
      return unexpected(refused(what, kafka::ErrorCode::kOffsetNotAvailable));
    range.begin = fetched->next_offset;
  }
  return FetchedRecords{};
}

}  // namespace kontiki::client
