#include "backup/restoring/bucket_listing.h"

#include "base/limits.h"
#include "model/era.h"
#include "model/object_bytes.h"
#include "model/topic_name.h"

#include <algorithm>
#include <ranges>
#include <set>
#include <utility>

namespace kontiki::backup {
namespace {

// Objects that lie before a missing one form a chain of their own.
std::vector<StoredObject> log_of_objects(const std::vector<StoredObject>& listed) {
  std::vector<ObjectName> names;
  std::map<std::pair<Offset, ObjectId>, const StoredObject*> by_name;
  for (const StoredObject& object : listed) {
    names.push_back(object.name);
    by_name[{object.name.first, object.name.id}] = &object;
  }
  std::vector<StoredObject> log;
  for (auto chain = chain_of(names); !chain.empty(); chain = chain_of(names, chain.front().first)) {
    if (!log.empty() && chain.back().end < log.back().name.first)
      log.back().missing_from = chain.back().end.value;
    for (const ObjectName& name : std::views::reverse(chain)) {
      const Offset below = log.empty() ? name.end : std::min(name.end, log.back().name.first);
      log.push_back(*by_name.at({name.first, name.id}));
      log.back().below = below.value;
    }
  }
  std::ranges::reverse(log);
  return log;
}

std::uint64_t era_of_object(const ObjectName& name) {
  constexpr unsigned kEpochShift = 32;
  return era_of(Term(name.id.value >> kEpochShift));
}

// An orphan has the same records as the chain's object in its place. That differs only where a way back lies between the two.
bool is_left_out_of(const std::vector<StoredObject>& chain, const StoredObject& object) {
  const auto at = std::ranges::lower_bound(chain, object.name.end.value, {}, &StoredObject::below);
  const StoredObject& other = at == chain.end() ? chain.back() : *at;
  return other.below != object.name.end.value && may_have_batches(object.bytes) &&
         (era_of_object(other.name) != era_of_object(object.name) ||
          other.name.end - other.name.first >= kSkippedOffsets);
}

// After the test of a copy, all later objects of its original are left out. A loss among them must not pass in silence.
void note_holes_among(std::vector<StoredObject>& left_out, const std::vector<StoredObject>& listed) {
  std::set<Offset> ends;
  for (const StoredObject& object : listed) ends.insert(object.name.end);
  for (std::size_t number = 1; number < left_out.size(); ++number) {
    const ObjectName& before = left_out[number - 1].name;
    const ObjectName& name = left_out[number].name;
    if (before.end < name.first && era_of_object(before) == era_of_object(name) && !ends.contains(name.first))
      left_out[number].missing_from = before.end.value;
  }
}

// The chain's object that covers a gap may have records on both sides of it. It is then read before and after the others.
std::vector<StoredObject> with_left_out(const std::vector<StoredObject>& chain,
                                        const std::vector<StoredObject>& listed) {
  std::vector<StoredObject> left_out;
  for (const StoredObject& object : listed)
    if (is_left_out_of(chain, object))
      left_out.push_back({object.name, object.path, object.bytes, object.name.end.value, -1, true});
  std::ranges::sort(left_out, {}, &StoredObject::below);
  note_holes_among(left_out, listed);
  std::vector<StoredObject> log;
  auto next = chain.begin();
  for (StoredObject& object : left_out) {
    for (; next != chain.end() && next->below < object.below; ++next) log.push_back(*next);
    const std::int64_t first = object.name.first.value;
    if (next != chain.end() && next->name.first.value < first && (log.empty() || log.back().below < first))
      log.push_back({next->name, next->path, next->bytes, first});
    log.push_back(std::move(object));
  }
  log.insert(log.end(), next, chain.end());
  return log;
}

}  // namespace

Outcome<std::vector<TopicFolder>> list_topic_folders(bucket::Bucket& bucket) {
  auto names = bucket.folders();
  if (!names) return unexpected(names.error());
  std::ranges::sort(*names);
  std::vector<TopicFolder> folders;
  for (const std::string& name : *names) {
    const std::size_t dot = name.rfind('.');
    const auto id = dot == std::string::npos ? std::nullopt : Uuid::parse(name.substr(dot + 1));
    if (id && is_valid_topic_name(name.substr(0, dot))) folders.push_back({name.substr(0, dot), *id});
  }
  return folders;
}

Outcome<StoredLogs> list_stored_logs(bucket::Bucket& bucket, const TopicFolder& folder) {
  auto listed = bucket.sized_objects(topic_folder(folder.topic, folder.id));
  if (!listed) return unexpected(listed.error());
  StoredLogs logs;
  for (bucket::SizedObject& object : *listed)
    if (const auto path = ObjectPath::parse(object.name);
        path && path->partition < limits::kPartitionsPerTopicMax)
      logs[path->partition].push_back({path->name, std::move(object.name), object.bytes});
  for (auto& [partition, objects] : logs) objects = with_left_out(log_of_objects(objects), objects);
  return logs;
}

}  // namespace kontiki::backup
