// Run: the SchemaLoad.

#include "kafka/compression.h"
#include "metadata/schemas/registry.h"
#include "sasl/crypto.h"
#include "sim/run/run.h"
#include "sim/run/schema_load.h"

#include <fmt/format.h>

#include <cstring>

namespace kontiki::sim {
namespace {

constexpr const char* kSteadySubject = "steady";  // nobody deletes its versions

StoredSchema simulated_schema(std::uint64_t number) {
  const std::string text = fmt::format(R"({{"type":"fixed","name":"f","size":{}}})", number);
  StoredSchema schema{.type = "AVRO", .packed = *kafka::compress(Codec::kZstd, as_bytes(text))};
  std::memcpy(schema.guid.bytes.data(), sasl::md5(text).data(), schema.guid.bytes.size());
  return schema;
}

}  // namespace

SchemaLoad::SchemaLoad(Simulation& sim, Watch& watch, SimNode& host, std::vector<env::Address> bootstrap,
                       std::uint64_t seed)
    : sim_(sim), watch_(watch), client_(host, std::move(bootstrap), seed, [this](const std::string& what) {
        watch_.garbled("client of schemas", what);
      }) {}

void SchemaLoad::operate_until(std::int64_t end_us) {
  end_us_ = end_us;
  client_.executor().schedule(static_cast<std::int64_t>(client_.prng().below(4 * kSecond)), [this] {
    using Read = kafka::ReadSchemasRequest;
    if (sim_.now_us() >= end_us_) return;
    for (int racer = 0; racer < 3; ++racer) {
      const std::string subject = client_.prng().chance(1, 2) ? kSteadySubject : "changing";
      client_.any_wire().call<Read>(
          {.of = Read::kSubject, .subject = subject}, 0, kAnswerTimeoutUs, [this, subject](const auto& read) {
            if (read && read->error_code == kafka::ErrorCode::kNone && sim_.now_us() < end_us_)
              change(subject, *read);
          });
    }
    operate_until(end_us_);
  });
}

void SchemaLoad::change(const std::string& subject, const kafka::ReadSchemasResponse& read) {
  const SchemaPage& page = read.page;
  for (const SchemaVersion& version : page.versions)
    for (const StoredSchema& schema : page.schemas)
      if (schema.id == version.id) seen(version, schema.guid);
  SchemaChange asked{.subject = subject, .revision = read.revision};
  if (subject != kSteadySubject && !page.versions.empty() && client_.prng().chance(2, 3)) {
    asked.action = SchemaChange::kDelete;
    asked.version = page.versions.back().version;
    asked.is_forced = page.versions.back().is_deleted;
  } else {
    asked.schema = simulated_schema(client_.prng().below(30));
    if (subject == kSteadySubject)
      offered_after_[asked.schema.guid].insert(page.subjects.back().last_version);
  }
  client_.any_wire().call<kafka::ChangeSchemasRequest>(
      {asked}, 0, kAnswerTimeoutUs, [this, asked](const auto& answer) {
        if (!answer || asked.action != SchemaChange::kRegister) return;
        if (answer->error_code == kafka::ErrorCode::kNone) registered(answer->registered, asked.schema.guid);
        if (answer->fault != 0 && answer->fault != std::to_underlying(SchemaFault::kOvertaken))
          watch_.judge("schemas", "a registration is refused: " + answer->error_message);
      });
}

void SchemaLoad::registered(const SchemaVersion& version, const Uuid& guid) {
  using Read = kafka::ReadSchemasRequest;
  seen(version, guid);
  if (version.subject != kSteadySubject) return;
  steady_ids_.insert(version.id);
  if (sim_.now_us() >= end_us_) return;
  client_.any_wire().call<Read>(
      {.of = Read::kSchema, .id = version.id, .is_current = true}, 0, kAnswerTimeoutUs,
      [this, version](const auto& read) {
        if (!read || read->error_code != kafka::ErrorCode::kNone) return;
        if (read->page.schemas.empty())
          watch_.judge("schemas", fmt::format("a broker denies the id {}, which was given", version.id));
        else
          seen(version, read->page.schemas.front().guid);
      });
}

void SchemaLoad::seen(const SchemaVersion& version, const Uuid& guid) {
  if (guids_.emplace(version.id, guid).first->second != guid)
    watch_.judge("schemas", fmt::format("the id {} names two schemas", version.id));
  if (ids_.emplace(std::pair(version.subject, version.version), version.id).first->second != version.id)
    watch_.judge("schemas", fmt::format("version {} of {} has two ids", version.version, version.subject));
  if (version.subject == kSteadySubject && !offered_after_[guid].contains(version.version - 1))
    watch_.judge("schemas",
                 fmt::format("no client has compared version {} with the one before", version.version));
}

void SchemaLoad::audit(const metadata::Cluster& cluster) {
  const metadata::Registry& registry = cluster.registry();
  for (const auto& [name, subject] : registry.subjects())
    for (const auto& [number, version] : subject.versions) {
      const Uuid& guid = registry.schema(version.id)->guid;
      seen({name, number, version.id}, guid);
      if (registry.ids_of(guid).size() != 1)
        watch_.judge("schemas", fmt::format("schema {} has a second id", version.id));
    }
  for (const std::int32_t id : steady_ids_)
    if (!registry.has(kSteadySubject, id)) watch_.judge("schemas", fmt::format("the id {} is lost", id));
}

// It runs beside the schedules, whose end waits until the metadata rests.
void Run::begin_schemas() {
  Prng prng(plan_.seed ^ 0x736368656d6173ULL);
  if (schedules_ == nullptr || prng.chance(1, 2)) return;
  schemas_ = std::make_shared<SchemaLoad>(sim_, watch_, *client_nodes_.back(), bootstrap(), prng.next());
  schemas_->operate_until(sim_.now_us() + plan_.safety_us);
}

void Run::audit_schemas() {
  if (schemas_ != nullptr) schemas_->audit(*cluster_.metadata());
}

}  // namespace kontiki::sim
