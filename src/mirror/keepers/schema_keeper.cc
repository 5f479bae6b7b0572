#include "mirror/keepers/schema_keeper.h"

#include "broker/broker.h"
#include "broker/shard/shard_context.h"
#include "kafka_client/schemas/requests.h"
#include "metadata/schemas/id_checks.h"
#include "metadata/schemas/registry.h"
#include "mirror/keepers/companion.h"

#include <fmt/format.h>

#include <set>
#include <utility>

namespace kontiki::mirror {
namespace {

struct SchemasAtHome {
  bool are_copied = false;
  bool are_followed = false;
  std::set<std::string> lacking = {};  // subjects without a version, against which a copy checks its records
};

SchemasAtHome schemas_at_home(const metadata::Cluster& cluster, const Uuid& mirror,
                              const std::vector<std::string>& topics) {
  SchemasAtHome home{cluster.registry().is_copied_by(mirror), cluster.registry().follows(mirror)};
  for (const std::string& name : topics) {
    const metadata::Topic* topic = cluster.topic(name);
    if (topic != nullptr && metadata::checks_key_schemas(topic->configs)) home.lacking.insert(name + "-key");
    if (topic != nullptr && metadata::checks_value_schemas(topic->configs))
      home.lacking.insert(name + "-value");
  }
  std::erase_if(home.lacking,
                [&](const std::string& name) { return !cluster.registry().subject(name).versions.empty(); });
  return home;
}

std::string lacking_subject_text(const std::string& subject) {
  return fmt::format(
      "The topic '{}' takes only schemas of the subject '{}', which this cluster lacks. Bring it with "
      "`kontiki schema import --from URL`, or turn the topic's schema validation off at the source.",
      topic_of_subject(subject), subject);
}

class SchemaKeeper final : public Companion {
 public:
  explicit SchemaKeeper(Work& work) : work_(work) {}

  std::string subject() const override { return "the schemas"; }

  Task<> copy(const FollowedTopics& topics, bool is_last) override {
    const FollowedTopics none;
    SchemasAtHome home = co_await look_at_home(none);
    if (home.are_copied)
      co_await copy_schemas(home.are_followed, is_last);
    else
      revision_ = -1;
    if (!is_last) co_return;
    home = co_await look_at_home(topics);
    if (!home.lacking.empty()) co_await refuse(Code::kConflict, lacking_subject_text(*home.lacking.begin()));
  }

  Task<> check(const FollowedTopics& topics, Checklist& into) override {
    SchemasAtHome home = co_await look_at_home(topics);
    const kafka_client::SchemaSet wanted = co_await kafka_client::read_registry(work_.source.client());
    if (!wanted.is_blank() && !home.are_copied)
      into.warns(
          "schema", "",
          "The source has schemas, and the mirror has --schemas false. Their ids may name other schemas here.");
    if (!wanted.is_blank() && home.are_copied) {
      std::vector<std::string> moves;
      co_await missing_of(wanted, moves);
      for (const std::string& move : moves) into.warns("schema", "", move);
      into.brings("schema", "",
                  fmt::format("The schemas keep their ids. The source has {}.", wanted.schemas.size()));
      for (const auto& one : wanted.versions) home.lacking.erase(one.second.subject);
    }
    for (const std::string& name : home.lacking) into.blocks("schema", name, lacking_subject_text(name));
  }

 private:
  // A new right at the source shows more subjects, and changes no revision.
  static constexpr std::int64_t kReadAgainUs = 300 * kSecondUs;

  Task<SchemasAtHome> look_at_home(const FollowedTopics& topics) {
    std::vector<std::string> names;
    for (const auto& one : topics) names.push_back(one.first);
    return work_.home.broker().ask<SchemasAtHome>(
        [id = work_.id, asked = std::move(names)](broker::Broker& broker, coro::Setter<SchemasAtHome> set) {
          set(schemas_at_home(broker.shard(0).cluster(), id, asked));
        });
  }

  // `moves` gets a sentence for each version that the import gives to another schema.
  Task<kafka_client::SchemaSet> missing_of(const kafka_client::SchemaSet& wanted,
                                           std::vector<std::string>& moves) {
    const auto reading = at_home(kafka_client::read_registry(work_.home.client()));
    const kafka_client::SchemaSet own = co_await reading;
    auto missing = kafka_client::missing_schemas(wanted, own, kafka_client::SchemaImport::kOfMirror);
    if (!missing)
      missing.error().message +=
          fmt::format(" Or leave the schemas out: `kontiki mirror alter {} --schemas false`.", work_.name);
    for (const auto& [place, one] : own.versions)
      if (const auto theirs = wanted.versions.find(place);
          theirs != wanted.versions.end() && theirs->second.id != one.id)
        moves.push_back(fmt::format(
            "Version {} of subject '{}' gets the source's id {}. Schema {} stays readable, as a deleted version.",
            one.version, one.subject, theirs->second.id, one.id));
    co_return co_await std::move(missing);
  }

  Task<> copy_schemas(bool are_followed, bool is_last) {
    Client& source = work_.source.client();
    if (!co_await source.is_kontiki()) co_return;
    const kafka_client::SchemaQuery query{.of = kafka_client::SchemaQuery::kRevision, .is_current = is_last};
    const kafka_client::SchemaSet now = co_await kafka_client::read_schemas(source, query);
    if (now.revision == 0 ||
        (!is_last && now.revision == revision_ && work_.loop.now_us() - read_us_ < kReadAgainUs))
      co_return;
    const kafka_client::SchemaSet wanted = co_await kafka_client::read_registry(source, is_last);
    std::vector<std::string> moves;
    kafka_client::SchemaSet missing = co_await missing_of(wanted, moves);
    // A source without subjects may have skipped ids. It does not make the schemas of this cluster read-only.
    if (wanted.is_blank()) missing.subjects.clear();
    const Uuid copier = wanted.is_blank() && !are_followed ? Uuid() : work_.id;
    if (!are_followed || missing.highest_id > 0 || !missing.subjects.empty() || !missing.versions.empty()) {
      const Task<> importing = at_home(kafka_client::import_schemas(work_.home.client(), missing, copier));
      Outcome<> imported = co_await attempt(importing);
      const bool follows_another = !imported && copier.is_zero() &&
                                   kafka_client::has_fault(imported.error(), SchemaFault::kNotPermitted);
      if (!follows_another) co_await std::move(imported);
    }
    for (const std::string& move : moves)
      work_.journal.warn("has a schema that its source has lost. " + move);
    revision_ = wanted.revision;
    read_us_ = work_.loop.now_us();
  }

  Work& work_;
  std::int64_t revision_ = -1;  // of the source, as far as it is copied
  std::int64_t read_us_ = 0;
};

}  // namespace

std::unique_ptr<Companion> make_schema_keeper(Work& work) {
  return std::make_unique<SchemaKeeper>(work);
}

}  // namespace kontiki::mirror
