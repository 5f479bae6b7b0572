// OffsetFetch (API key 9): how far groups have committed. Never stale: the coordinator makes sure that it
// still is one.

#include "kafka/messages/offset_fetch.h"

#include "broker/api/coordinators.h"
#include "broker/api/handlers.h"
#include "broker/cluster/gone_topics.h"

#include <algorithm>
#include <map>
#include <set>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

namespace kontiki::broker {
namespace {

using kafka::ErrorCode;
using AskedTopics = std::optional<std::vector<kafka::OffsetFetchRequest::Topic>>;
using ShownOffsets = kafka::OffsetFetchResponse::Group;

constexpr std::int16_t kErrorSince = 2;   // before, each partition has the group's error
constexpr std::int16_t kGroupsSince = 8;  // before, there is one
// Clients find a new coordinator before it has committed in its term. The request waits for that: librdkafka 2.0 never
// asks again after NOT_COORDINATOR if it finds the same broker.
constexpr std::int64_t kFirstCommitLookUs = 20'000;
constexpr int kFirstCommitLooks = 100;

struct OffsetFetchQuery {
  LogId coordinator;
  std::size_t place = 0;  // in the answer
  std::string group;
  AskedTopics topics;         // none: all
  bool wants_stable = false;  // not what a transaction may be about to change
  // Who asks, if it says so: a consumer to which the coordinator assigns.
  std::optional<std::string> member_id;
  std::int32_t member_epoch = -1;
  ShownOffsets shown;
};

kafka::OffsetFetchResponse::Partition show(std::int32_t number, const group::Committed* committed) {
  kafka::OffsetFetchResponse::Partition shown;
  shown.partition_index = number;
  shown.committed_offset = -1;
  if (committed == nullptr) return shown;
  shown.committed_offset = committed->offset.value;
  shown.committed_leader_epoch =
      committed->leader_epoch == group::kCopiedEpoch ? -1 : committed->leader_epoch;
  shown.metadata = committed->metadata;
  return shown;
}

// A request by name has no id, nor has an offset that an early release stored.
bool may_be_same(const TopicId& a, const TopicId& b) {
  return a.is_zero() || b.is_zero() || a == b;
}

// Offsets of an earlier topic of the same name are left out.
group::Error show(const CoordinatorHost& host, const group::Offsets& offsets, OffsetFetchQuery& query) {
  const auto staged = query.wants_stable ? host.groups().staged(query.group) : std::set<TopicPartition>();
  const auto add = [&](auto& topic, std::int32_t number, const group::Committed* committed) {
    const bool is_unstable = staged.contains({topic.name, number});
    topic.partitions.push_back(show(number, is_unstable ? nullptr : committed));
    if (is_unstable) topic.partitions.back().error_code = ErrorCode::kUnstableOffsetCommit;
  };
  bool has_replaced = false;
  const auto is_replaced = [&](const std::string& topic, const group::Committed& committed) {
    const bool replaced = host.is_replaced(topic, committed.topic_id);
    has_replaced |= replaced;
    return replaced;
  };
  auto& topics = query.shown.topics;
  if (!query.topics) {
    for (const auto& [partition, committed] : offsets) {
      if (is_replaced(partition.topic, committed)) continue;
      if (topics.empty() || topics.back().name != partition.topic)
        topics.push_back({partition.topic, {}, committed.topic_id});
      add(topics.back(), partition.partition, &committed);
    }
  } else {
    for (const auto& topic : *query.topics) {
      auto& to = topics.emplace_back();
      to.name = topic.name;
      to.topic_id = topic.topic_id;
      for (const std::int32_t number : topic.partition_indexes) {
        const auto at = offsets.find({topic.name, number});
        const bool is_there = at != offsets.end() && !is_replaced(topic.name, at->second) &&
                              may_be_same(topic.topic_id, at->second.topic_id);
        add(to, number, is_there ? &at->second : nullptr);
      }
    }
  }
  return has_replaced && !host.knows_topics() ? group::Error::kCoordinatorLoadInProgress
                                              : group::Error::kNone;
}

void look(const CoordinatorHost* host, group::Error error, OffsetFetchQuery& query) {
  query.shown.group_id = query.group;
  const bool is_member = query.member_id && query.member_epoch >= 0;
  if (error == group::Error::kNone && is_member)
    error = host->coordinator().check_epoch(query.group, *query.member_id, query.member_epoch);
  if (error == group::Error::kNone) {
    static const group::Offsets kNone;
    const auto offsets = host->coordinator().offsets(query.group);
    error = offsets ? show(*host, *offsets == nullptr ? kNone : **offsets, query) : offsets.error();
  }
  if (error != group::Error::kNone) query.shown.topics.clear();
  query.shown.error_code = code_of(error);
}

// For versions that have no place for the error of a group.
void refuse_each(const AskedTopics& topics, ShownOffsets& shown) {
  if (!topics) return;
  for (const auto& topic : *topics) {
    auto& to = shown.topics.emplace_back();
    to.name = topic.name;
    for (const std::int32_t number : topic.partition_indexes)
      to.partitions.emplace_back(show(number, nullptr)).error_code = shown.error_code;
  }
}

// Completes a group's answer in the versions that name topics by id.
void show_ids(ShardContext& shard, ShownOffsets& shown) {
  for (auto& topic : shown.topics) {
    if (topic.name.empty()) {
      if (!shard.gone_topics().has(topic.topic_id)) shown.error_code = ErrorCode::kCoordinatorLoadInProgress;
      for (auto& partition : topic.partitions) partition.error_code = ErrorCode::kUnknownTopicId;
    } else if (const metadata::Topic* known = shard.cluster().topic(topic.name);
               known != nullptr && topic.topic_id.is_zero()) {
      topic.topic_id = known->id;
    }
  }
  std::erase_if(shown.topics, [&](const auto& topic) {
    return shown.error_code != ErrorCode::kNone || (!topic.name.empty() && topic.topic_id.is_zero());
  });
}

std::vector<TopicId> unknown_ids(const kafka::OffsetFetchRequest& request) {
  std::vector<TopicId> ids;
  for (const auto& group : request.groups) {
    if (!group.topics) continue;
    for (const auto& topic : *group.topics)
      if (topic.name.empty()) ids.push_back(topic.topic_id);
  }
  return ids;
}

void answer(ShardContext& shard, std::int16_t version, std::vector<OffsetFetchQuery> queries,
            std::vector<ShownOffsets> groups, Respond<kafka::OffsetFetchResponse>& respond) {
  for (OffsetFetchQuery& query : queries) {
    if (version < kErrorSince && query.shown.error_code != ErrorCode::kNone)
      refuse_each(query.topics, query.shown);
    if (version >= kafka::kOffsetsByIdSince) show_ids(shard, query.shown);
    groups[query.place] = std::move(query.shown);
  }
  for (const ShownOffsets& shown : groups) shard.count_error(shown.error_code);
  kafka::OffsetFetchResponse response;
  if (version >= kGroupsSince) {
    response.groups = std::move(groups);
  } else {
    response.topics = std::move(groups.front().topics);
    response.error_code = groups.front().error_code;
  }
  respond(response);
}

void ask_for_offsets(ShardContext& shard, std::int16_t version, std::vector<OffsetFetchQuery> queries,
                     std::vector<ShownOffsets> groups, Respond<kafka::OffsetFetchResponse> respond,
                     int tries) {
  auto looked = [&shard, version, tries, all = std::move(groups),
                 reply = std::move(respond)](std::vector<OffsetFetchQuery> done) mutable {
    const auto is_early = [&](const OffsetFetchQuery& query) {
      return query.shown.error_code == ErrorCode::kNotCoordinator &&
             shard.leader_of(query.coordinator).node == shard.self();
    };
    if (tries == 1 || shard.is_stopped() || std::ranges::none_of(done, is_early))
      return answer(shard, version, std::move(done), std::move(all), reply);
    for (OffsetFetchQuery& query : done) query.shown = {};
    shard.deadlines().after(kFirstCommitLookUs, [&shard, version, tries, again = std::move(done),
                                                 shown = std::move(all), later = std::move(reply)]() mutable {
      ask_for_offsets(shard, version, std::move(again), std::move(shown), std::move(later), tries - 1);
    });
  };
  query_coordinators<OffsetFetchQuery>(shard, std::move(queries), &look, std::move(looked));
}

// Each group and partition once, however often it is named: what was committed is larger than its name.
void make_distinct(std::vector<kafka::OffsetFetchRequest::Group>& groups) {
  std::set<std::string> seen;
  std::erase_if(groups, [&](const auto& group) { return !seen.insert(group.group_id).second; });
  for (auto& group : groups) {
    if (!group.topics) continue;
    std::map<std::pair<std::string_view, TopicId>, std::set<std::int32_t>> partitions;
    for (auto& topic : *group.topics) {
      auto& numbers = partitions[{topic.name, topic.topic_id}];
      std::erase_if(topic.partition_indexes,
                    [&](std::int32_t number) { return !numbers.insert(number).second; });
    }
  }
}

}  // namespace

void handle(const RequestContext& context, kafka::OffsetFetchRequest request,
            Respond<kafka::OffsetFetchResponse> respond) {
  ShardContext& shard = context.shard;
  const std::int16_t version = context.version();
  if (version < kGroupsSince) {
    auto& only = request.groups.emplace_back();
    only.group_id = std::move(request.group_id);
    only.topics = std::move(request.topics);
  }
  make_distinct(request.groups);
  std::vector<TopicId> unknown = unknown_ids(request);
  std::vector<OffsetFetchQuery> queries;
  std::vector<ShownOffsets> groups(request.groups.size());
  for (std::size_t i = 0; i < groups.size(); ++i) {
    auto& asked = request.groups[i];
    const auto coordinator = coordinator_of(shard.cluster(), asked.group_id);
    if (coordinator) {
      queries.push_back({*coordinator,
                         i,
                         std::move(asked.group_id),
                         std::move(asked.topics),
                         request.require_stable,
                         std::move(asked.member_id),
                         asked.member_epoch,
                         {}});
      continue;
    }
    groups[i].group_id = std::move(asked.group_id);
    groups[i].error_code = ErrorCode::kNotCoordinator;
    if (version < kErrorSince) refuse_each(asked.topics, groups[i]);
  }
  shard.gone_topics().check(std::move(unknown),
                            [&shard, version, queries = std::move(queries), groups = std::move(groups),
                             respond = std::move(respond)]() mutable {
                              ask_for_offsets(shard, version, std::move(queries), std::move(groups),
                                              std::move(respond), kFirstCommitLooks);
                            });
}

}  // namespace kontiki::broker
