#include "toolkit/offsets.h"

#include <fmt/format.h>

#include <array>
#include <string_view>

namespace kontiki::toolkit {
namespace {

coro::Outcome<> find_offsets(Client& client, const std::vector<TopicPartition>& partitions,
                             std::int64_t time_ms, kafka_client::Offsets& into) {
  kafka_client::Client& kafka = client.session().client();
  kafka.forget_topics();
  auto step = [&] {
    return kafka_client::complete_offsets(kafka, partitions, time_ms, isolation_of(client), into);
  };
  return client.session().wait(kafka.insist(step, kReachUs));
}

}  // namespace

std::vector<TopicPartition> partitions_in(const std::string& topic,
                                          const std::vector<std::int32_t>& numbers) {
  std::vector<TopicPartition> all;
  for (const std::int32_t number : numbers) all.push_back({topic, number});
  return all;
}

Outcome<OffsetRanges> log_ranges(Session& session, const std::string& topic,
                                 const std::vector<std::int32_t>& partitions,
                                 kafka_client::Isolation isolation) {
  const auto info = session.topic(topic);
  if (!info) return unexpected(info.error());
  const auto chosen = choose_partitions(*info, partitions);
  if (!chosen) return unexpected(chosen.error());
  OffsetRanges ranges;
  for (const std::int64_t which : {kafka_client::kBeginning, kafka_client::kEnd}) {
    const auto found = session.run(
        kafka_client::offsets_at(session.client(), partitions_in(topic, *chosen), which, isolation),
        fmt::format("look up the offsets of topic '{}'", topic));
    if (!found) return unexpected(found.error());
    for (const auto& [one, offset] : *found)
      (which == kafka_client::kEnd ? ranges[one.partition].end : ranges[one.partition].begin) = offset;
  }
  return ranges;
}

kafka_client::Isolation isolation_of(Client& client) {
  std::array<char, 32> level{};
  std::size_t size = level.size();
  rd_kafka_conf_get(rd_kafka_conf(client.handle()), "isolation.level", level.data(), &size);
  return std::string_view(level.data()) == "read_uncommitted" ? kafka_client::Isolation::kUncommitted
                                                              : kafka_client::Isolation::kCommitted;
}

std::vector<std::int64_t> query_offsets(Client& client, const std::string& topic,
                                        const std::vector<std::int32_t>& partitions, OffsetKind kind) {
  kafka_client::Offsets found;
  const auto asked = partitions_in(topic, partitions);
  // The reading that follows reports a failure.
  static_cast<void>(find_offsets(
      client, asked, kind == OffsetKind::kLatest ? kafka_client::kEnd : kafka_client::kBeginning, found));
  std::vector<std::int64_t> offsets;
  for (const TopicPartition& one : asked) offsets.push_back(kafka_client::offset_in(found, one));
  return offsets;
}

Outcome<std::vector<std::int64_t>> query_offsets_at(Client& client, const std::string& topic,
                                                    const std::vector<std::int32_t>& partitions,
                                                    std::int64_t timestamp_ms) {
  kafka_client::Offsets found;
  const auto asked = partitions_in(topic, partitions);
  if (const auto done = find_offsets(client, asked, timestamp_ms, found); !done)
    return unexpected(
        client.session().failure(done.error(), fmt::format("look up offsets of topic '{}'", topic)));
  std::vector<std::int64_t> offsets;
  for (const TopicPartition& one : asked)
    offsets.push_back(found[one] < 0 ? RD_KAFKA_OFFSET_END : found[one]);
  return offsets;
}

}  // namespace kontiki::toolkit
