#include "kafka_client/removal.h"

#include "kafka_client/groups.h"
#include "kafka_client/offsets.h"
#include "kafka_client/tier_figures.h"
#include "metadata/tiering.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>
#include <vector>

namespace kontiki::kafka_client {
namespace {

using ByPartition = metadata::RemovalFacts::ByPartition;

ByPartition by_number(const Offsets& offsets) {
  ByPartition numbered;
  for (const auto& [one, offset] : offsets) numbered[one.partition] = offset;
  return numbered;
}

// The size of a tiered partition once all is uploaded, or -1. The disk and the bucket have some messages twice. So this
// takes the waiting messages to be as large as the uploaded ones, within the local size.
std::int64_t whole_size_of(const TierFigures& figures, const metadata::RemovalFacts& facts,
                           std::int32_t partition) {
  if (figures.bucket_bytes < 0 || !facts.starts.contains(partition) || !facts.ends.contains(partition))
    return -1;
  const auto gaps = facts.gaps.find(partition);
  const std::int64_t messages =
      (gaps == facts.gaps.end() ? OffsetGaps() : gaps->second)
          .messages_in(Offset(facts.starts.at(partition)), Offset(facts.ends.at(partition)));
  const std::int64_t uploaded = messages - figures.lag_messages;
  if (uploaded <= 0) return figures.local_bytes;
  const double waiting_bytes = static_cast<double>(figures.bucket_bytes) *
                               static_cast<double>(figures.lag_messages) / static_cast<double>(uploaded);
  return std::max(figures.local_bytes,
                  figures.bucket_bytes + static_cast<std::int64_t>(std::min(
                                             waiting_bytes, static_cast<double>(figures.local_bytes))));
}

// Retention takes a batch only when all its messages have expired. So this gives the first offset of the first batch that
// has a message of that time or later, or -1. A partition whose leader does not answer is left out.
Task<ByPartition> first_batches_since(Client& client, const std::vector<TopicPartition>& partitions,
                                      std::int64_t time_ms) {
  const auto led = co_await client.by_leader(partitions);
  ByPartition firsts;
  for (const auto& at : led) {
    kafka::ListOffsetsRequest request;
    for (const TopicPartition& one : at.second)
      entry_for(request.topics, &kafka::ListOffsetsRequest::Topic::name, one.topic)
          .partitions.push_back(
              {.partition_index = one.partition, .timestamp = time_ms, .whole_batch = true});
    const auto asking = client.call(at.first, request);
    const auto response = co_await attempt(asking);
    if (!response) continue;
    for (const auto& topic : response->topics)
      for (const auto& one : topic.partitions)
        if (one.error_code == kafka::ErrorCode::kNone) firsts[one.partition_index] = one.offset;
  }
  co_return firsts;
}

Task<std::vector<ByPartition>> share_starts_in(Client& client, const std::string& topic) {
  const std::string any;
  const std::vector<Group> groups = co_await list_groups(client, any);
  std::vector<ByPartition> all;
  for (const Group& group : groups) {
    ByPartition starts;
    for (const auto& [one, committed] : group.offsets)
      if (one.topic == topic) starts[one.partition] = committed.offset;
    if (group.is_share() && !starts.empty()) all.push_back(std::move(starts));
  }
  co_return all;
}

}  // namespace

Task<metadata::Removal> preview_removal(Client& client, const std::string& name,
                                        const SettingChanges& changes) {
  const auto settings = co_await read_settings(client, SettingsOf::kTopic, name);
  metadata::Configs values;
  metadata::Configs defaults;
  for (const Setting& setting : settings) {
    values[setting.name] = setting.value.value_or("");
    if (const auto usual = default_of(setting)) defaults[setting.name] = *usual;
  }
  const bool is_tiered = metadata::is_tiered(values);
  const metadata::RemovalPreview preview(std::move(values), defaults, changes, client.loop().clock.wall_ms());
  const TopicRef topic = co_await client.topic(name);
  const auto partitions = partitions_of(*topic);
  metadata::RemovalFacts facts;
  facts.partitions = static_cast<std::int32_t>(partitions.size());
  Offsets found = co_await known_offsets_at(client, partitions, kBeginning, Isolation::kUncommitted);
  facts.starts = by_number(found);
  const LogEnds ends = co_await known_ends(client, partitions, Isolation::kUncommitted);
  facts.ends = by_number(ends.offsets);
  for (const auto& [one, gaps] : ends.gaps) facts.gaps[one.partition] = gaps;
  const std::vector<std::int64_t> times_ms = preview.times_ms();
  for (const std::int64_t time_ms : times_ms) {
    ByPartition firsts = co_await first_batches_since(client, partitions, time_ms);
    facts.offsets_at[time_ms] = std::move(firsts);
    for (auto& [number, offset] : facts.offsets_at[time_ms])
      if (offset < 0 && facts.ends.contains(number)) offset = facts.ends[number];
  }
  if (preview.needs_sizes() && is_tiered) {
    const TiersFigures figures = co_await tier_figures(client, partitions);
    for (const auto& [one, its] : figures)
      facts.sizes[one.partition] = whole_size_of(its, facts, one.partition);
  } else if (preview.needs_sizes()) {
    const auto led = co_await client.by_leader(partitions);
    for (const auto& one : led) {
      found = co_await sizes_on(client, one.first, one.second);
      facts.sizes.merge(by_number(found));
    }
  }
  if (preview.needs_share_starts()) facts.share_starts = co_await share_starts_in(client, name);
  co_return preview.count(facts);
}

Task<> check_may_delete(Client& client, const std::vector<std::string>& topics) {
  kafka::MetadataRequest request;
  request.allow_auto_topic_creation = false;
  request.include_topic_authorized_operations = true;
  for (const std::string& name : topics) request.topics->emplace_back().name = name;
  const kafka::MetadataResponse answer = co_await client.ask_metadata(request);
  for (const auto& topic : answer.topics) {
    const std::string name = topic.name.value_or("");
    const bool may =
        topic.error_code == kafka::ErrorCode::kNone
            ? ((topic.topic_authorized_operations >> std::to_underlying(AclOperation::kDelete)) & 1) != 0
            : topic.error_code != kafka::ErrorCode::kTopicAuthorizationFailed;
    if (!may)
      co_await client.check_needing(kafka::ErrorCode::kTopicAuthorizationFailed,
                                    fmt::format("delete the topic '{}'", name),
                                    Need(AclOperation::kDelete, name));
  }
}

}  // namespace kontiki::kafka_client
