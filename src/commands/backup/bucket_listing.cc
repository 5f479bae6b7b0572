#include "commands/backup/bucket_listing.h"

#include "base/limits.h"
#include "model/topic_name.h"

#include <algorithm>
#include <ranges>
#include <utility>

namespace kontiki::commands {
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
  for (auto& [partition, objects] : logs) objects = log_of_objects(objects);
  return logs;
}

}  // namespace kontiki::commands
