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

}  // namespace kontiki::client
