#include "commands/messages/produce_keys.h"

#include "base/printable.h"
#include "base/utf8.h"
#include "cli/notice.h"
#include "kafka_client/reader.h"
#include "kafka_client/settings.h"

#include <fmt/format.h>

#include <string>
#include <utility>
#include <vector>

namespace kontiki::commands {
namespace {

constexpr std::size_t kSampledPartitionsMax = 16;
constexpr std::size_t kSampledKeysMax = 100;
constexpr std::size_t kQuotedKeyBytesMax = 100;

struct StoredKey {
  std::string key;
  std::int32_t partition = 0;
};

// Returns the first keys with a value in some partitions. It returns none if the topic is known not to be compacted,
// because a null value deletes nothing there.
coro::Task<std::vector<StoredKey>> sample_keys(kafka_client::Client& client, const std::string& name) {
  std::vector<StoredKey> keys;
  const auto reading = kafka_client::read_settings(client, kafka_client::SettingsOf::kTopic, name);
  const auto settings = co_await attempt(reading);
  if (settings && !kafka_client::values_of(*settings)["cleanup.policy"].contains("compact")) co_return keys;
  const kafka_client::TopicRef topic = co_await client.topic(name);
  std::vector<kafka_client::TopicPartition> partitions = kafka_client::partitions_of(*topic);
  if (partitions.size() > kSampledPartitionsMax) partitions.resize(kSampledPartitionsMax);
  const kafka_client::Offsets starts =
      co_await kafka_client::offsets_at(client, partitions, kafka_client::kBeginning);
  for (const kafka_client::TopicPartition& one : partitions) {
    const records::FetchedRecords fetched =
        co_await kafka_client::fetch_once(client, one, kafka_client::offset_in(starts, one));
    const std::size_t before = keys.size();
    for (const RecordView& record : fetched.records)
      if (record.key && !record.key->empty() && record.value && keys.size() - before < kSampledKeysMax)
        keys.push_back({std::string(*record.key), one.partition});
  }
  co_return keys;
}

std::string quoted_key(std::string_view key) {
  return printable(short_text(key, kQuotedKeyBytesMax));
}

}  // namespace

Outcome<void> SplitKeys::check_placed(const RecordView& record) {
  if (!has_choice_ || has_warned_of_place_ || !record.key) return {};
  const auto by_key = router_.partition_of(*record.key);
  if (!by_key) return unexpected(by_key.error());
  if (*by_key < 0 || *by_key == record.partition) return {};
  has_warned_of_place_ = true;
  cli::print_notice(
      io_.err,
      "kontiki: warning: the input puts the key '{}' into partition {}, but its later messages will go to "
      "partition {}; --repartition chooses by key\n",
      quoted_key(*record.key), record.partition, *by_key);
  return {};
}

Outcome<void> SplitKeys::check_deletion() {
  if (!has_choice_ || std::exchange(has_looked_at_topic_, true)) return {};
  const auto keys = session_.wait(sample_keys(session_.client(), topic_));
  if (!keys) {
    const bool is_forbidden = keys.error().code == coro::Code::kForbidden;
    if (is_forbidden && router_.is_overruled()) return {};
    Failure failure = session_.failure(keys.error(), "check that deletions reach their keys");
    if (is_forbidden)
      failure.message +=
          "; a deletion without that permission needs the writers' partitioner in the client file, or its \"partition\"";
    return unexpected(std::move(failure));
  }
  for (const auto& [key, partition] : *keys) {
    const auto by_key = router_.partition_of(key);
    if (!by_key) return unexpected(by_key.error());
    if (*by_key < 0 || *by_key == partition) continue;
    return failed(
        ExitCode::kRefused,
        fmt::format(
            "deletions would miss their keys: '{0}' is in partition {1}, but its deletion would go to "
            "partition {2}; name each key's \"partition\", or set the writers' partitioner, for librdkafka "
            "with `kontiki topic alter {3} --set key.partitioner=crc32`",
            quoted_key(key), partition, *by_key, topic_));
  }
  return {};
}

}  // namespace kontiki::commands
