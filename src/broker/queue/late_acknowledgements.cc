#include "broker/queue/late_acknowledgements.h"

#include "broker/queue/share_host.h"
#include "broker/replicas/partition_host.h"
#include "broker/shard/shard_context.h"

#include <memory>
#include <utility>

namespace kontiki::broker {

namespace {

constexpr std::int64_t kPassOnUs = 3'000'000;
constexpr std::int64_t kPassOnPauseUs = 20'000;

void pass_on_after(ShardContext& home, std::int64_t pause_us, std::int64_t deadline_us,
                   std::shared_ptr<const LateAcknowledgement> late, LateDone done) {
  if (home.is_stopped()) return;
  home.deadlines().after(
      pause_us, [&home, deadline_us, late = std::move(late), done = std::move(done)]() mutable {
        ask_leader(home, *late,
                   [&home, deadline_us, late,
                    done = std::move(done)](CallResult<LateAcknowledgement> answer) mutable {
                     constexpr auto kNotLeader = kafka::ErrorCode::kNotLeaderOrFollower;
                     if (!answer) answer = LateAcknowledgement::Answer{.error = kNotLeader};
                     if (answer->error != kNotLeader || home.clock().monotonic_us() >= deadline_us)
                       return done(answer->error, std::move(answer->message));
                     pass_on_after(home, kPassOnPauseUs, deadline_us, std::move(late), std::move(done));
                   });
      });
}

}  // namespace

void pass_on(ShardContext& home, LateAcknowledgement late, LateDone done) {
  // A task of its own: the caller may be a ShareHost that is being destroyed.
  home.executor().post([&home, late = std::move(late), done = std::move(done)]() mutable {
    pass_on_after(home, 0, home.clock().monotonic_us() + kPassOnUs,
                  std::make_shared<const LateAcknowledgement>(std::move(late)), std::move(done));
  });
}

void serve(ShardContext& at, LateAcknowledgement late, CallDone<LateAcknowledgement> done) {
  auto back = [done = std::move(done)](kafka::ErrorCode error, ShareAnswer answer) mutable {
    if (error == kafka::ErrorCode::kNone) error = answer.acknowledge_error;
    done(LateAcknowledgement::Answer{error, std::move(answer.acknowledge_message)});
  };
  PartitionHost* host = at.host(late.partition);
  ShareHost* share = host == nullptr ? nullptr : host->share();
  if (share == nullptr) return back(kafka::ErrorCode::kNotLeaderOrFollower, {});
  share->serve({.group = std::move(late.group),
                .member = std::move(late.member),
                .acknowledgements = std::move(late.acknowledgements),
                .renews = late.renews},
               std::move(back));
}

}  // namespace kontiki::broker
