// describe_groups: the common part of DescribeGroups and ConsumerGroupDescribe: each group is looked up at
// its coordinator.
#pragma once

#include "broker/api/coordinators.h"
#include "broker/api/request.h"

#include <cstddef>
#include <cstdint>
#include <set>
#include <string>
#include <utility>
#include <vector>

namespace kontiki::broker {

// These bits name the operations on a group, by Kafka's numbers: read, delete, describe, and describe and alter
// its settings.
inline constexpr std::int32_t kGroupOperations = 0b1101'0100'1000;

struct DescribeQuery {
  LogId coordinator;
  std::size_t place = 0;  // in the answer
  std::string group;
  group::GroupDescription description;
};

inline void look_at_group(const CoordinatorHost* host, group::Error error, DescribeQuery& query) {
  if (error == group::Error::kNone)
    query.description = host->coordinator().describe(query.group);
  else
    query.description.error = error;
}

// `show` makes the response's part of a name and a description.
template <class Response, class Show>
void describe_groups(ShardContext& shard, std::vector<std::string> names, bool wants_operations, Show show,
                     Respond<Response> respond) {
  // Each once, however often it is named: a description is much larger than a name.
  std::set<std::string> seen;
  std::erase_if(names, [&](const std::string& name) { return !seen.insert(name).second; });
  std::vector<DescribeQuery> queries;
  Response response;
  response.groups.resize(names.size());
  for (std::size_t i = 0; i < names.size(); ++i) {
    const auto coordinator = coordinator_of(shard.cluster(), names[i]);
    if (coordinator) {
      queries.push_back({*coordinator, i, std::move(names[i]), {}});
    } else {
      response.groups[i].group_id = std::move(names[i]);
      response.groups[i].error_code = kafka::ErrorCode::kNotCoordinator;
    }
  }
  query_coordinators<DescribeQuery>(
      shard, std::move(queries), &look_at_group,
      [&shard, wants_operations, show = std::move(show), response = std::move(response),
       respond = std::move(respond)](std::vector<DescribeQuery> done) mutable {
        for (DescribeQuery& query : done)
          response.groups[query.place] = show(std::move(query.group), query.description);
        for (auto& shown : response.groups) {
          shard.count_error(shown.error_code);
          if (wants_operations && shown.error_code == kafka::ErrorCode::kNone)
            shown.authorized_operations = kGroupOperations;
        }
        respond(response);
      });
}

}  // namespace kontiki::broker
