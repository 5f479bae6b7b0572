#include "kafka_client/jobs/group_workers.h"

#include "kafka/dead_letter.h"

#include <cstddef>
#include <utility>

namespace kontiki::kafka_client {
namespace {

constexpr std::size_t kGroupsAtOnce = 8;

Task<Workers> workers_of_group(Client& client, const Group& group, bool skips_namesake) {
  std::vector<TopicPartition> partitions;
  if (group.is_share() && group.members.empty() && !group.name.starts_with(kafka::kRedriveGroupPrefix))
    for (const auto& one : group.offsets)
      if (!skips_namesake || one.first.topic != group.name) partitions.push_back(one.first);
  if (partitions.empty()) co_return Workers();
  if (!co_await client.is_kontiki()) co_return Workers();
  const ShareRecords records = co_await describe_share_records(client, group.name, partitions, 0);
  co_return workers_in(records);
}

}  // namespace

Workers workers_in(const ShareRecords& records) {
  Workers workers;
  for (const auto& one : records)
    for (const auto& worker : one.second.workers) workers[worker.name] += worker.locked;
  return workers;
}

Task<std::vector<Workers>> find_workers(Client& client, std::span<const Group> groups) {
  std::vector<Workers> all;
  while (all.size() < groups.size()) {
    std::vector<Task<Workers>> asked;
    for (std::size_t i = all.size(); i < groups.size() && asked.size() < kGroupsAtOnce; ++i)
      asked.push_back(workers_of_group(client, groups[i], groups.size() > 1));
    for (const Task<Workers>& one : asked) {
      Outcome<Workers> found = co_await attempt(one);
      // The topic may be deleted since the group was listed.
      all.push_back(std::move(found).value_or(Workers()));
    }
  }
  co_return all;
}

records::json::array workers_json(const Workers& workers) {
  records::json::array shown;
  for (const auto& [name, locked] : workers)
    shown.push_back(records::json::object{{"id", name}, {"locked", locked}});
  return shown;
}

}  // namespace kontiki::kafka_client
