// DeleteGroups (API key 42): deletes consumer groups without members, with the offsets that they committed.

#include "kafka/messages/delete_groups.h"

#include "broker/api/coordinators.h"
#include "broker/api/handlers.h"
#include "broker/api/pending_response.h"
#include "broker/api/queues/letter_kind.h"
#include "broker/queue/group_subscriptions.h"
#include "broker/queue/share_offsets.h"
#include "metadata/queues.h"
#include "metadata/subscriptions.h"

#include <algorithm>
#include <functional>
#include <memory>
#include <set>
#include <utility>

namespace kontiki::broker {
namespace {

constexpr std::int64_t kRoundingOfIdleMs = 20;

using Deleted = std::function<void(group::Error)>;

void delete_group(ShardContext& shard, const std::string& name, const Deleted& done) {
  ask_coordinator(shard, name, DeleteGroupAsk{name},
                  [done](const group::ErrorAnswer& answer) { done(answer.error); });
}

// A share group is forgotten in the partitions first: what it has done stands there. A partition without a
// leader at the moment keeps it, and a new group of that name would go on from there.
void forget_share_group(ShardContext& shard, const std::string& name, const Deleted& done) {
  const ShareOffsetsCall call{.kind = ShareOffsetsCall::Kind::kForget, .group = name, .partitions = {}};
  ask_share_offsets(shard, call, [&shard, name, done](const std::vector<ShareOffset>& forgotten) {
    const bool has_failed = std::ranges::any_of(
        forgotten, [](const ShareOffset& one) { return one.error != kafka::ErrorCode::kNone; });
    has_failed ? done(group::Error::kCoordinatorNotAvailable) : delete_group(shard, name, done);
  });
}

void release_share_group(ShardContext& shard, const std::string& name, const Deleted& done) {
  release_topics(shard, name, {}, [&shard, name, done](kafka::ErrorCode error) {
    error == kafka::ErrorCode::kNone ? forget_share_group(shard, name, done)
                                     : done(group::Error::kCoordinatorNotAvailable);
  });
}

// Workers that take are no members, and do not say that they stop. So the deletion waits until the last take is old
// enough. A newer take by then shows that a worker still runs.
void release_idle_group(ShardContext& shard, const std::string& name, bool has_waited, const Deleted& done) {
  const ShareOffsetsCall call{.kind = ShareOffsetsCall::Kind::kIdle, .group = name, .partitions = {}};
  ask_share_offsets(shard, call, [&shard, name, has_waited, done](const std::vector<ShareOffset>& found) {
    std::int64_t left_ms = 0;
    for (const ShareOffset& one : found) {
      if (one.error == kafka::ErrorCode::kNonEmptyGroup) return done(group::Error::kNonEmptyGroup);
      if (one.error != kafka::ErrorCode::kNone) return done(group::Error::kCoordinatorNotAvailable);
      if (one.lag >= 0) left_ms = std::max(left_ms, metadata::kSubscriberGoneMs - one.lag);
    }
    if (left_ms == 0) return release_share_group(shard, name, done);
    if (has_waited) return done(group::Error::kNonEmptyGroup);
    shard.deadlines().after((left_ms + kRoundingOfIdleMs) * 1000,
                            [&shard, name, done] { release_idle_group(shard, name, true, done); });
  });
}

void delete_share_group(ShardContext& shard, const std::string& name, const Deleted& done) {
  const bool is_guarded = shard.cluster().holds_any_topic(name);
  is_guarded ? release_idle_group(shard, name, false, done) : release_share_group(shard, name, done);
}

}  // namespace

void handle(const RequestContext& context, kafka::DeleteGroupsRequest request,
            Respond<kafka::DeleteGroupsResponse> respond) {
  const auto run = pending_response(context.shard, std::move(respond));
  const std::set<std::string> names(request.groups_names.begin(), request.groups_names.end());
  for (const auto& name : names) run->response.results.push_back({name, kafka::ErrorCode::kNone});
  std::size_t place = 0;
  for (const auto& name : names) {
    // The group of a queue knows which jobs are finished. It goes with the queue, as that of letters goes with their topic.
    if (metadata::queue_named(context.shard.cluster(), name) != nullptr ||
        remembers_letters(context.shard.cluster(), name)) {
      run->response.results[place++].error_code = kafka::ErrorCode::kGroupSubscribedToTopic;
      continue;
    }
    run->add_part();
    const Deleted done = [run, at = place++](group::Error error) {
      run->response.results[at].error_code = code_of(error);
      run->part_done();
    };
    ask_coordinator(
        context.shard, name, FreeShareGroupAsk{name}, [run, name, done](const group::ErrorAnswer& answer) {
          // Another kind of group, or none. A fetch makes a group hold its topic even then.
          if (answer.error == group::Error::kGroupIdNotFound)
            return run->shard.cluster().holds_any_topic(name) ? delete_share_group(run->shard, name, done)
                                                              : delete_group(run->shard, name, done);
          answer.error == group::Error::kNone ? delete_share_group(run->shard, name, done)
                                              : done(answer.error);
        });
  }
  run->part_done();
}

}  // namespace kontiki::broker
