#include "kafka_client/schemas/offers.h"

#include "metadata/schemas/registry.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <optional>
#include <utility>

namespace kontiki::kafka_client {
namespace {

// An offer, and its subject at one moment.
class SchemaTrial {
 public:
  SchemaTrial(SchemaResolver& resolver, const SchemaOffer& offer) : resolver_(resolver), offer_(offer) {}

  Task<FoundSchema> store(bool is_current) {
    co_await read(is_current);
    const bool imports = offer_.id != StoredSchema::kNoId;
    auto known = co_await find(false, false);
    if (known && (!imports || (known->stored.id == offer_.id && offer_.version == 0)))
      co_return std::move(*known);
    co_await check_sees_subject();
    if (known && settings_.mode != "IMPORT" && known->stored.id != offer_.id)
      co_await refuse_schema(SchemaFault::kOtherId,
                             fmt::format("The schema has the id {}, not {}.", known->stored.id, offer_.id));
    if (imports)
      co_await parse(schema::Age::kKnown);
    else
      co_await parse_as_new();
    if (!imports && settings_.mode == "READWRITE") {
      const auto reasons = co_await compare_by_level();
      const std::string message =
          fmt::format("The schema is incompatible with subject '{}' at the level {}: {}", offer_.subject,
                      settings_.level, fmt::join(reasons, "; "));
      if (!reasons.empty()) co_await refuse_schema(SchemaFault::kIncompatible, message);
    }
    stored_.id = offer_.id;
    const SchemaChange change{.subject = offer_.subject,
                              .revision = subject_.revision,
                              .version = offer_.version,
                              .schema = stored_};
    FoundSchema made{.stored = stored_, .is_new = true};
    made.version = co_await change_schemas(resolver_.client(), change);
    made.stored.id = made.version.id;
    co_return made;
  }

  Task<FoundSchema> look_up(bool is_current, bool with_deleted) {
    co_await read(is_current);
    if (subject_.listed(with_deleted).empty()) co_await unknown_subject(offer_.subject);
    auto known = co_await find(with_deleted, true);
    if (!known) co_await check_sees_subject();
    std::string message = fmt::format("Schema not found in subject '{}'.", offer_.subject);
    if (swapped_version_ > 0)
      message += fmt::format(
          " Version {} has the same messages, but its maps give the nested ones other positions, so consumers would read wrong types. "
          "Register this client's schema once, with auto.register.schemas=true.",
          swapped_version_);
    if (!known) co_await refuse_schema(SchemaFault::kNoSchema, message);
    co_return std::move(*known);
  }

  Task<std::vector<std::string>> judge(std::int32_t version) {
    co_await read(true);
    co_await check_sees_subject();
    std::vector<std::string> none;
    if (version == SchemaVersion::kAll) {
      const auto known = co_await find(false, false);
      if (known) co_return none;
    }
    co_await parse_as_new();
    if (version == SchemaVersion::kAll) co_return co_await compare_by_level();
    if (version == SchemaVersion::kLatest && subject_.listed(false).empty()) co_return none;
    const FoundSchema old = co_await find_version(resolver_.client(), offer_.subject, version, false);
    co_return co_await compare(old);
  }

 private:
  Task<> read(bool is_current) {
    co_await schema_outcome(metadata::check_subject_name(offer_.subject));
    co_await schema_outcome(metadata::check_form(offer_.references));
    const SchemaQuery query{.of = SchemaQuery::kSubject, .subject = offer_.subject, .is_current = is_current};
    const auto reading = read_schemas(resolver_.client(), query);
    auto whole = co_await attempt(reading);
    if (!whole && whole.error().error == kafka::ErrorCode::kTopicAuthorizationFailed) {
      denial_ = whole.error();
      co_await read_referenced_versions(is_current);
    } else {
      subject_ = co_await std::move(whole);
    }
    settings_ = subject_.settings_for(offer_.subject);
    references_ = offer_.references;
    for (SchemaReference& one : references_) {
      if (one.version != SchemaVersion::kLatest) continue;
      const FoundSchema target = co_await resolver_.target_of(one);
      one.version = target.version.version;
    }
    if (normalizes()) std::ranges::sort(references_, {}, &SchemaReference::name);
  }

  // A Protobuf serializer posts each import to its subject. The user may see only the versions that its schemas refer to.
  Task<> read_referenced_versions(bool is_current) {
    const SchemaQuery by_prefix{.subject = offer_.subject, .is_current = is_current};
    subject_ = co_await read_schemas(resolver_.client(), by_prefix);
    std::erase_if(subject_.versions,
                  [this](const auto& one) { return one.second.subject != offer_.subject; });
    if (subject_.listed(false).empty()) co_await check_sees_subject();
  }
  Outcome<> check_sees_subject() const {
    if (denial_) return unexpected(*denial_);
    return {};
  }

  bool normalizes() const { return offer_.normalizes || settings_.normalize == "true"; }
  std::string printed(const schema::Schema& one) const {
    if (offer_.normalizes) return one.folded();
    return normalizes() ? one.normalized() : one.canonical();
  }

  // An imported version may have flaws. Its successor need not fix them.
  Task<> parse_as_new() {
    const Task<> parsing = parse(schema::Age::kNew);
    Outcome<> parsed = co_await attempt(parsing);
    if (parsed) co_return;
    const std::vector<FoundSchema> all = newest_first(false);
    if (all.empty() || !has_fault(parsed.error(), SchemaFault::kBadSchema)) co_await std::move(parsed);
    schema::Source latest = co_await resolver_.source_of(all.front().stored);
    predecessor_ = std::make_shared<const schema::Source>(std::move(latest));
    co_await parse(schema::Age::kNew);
  }

  Task<> parse(schema::Age age) {
    schema::Source source = co_await resolver_.source_of(offer_.type, offer_.text, references_);
    source.predecessor = predecessor_;
    const SchemaResolver::Use keep = [this](const schema::Parsed& parsed) -> Outcome<> {
      parsed_ = parsed;
      text_ = printed(*parsed);
      auto packed = packed_schema(offer_.type, text_, references_);
      if (!packed) return unexpected(packed.error());
      stored_ = std::move(*packed);
      return {};
    };
    co_await resolver_.parse(source, age, keep);
  }

  // The live ones come before the deleted ones.
  std::vector<FoundSchema> newest_first(bool with_deleted) const {
    std::vector<FoundSchema> all;
    for (const SchemaVersion& one : subject_.listed(with_deleted))
      all.push_back({one, subject_.schemas.at(one.id)});
    std::ranges::sort(all, {}, [](const FoundSchema& one) {
      return std::pair(one.version.is_deleted, -one.version.version);
    });
    return all;
  }

  // By the text as it was sent, by its printed text, and last by parsing each version. An import has the texts of another printer.
  Task<std::optional<FoundSchema>> find(bool with_deleted, bool takes_any_spelling) {
    const std::vector<FoundSchema> all = newest_first(with_deleted);
    if (all.empty()) co_return std::nullopt;
    const StoredSchema sent = co_await packed_schema(offer_.type, offer_.text, references_);
    const bool may_fold = offer_.normalizes && offer_.type == "PROTOBUF";
    for (const FoundSchema& one : all)
      if (!may_fold && one.stored.is_same(sent)) co_return one;
    co_await parse(schema::Age::kKnown);
    for (const FoundSchema& one : all)
      if (one.stored.is_same(stored_)) co_return one;
    co_return co_await find_spelling(all, takes_any_spelling);
  }

  // A spelling with shifted positions gets its own version, if the request can add one.
  Task<std::optional<FoundSchema>> find_spelling(const std::vector<FoundSchema>& all, bool takes_any) {
    const bool takes_shifted = takes_any || denial_ || settings_.mode == "READONLY";
    std::optional<std::string> key;
    std::optional<FoundSchema> shifted;
    for (const FoundSchema& one : all) {
      const bool has_same_references = std::ranges::is_permutation(one.stored.references, references_);
      if (one.stored.type != offer_.type || (!has_same_references && !references_.empty())) continue;
      std::optional<schema::Positions> positions;  // none: another schema
      const SchemaResolver::Use match = [&](const schema::Parsed& old) -> Outcome<> {
        if (!has_same_references || printed(*old) != text_) {
          if (has_same_references && !takes_any && old->format() != schema::Format::kProtobuf) return {};
          if (!key) key = parsed_->lookup_key();
          if (old->lookup_key() != *key) return {};
        }
        positions = parsed_->positions_in(*old, offer_.normalizes);
        return {};
      };
      co_await fault_in_version(one, match);  // a version that does not parse is not this schema
      if (positions == schema::Positions::kSame) co_return one;
      if (positions == schema::Positions::kShifted && takes_shifted && !shifted) shifted = one;
      if (positions == schema::Positions::kSwapped) swapped_version_ = one.version.version;
    }
    co_return shifted;
  }

  // An import may take texts unchecked. The result is the reason why this one does not parse, or else empty.
  Task<std::string> fault_in_version(const FoundSchema& old, const SchemaResolver::Use& use) {
    const Task<> parsing = resolver_.parse(old.stored, use);
    Outcome<> parsed = co_await attempt(parsing);
    if (!parsed && parsed.error().status() == 422) co_return parsed.error().message;
    co_await std::move(parsed);
    co_return "";
  }

  Task<std::vector<std::string>> compare(const FoundSchema& old) {
    std::vector<std::string> reasons;
    if (settings_.level == "NONE") co_return reasons;
    const SchemaResolver::Use both_ways = [&](const schema::Parsed& parsed) -> Outcome<> {
      const auto policy = settings_.policy == "LENIENT" ? schema::Policy::kLenient : schema::Policy::kStrict;
      for (const auto direction : {schema::Direction::kBackward, schema::Direction::kForward}) {
        if (settings_.level.starts_with(direction == schema::Direction::kBackward ? "FORWARD" : "BACKWARD"))
          continue;
        for (const std::string& reason : schema::incompatibilities(*parsed_, *parsed, direction, policy))
          reasons.push_back(fmt::format("{} (version {})", reason, old.version.version));
      }
      return {};
    };
    const std::string fault = co_await fault_in_version(old, both_ways);
    if (!fault.empty())
      reasons.push_back(fmt::format("version {} cannot be compared, so delete it or set the level NONE. {}",
                                    old.version.version, fault));
    co_return reasons;
  }

  Task<std::vector<std::string>> compare_by_level() {
    const std::vector<FoundSchema> all = newest_first(false);
    std::vector<std::string> reasons;
    for (const FoundSchema& old : all) {
      reasons = co_await compare(old);
      if (!reasons.empty() || !settings_.level.ends_with("_TRANSITIVE")) break;
    }
    co_return reasons;
  }

  SchemaResolver& resolver_;
  const SchemaOffer& offer_;

  // Set by read().
  SchemaSet subject_;
  std::optional<Problem> denial_;  // with it, subject_ has only some versions
  SchemaSettings settings_;
  std::vector<SchemaReference> references_;  // each with a number

  std::int32_t swapped_version_ = 0;                   // set by find()
  std::shared_ptr<const schema::Source> predecessor_;  // set by parse_as_new()

  // Set by parse().
  schema::Parsed parsed_;
  std::string text_;
  StoredSchema stored_;
};

}  // namespace

// A broker's copy may be old, so a verdict against the schema is checked once more with a current copy.
Task<FoundSchema> register_schema(SchemaResolver& resolver, const SchemaOffer& offer) {
  const std::int64_t since_us = resolver.client().loop().now_us();
  for (bool is_current = false;;) {
    SchemaTrial trial(resolver, offer);
    const auto storing = trial.store(is_current);
    auto stored = co_await attempt(storing);
    if (!stored && is_overtaken_in_time(resolver.client(), stored.error(), since_us)) continue;
    if (stored || is_current || !has_fault(stored.error(), SchemaFault::kIncompatible))
      co_return co_await std::move(stored);
    is_current = true;
  }
}

Task<FoundSchema> look_up_schema(SchemaResolver& resolver, const SchemaOffer& offer, bool with_deleted) {
  for (bool is_current = false;; is_current = true) {
    SchemaTrial trial(resolver, offer);
    const auto looking = trial.look_up(is_current, with_deleted);
    auto found = co_await attempt(looking);
    if (found || is_current || found.error().status() != 404) co_return co_await std::move(found);
  }
}

Task<std::vector<std::string>> check_schema(SchemaResolver& resolver, const SchemaOffer& offer,
                                            std::int32_t version) {
  SchemaTrial trial(resolver, offer);
  co_return co_await trial.judge(version);
}

}  // namespace kontiki::kafka_client
