// A topic may take only keys or values that name a schema of its subject. The data behind the id is not read.
// A record for a delivery.topic must pass the check of that topic, which cannot refuse it later.

#include "broker/intake/checks.h"
#include "metadata/schemas/id_checks.h"
#include "metadata/schemas/registry.h"
#include "model/record_headers.h"

#include <fmt/format.h>

#include <algorithm>
#include <cstring>
#include <utility>

namespace kontiki::broker::intake {
namespace {

constexpr std::size_t kSchemaIdBytes = 5;     // a zero, then the id
constexpr std::size_t kSchemaGuidBytes = 17;  // a one, then the GUID

// The start of `bytes` that names a schema; empty if there is none.
Bytes schema_mark(Bytes bytes) {
  if (bytes.size() >= kSchemaIdBytes && bytes[0] == std::byte{0}) return bytes.first(kSchemaIdBytes);
  if (bytes.size() >= kSchemaGuidBytes && bytes[0] == std::byte{1}) return bytes.first(kSchemaGuidBytes);
  return {};
}

std::int32_t marked_schema_id(Bytes mark) {
  std::uint32_t id = 0;
  for (const std::byte byte : mark.subspan(1)) id = id << 8 | std::to_integer<std::uint32_t>(byte);
  return static_cast<std::int32_t>(id);
}

bool is_of_subject(const metadata::Registry& registry, const std::string& subject, Bytes mark) {
  if (mark.size() == kSchemaIdBytes) return registry.has(subject, marked_schema_id(mark));
  Uuid guid;
  std::memcpy(guid.bytes.data(), mark.data() + 1, guid.bytes.size());
  return std::ranges::any_of(registry.ids_of(guid),
                             [&](std::int32_t id) { return registry.has(subject, id); });
}

void check_schemas_of(const std::string& topic, bool of_keys, const OpenBatch& batch,
                      const metadata::Registry& registry, Facts& facts, BadRecords& bad) {
  const std::string_view part = of_keys ? "key" : "value";
  const std::string_view header_name = of_keys ? "__key_schema_id" : "__value_schema_id";
  const std::string subject = fmt::format("{}-{}", topic, part);
  Bytes named, passed, missed;
  const std::function<void(const RecordHeader&)> read_header = [&](const RecordHeader& header) {
    if (header.name == header_name && header.value) named = *header.value;
  };
  std::size_t refused = 0;
  batch.try_each([&](const OpenBatch::Record& record) {
    const auto& data = of_keys ? record.key : record.value;
    if (!data) return true;
    named = *data;
    if (record.whole.size() > data->size() + header_name.size()) for_each_header(record, read_header);
    const Bytes mark = schema_mark(named);
    if (!mark.empty() && (as_text(mark) == as_text(passed) || is_of_subject(registry, subject, mark))) {
      passed = mark;
      return true;
    }
    if (!mark.empty() && as_text(std::exchange(missed, mark)) != as_text(mark))
      facts.missed_schemas = 31 * facts.missed_schemas.value_or(0) + fnv1a(mark) + fnv1a(as_bytes(subject));
    const std::string has = mark.empty() ? "no schema id"
                            : mark.size() == kSchemaIdBytes
                                ? fmt::format("the schema id {}", marked_schema_id(mark))
                                : "the GUID of another schema";
    bad.add(record.offset_delta, kafka::ErrorCode::kInvalidRecord,
            fmt::format("the {} has {}, and the topic takes only schemas of the subject \"{}\"", part, has,
                        subject));
    return ++refused <= Refusal::kRecordsMax;
  });
}

}  // namespace

std::optional<Refusal> check_schemas(const OpenBatch& batch, const Arrival& arrival, Facts& facts) {
  const metadata::Cluster& cluster = arrival.cluster;
  const auto own = cluster.partition(arrival.id);
  BadRecords bad;
  for (const metadata::Topic* topic :
       {own ? own->topic : nullptr, cluster.topic(arrival.queue.delivery_topic)}) {
    if (topic == nullptr) continue;
    if (metadata::checks_key_schemas(topic->configs))
      check_schemas_of(topic->name, true, batch, cluster.registry(), facts, bad);
    if (metadata::checks_value_schemas(topic->configs))
      check_schemas_of(topic->name, false, batch, cluster.registry(), facts, bad);
  }
  return std::move(bad).refusal();
}

}  // namespace kontiki::broker::intake
