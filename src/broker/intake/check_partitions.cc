// An ordered queue keeps all jobs of a key in one partition, since each partition orders only its own. So does the topic
// of an ordered subscription.

#include "base/bytes_io.h"
#include "broker/intake/checks.h"
#include "broker/intake/key_places.h"
#include "kafka/job_headers.h"
#include "metadata/settings/queue_partitioners.h"
#include "partition/scheduled_jobs.h"

#include <fmt/format.h>

#include <utility>

namespace kontiki::broker::intake {
namespace {

std::string misplaced_key(const KeyPlaces& places, Bytes key, std::int32_t partition, bool is_queue) {
  const std::string_view name = places.partitioners().front();
  const std::string_view of_librdkafka = name == "crc32" ? "consistent" : name;
  return fmt::format(
      "{}, and this key belongs into partition {}, not {}: use the partitioner {} (librdkafka: "
      "partitioner={}_random), or set {}={} on the {} if your producers keep each key in one partition",
      is_queue ? "the queue is ordered" : "the topic has an ordered subscription", places.partition_of(key),
      partition, name, of_librdkafka, metadata::kQueuePartitioners, metadata::kAnyPartitioner,
      is_queue ? "queue" : "topic");
}

// The gateway has placed it before the topic got more partitions. check_ids() lets the gateway send it again.
bool has_outdated_route(const OpenBatch::Record& record, const metadata::Topic& topic) {
  const auto token = kafka::last_header(record, kafka::kRoutedTokenHeader);
  return token && ByteReader(token->value.value_or(Bytes())).fixed<std::uint32_t>() < topic.routing();
}

}  // namespace

std::optional<Refusal> check_partitions(const OpenBatch& batch, const Arrival& arrival, Facts& facts) {
  // The job of a schedule says nothing about the producers.
  if (arrival.origin == Origin::kMove &&
      batch.header().producer_id() >= partition::schedule_stamp(Index(0), 0).id)
    return std::nullopt;
  const auto here = arrival.cluster.partition(arrival.id);
  auto places = here ? KeyPlaces::of(arrival.cluster, *here->topic) : std::nullopt;
  if (!places) return std::nullopt;
  BadRecords bad;
  batch.for_each([&](const OpenBatch::Record& record) {
    // librdkafka takes an empty key for none, and sends it to any partition.
    if (!record.key || record.key->empty()) return;
    // A moved job in another partition is older than the order, and says nothing about the producers.
    if (arrival.origin == Origin::kMove && places->partition_of(*record.key) != here->partition) return;
    if (!arrival.queue.rules && has_outdated_route(record, *here->topic)) return;
    if (!places->narrow(*record.key, here->partition))
      bad.add(record.offset_delta, kafka::ErrorCode::kInvalidRecord,
              misplaced_key(*places, *record.key, here->partition, arrival.queue.rules.has_value()));
  });
  facts.settings_first = places->change();
  auto refusal = std::move(bad).refusal();
  if (refusal) refusal->note = refusal->message;  // librdkafka does not show the message
  return refusal;
}

}  // namespace kontiki::broker::intake
