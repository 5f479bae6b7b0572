#include "metadata/schemas/registry.h"

#include <algorithm>

namespace kontiki::metadata {
namespace {

template <class Map>
const typename Map::mapped_type& found_or_blank(const Map& map, const auto& key) {
  static const typename Map::mapped_type kBlank;
  const auto at = map.find(key);
  return at == map.end() ? kBlank : at->second;
}

}  // namespace

std::int32_t Registry::Subject::latest() const {
  const auto at = std::find_if(versions.rbegin(), versions.rend(),
                               [](const auto& one) { return !one.second.is_deleted; });
  return at == versions.rend() ? 0 : at->first;
}

const Registry::Subject& Registry::subject(std::string_view name) const {
  return found_or_blank(subjects_, name);
}

const std::set<Registry::Place>& Registry::places_of(std::int32_t id) const {
  return found_or_blank(places_, id);
}

const std::set<std::int32_t>& Registry::referrers_of(const Place& place) const {
  return found_or_blank(referrers_, place);
}

const Registry::Version* Registry::version(const Place& place) const {
  const auto& versions = subject(place.first).versions;
  const auto at = versions.find(place.second);
  return at == versions.end() ? nullptr : &at->second;
}

const StoredSchema* Registry::schema(std::int32_t id) const {
  const auto at = schemas_.find(id);
  return at == schemas_.end() ? nullptr : &at->second;
}

std::vector<std::int32_t> Registry::ids_of(const Uuid& guid) const {
  std::vector<std::int32_t> ids;
  for (auto at = guids_.lower_bound({guid, 0}); at != guids_.end() && at->first == guid; ++at)
    ids.push_back(at->second);
  return ids;
}

bool Registry::has(const std::string& name, std::int32_t id) const {
  const std::set<Place>& places = places_of(id);
  const auto at = places.lower_bound({name, 0});
  return at != places.end() && at->first == name;
}

std::optional<SchemaVersion> Registry::registered(const SchemaChange& change) const {
  for (const auto& [number, one] : subject(change.subject).versions) {
    const bool is_meant = (change.version == 0 || change.version == number) &&
                          (change.schema.id == StoredSchema::kNoId || change.schema.id == one.id);
    if (is_meant && !one.is_deleted && schemas_.at(one.id).is_same(change.schema))
      return SchemaVersion{change.subject, number, one.id};
  }
  return std::nullopt;
}

std::int64_t Registry::revision_of(std::string_view name) const {
  return std::max(subject(name).revision, subject("").revision);
}

SchemaPage Registry::page_of(const SchemaChange& registration) const {
  StoredSchema added = registration.schema;
  for (const std::int32_t id : ids_of(added.guid))
    if (added.id == StoredSchema::kNoId && schemas_.at(id).is_same(added)) added.id = id;
  if (added.id == StoredSchema::kNoId) added.id = highest_id_ + 1;
  const std::int32_t number =
      registration.version > 0 ? registration.version : subject(registration.subject).last_version + 1;
  return {.versions = {{registration.subject, number, added.id}}, .schemas = {added}};
}

void Registry::apply(const SchemaChange& change) {
  if (change.action == SchemaChange::kRegister && registered(change)) return;
  ++revision_;
  if (change.action == SchemaChange::kRegister) add(page_of(change));
  if (change.action == SchemaChange::kDelete) remove(change);
  if (change.action == SchemaChange::kSet) add({.subjects = {{change.subject, change.settings}}});
  if (change.action == SchemaChange::kImport) add(change.page);
  if (!change.mirror.is_zero()) followed_.insert(change.mirror);
}

Registry::Subject& Registry::touch(const std::string& name) {
  const auto [at, is_new] = subjects_.try_emplace(name);
  if (is_new) bytes_ += kSchemaItemBytes + name.size();
  at->second.revision = revision_;
  return at->second;
}

void Registry::add(const SchemaPage& page) {
  highest_id_ = std::max(highest_id_, page.highest_id);
  for (const StoredSchema& one : page.schemas) {
    highest_id_ = std::max(highest_id_, one.id);
    if (schemas_.emplace(one.id, one).second) index(one);
  }
  for (const SchemaVersion& one : page.versions) {
    Subject& its = touch(one.subject);
    its.last_version = std::max(its.last_version, one.version);
    vacate(one, its);
    const auto [at, is_new] = its.versions.emplace(one.version, Version{one.id});
    at->second.is_deleted |= one.is_deleted;
    if (is_new) index({one.subject, one.version}, one.id);
  }
  for (const SubjectHead& head : page.subjects) {
    Subject& its = touch(head.subject);
    its.settings = head.settings;
    its.last_version = std::max(its.last_version, head.last_version);
    if (head.subject.empty() || its.last_version > 0 || its.settings != SchemaSettings()) continue;
    subjects_.erase(head.subject);
    bytes_ -= kSchemaItemBytes + head.subject.size();
  }
}

// Records still name the former schema by its id, and a schema exists only while it has a version.
void Registry::vacate(const SchemaVersion& wanted, Subject& its) {
  const auto former = its.versions.find(wanted.version);
  if (former == its.versions.end() || former->second.id == wanted.id) return;
  const std::int32_t id = former->second.id;
  its.versions.erase(former);
  its.versions.emplace(++its.last_version, Version{id, true});
  index({wanted.subject, its.last_version}, id);
  unindex({wanted.subject, wanted.version}, id);
}

// The subject stays, so that its numbers never name other schemas.
void Registry::remove(const SchemaChange& change) {
  Subject& its = touch(change.subject);
  const bool had_versions = its.latest() > 0;
  const auto is_meant = [&](const auto& one) {
    return change.version == SchemaVersion::kAll || change.version == one.first;
  };
  for (auto& one : its.versions) {
    if (!is_meant(one)) continue;
    one.second.is_deleted = true;
    if (change.is_forced) unindex({change.subject, one.first}, one.second.id);
  }
  if (change.is_forced) std::erase_if(its.versions, is_meant);
  if (had_versions && its.latest() == 0) its.settings = {};
}

void Registry::index(const StoredSchema& added) {
  bytes_ += added.bytes();
  guids_.emplace(added.guid, added.id);
  for (const SchemaReference& one : added.references) referrers_[{one.subject, one.version}].insert(added.id);
}

void Registry::index(const Place& place, std::int32_t id) {
  bytes_ += kSchemaItemBytes + place.first.size();
  places_[id].insert(place);
}

// A schema goes with its last version.
void Registry::unindex(const Place& place, std::int32_t id) {
  bytes_ -= kSchemaItemBytes + place.first.size();
  places_[id].erase(place);
  if (!places_[id].empty()) return;
  places_.erase(id);
  const StoredSchema& gone = schemas_.at(id);
  bytes_ -= gone.bytes();
  guids_.erase({gone.guid, id});
  for (const SchemaReference& one : gone.references) {
    const Place target{one.subject, one.version};
    referrers_[target].erase(id);
    if (referrers_[target].empty()) referrers_.erase(target);
  }
  schemas_.erase(id);
}

void Registry::skip_ids(std::int32_t further) {
  ++revision_;
  highest_id_ = after_skipped_schema_ids(highest_id_, further);
}

void Registry::skip_versions(std::int32_t further) {
  ++revision_;
  for (auto& [name, its] : subjects_) {
    its.revision = revision_;
    its.last_version = after_skipped_versions(its.last_version, further);
  }
}

void Registry::set_copying(const Uuid& mirror, bool copies) {
  if (copies) return void(opted_out_.erase(mirror));
  opted_out_.insert(mirror);
  if (followed_.erase(mirror) > 0) skip_ids();  // the source goes on giving ids, and its records still come
}

void Registry::forget_mirror(const Uuid& mirror) {
  followed_.erase(mirror);
  opted_out_.erase(mirror);
}

}  // namespace kontiki::metadata
