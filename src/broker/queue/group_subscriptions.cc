#include "broker/queue/group_subscriptions.h"

#include "broker/queue/hold_requests.h"
#include "broker/shard/shard_context.h"

#include <utility>

namespace kontiki::broker {
namespace {

constexpr std::int64_t kChangeHoldsUs = 5'000'000;
constexpr std::int64_t kAwaitReleasesUs = 1'000'000;  // within another broker's call

void submit_holds(ShardContext& shard, metadata::CommandBody command, std::int64_t timeout_us,
                  HoldsDone done) {
  shard.submit(std::move(command), timeout_us, [done = std::move(done)](const SubmitResult& result) mutable {
    done(result ? kafka::ErrorCode::kNone : kafka::ErrorCode::kCoordinatorNotAvailable);
  });
}

}  // namespace

void hold_topics(ShardContext& shard, const std::string& group, std::vector<TopicId> topics, HoldsDone done) {
  std::erase_if(topics, [&](const TopicId& topic) {
    return shard.cluster().subscriptions_of(topic).contains(group) ||
           !shard.hold_requests().can_store(group, topic);
  });
  if (topics.empty()) return done(kafka::ErrorCode::kNone);
  const metadata::HoldTopic hold{group, topics.back(), shard.clock().wall_ms()};
  topics.pop_back();
  submit_holds(
      shard, hold, kChangeHoldsUs,
      [&shard, group, topics = std::move(topics), done = std::move(done)](kafka::ErrorCode error) mutable {
        if (error != kafka::ErrorCode::kNone) return done(error);
        hold_topics(shard, group, std::move(topics), std::move(done));
      });
}

void release_topics(ShardContext& shard, const std::string& group, std::vector<TopicId> topics,
                    HoldsDone done) {
  submit_holds(shard, metadata::ReleaseTopics{group, std::move(topics)}, kChangeHoldsUs, std::move(done));
}

void await_releases(ShardContext& shard, HoldsDone done) {
  submit_holds(shard, empty_command(), kAwaitReleasesUs, std::move(done));
}

}  // namespace kontiki::broker
