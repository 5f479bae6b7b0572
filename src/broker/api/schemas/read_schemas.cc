// ReadSchemas (API key 32056): a page of the registry, from the shard's own copy of the metadata.

#include "broker/api/handlers.h"
#include "broker/api/schemas/schema_rights.h"
#include "broker/shard/fresh_metadata.h"
#include "broker/shard/shard_context.h"
#include "kafka/messages/schemas.h"

#include <algorithm>
#include <set>
#include <utility>

namespace kontiki::broker {
namespace {

class SchemaPager {
 public:
  using Asked = kafka::ReadSchemasRequest;
  using Place = metadata::Registry::Place;

  SchemaPager(const metadata::Registry& registry, const CallerRef& caller, const Asked& asked)
      : registry_(registry), rights_(caller, registry), asked_(asked) {}

  kafka::ReadSchemasResponse answer() && {
    response_.revision =
        asked_.of == Asked::kSubject ? registry_.revision_of(asked_.subject) : registry_.revision();
    response_.page.highest_id = registry_.highest_id();
    if (asked_.of == Asked::kSubjects || asked_.of == Asked::kSubject)
      read_subjects();
    else if (asked_.of == Asked::kVersion)
      read_version();
    else if (asked_.of == Asked::kSchema || asked_.of == Asked::kUses)
      read_schema();
    else if (asked_.of == Asked::kReferrers)
      add_uses(registry_.referrers_of({asked_.subject, asked_.version}));
    else if (asked_.of != Asked::kRevision)
      response_.error_code = kafka::ErrorCode::kInvalidRequest;
    return std::move(response_);
  }

 private:
  // The global settings hold for each subject, so every user gets them.
  void read_subjects() {
    if (asked_.from_subject.empty()) response_.page.subjects.push_back({"", registry_.subject("").settings});
    const auto& all = registry_.subjects();
    for (auto at = all.lower_bound(std::max(asked_.subject, asked_.from_subject)); at != all.end(); ++at) {
      const auto& [name, subject] = *at;
      if (asked_.of == Asked::kSubject ? name != asked_.subject : !name.starts_with(asked_.subject)) return;
      if (name.empty()) continue;
      const std::int32_t first = name == asked_.from_subject ? asked_.from_version : 0;
      const bool is_seen = rights_.sees_subject(name);
      if (is_seen && first == 0) {
        if (!takes({name, 0})) return;
        response_.page.subjects.push_back({name, subject.settings, subject.last_version});
      }
      for (auto one = subject.versions.lower_bound(first); one != subject.versions.end(); ++one)
        if (const Place place{name, one->first}; (is_seen || rights_.sees_version(place)) && !add(place))
          return;
    }
  }

  void deny(std::string_view subject) {
    response_.error_code = kafka::ErrorCode::kTopicAuthorizationFailed;
    response_.error_message = rights_.denial(subject);
  }

  void read_version() {
    const Place place{asked_.subject, asked_.version == SchemaVersion::kLatest
                                          ? registry_.subject(asked_.subject).latest()
                                          : asked_.version};
    if (!rights_.sees_version(place))
      deny(asked_.subject);
    else if (registry_.version(place) != nullptr)
      add(place);
  }

  void read_schema() {
    std::vector<std::int32_t> ids = registry_.ids_of(asked_.guid);
    if (asked_.guid.is_zero() && registry_.schema(asked_.id) != nullptr) ids.push_back(asked_.id);
    if (ids.empty()) return;
    const auto seen = std::ranges::find_if(ids, [this](std::int32_t id) { return rights_.sees_schema(id); });
    if (seen == ids.end()) return deny("");
    ids_.insert(*seen);
    response_.page.schemas.push_back(*registry_.schema(*seen));
    if (asked_.of == Asked::kUses) add_uses({*seen});
  }

  void add_uses(const std::set<std::int32_t>& ids) {
    std::set<Place> places;
    for (const std::int32_t id : ids) {
      const std::set<Place>& its = registry_.places_of(id);
      places.insert(its.lower_bound({asked_.from_subject, asked_.from_version}), its.end());
    }
    for (const Place& place : places)
      if (rights_.sees_version(place) && !add(place)) return;
  }

  // False if the page is full.
  bool takes(const Place& place) {
    if (bytes_ >= kSchemaPageBytes) {
      response_.next_subject = place.first;
      response_.next_version = place.second;
      return false;
    }
    bytes_ += kSchemaItemBytes + place.first.size();
    return true;
  }

  bool add(const Place& place) {
    if (!takes(place)) return false;
    const metadata::Registry::Version& one = *registry_.version(place);
    response_.page.versions.push_back({place.first, place.second, one.id, one.is_deleted});
    if (asked_.with_schemas && ids_.insert(one.id).second)
      bytes_ += response_.page.schemas.emplace_back(*registry_.schema(one.id)).bytes();
    return true;
  }

  const metadata::Registry& registry_;
  SchemaRights rights_;
  const Asked& asked_;
  kafka::ReadSchemasResponse response_;
  std::set<std::int32_t> ids_;  // on the page
  std::size_t bytes_ = 0;
};

}  // namespace

void handle(const RequestContext& context, kafka::ReadSchemasRequest request,
            Respond<kafka::ReadSchemasResponse> respond) {
  const bool catches_up = request.is_current;
  auto answer = [&shard = context.shard, caller = context.caller, asked = std::move(request),
                 to = std::move(respond)](bool may_answer) mutable {
    const auto response =
        may_answer ? SchemaPager(shard.cluster().registry(), caller, asked).answer()
                   : kafka::ReadSchemasResponse{
                         kafka::ErrorCode::kNotEnoughReplicas,
                         "this broker reaches no majority, and may lack the newest schemas; try again"};
    shard.count_error(response.error_code);
    to(response);
  };
  if (!catches_up) return answer(true);
  context.shard.fresh_metadata().catch_up(std::move(answer));
}

}  // namespace kontiki::broker
