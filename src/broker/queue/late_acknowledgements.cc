#include "broker/queue/late_acknowledgements.h"

#include "broker/cluster/peer_calls.h"
#include "broker/queue/share_host.h"
#include "broker/replicas/partition_host.h"
#include "broker/shard/shard_context.h"

#include <memory>
#include <utility>

namespace kontiki::broker {

namespace {

constexpr std::int64_t kPassOnUs = 3'000'000;
constexpr std::int64_t kPassOnPauseUs = 20'000;

void tell_leader(ShardContext& home, const LateAcknowledgement& late, LateDone done) {
  const PartitionHost* host = home.host(late.partition);
  if (host != nullptr && host->leads()) return take_late(home, late, std::move(done));
  const NodeId leader = home.other_leader_of(late.partition).node;
  if (leader == kNoNode) return done(kafka::ErrorCode::kNotLeaderOrFollower, {});
  home.to_shard(0, [from = home.number(), leader, late, done = std::move(done)](ShardContext& at) mutable {
    tell_late(at.broker(), leader, late,
              [&at, from, done = std::move(done)](kafka::ErrorCode error, std::string message) mutable {
                at.to_shard(from, [error, message = std::move(message), done = std::move(done)](
                                      ShardContext&) mutable { done(error, std::move(message)); });
              });
  });
}

void pass_on_after(ShardContext& home, std::int64_t pause_us, std::int64_t deadline_us,
                   std::shared_ptr<const LateAcknowledgement> late, LateDone done) {
  if (home.is_stopped()) return;
  home.deadlines().after(
      pause_us, [&home, deadline_us, late = std::move(late), done = std::move(done)]() mutable {
        tell_leader(home, *late,
                    [&home, deadline_us, late, done = std::move(done)](kafka::ErrorCode error,
                                                                       std::string message) mutable {
                      if (error != kafka::ErrorCode::kNotLeaderOrFollower ||
                          home.clock().monotonic_us() >= deadline_us)
                        return done(error, std::move(message));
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

void take_late(ShardContext& home, LateAcknowledgement late, LateDone done) {
  // A task of its own: nothing may be proposed while a group applies.
  const std::size_t shard = home.shard_of(late.partition);
  home.post_to_shard(shard, [from = home.number(), late = std::move(late),
                             done = std::move(done)](ShardContext& at) mutable {
    auto back = [&at, from, done = std::move(done)](kafka::ErrorCode error, ShareAnswer answer) mutable {
      if (error == kafka::ErrorCode::kNone) error = answer.acknowledge_error;
      at.to_shard(from, [error, message = std::move(answer.acknowledge_message),
                         done = std::move(done)](ShardContext&) mutable { done(error, std::move(message)); });
    };
    PartitionHost* host = at.host(late.partition);
    ShareHost* share = host == nullptr ? nullptr : host->share();
    if (share == nullptr) return back(kafka::ErrorCode::kNotLeaderOrFollower, {});
    share->serve({.group = std::move(late.group),
                  .member = std::move(late.member),
                  .acknowledgements = std::move(late.acknowledgements),
                  .renews = late.renews},
                 std::move(back));
  });
}

void write(ByteWriter& out, const LateAcknowledgement& late) {
  out.fixed(late.partition.value);
  out.text(late.group);
  out.text(late.member);
  out.fixed(static_cast<std::uint8_t>(late.renews));
  out.fixed(static_cast<std::uint32_t>(late.acknowledgements.size()));
  for (const share::Acknowledgement& one : late.acknowledgements) {
    out.fixed(one.first.value);
    out.fixed(one.last.value);
    out.sized(std::as_bytes(std::span(one.types)));
  }
}

bool read(ByteReader& in, LateAcknowledgement& late) {
  late.partition = LogId(in.fixed<std::uint64_t>());
  late.group = in.text();
  late.member = in.text();
  late.renews = in.fixed<std::uint8_t>() != 0;
  late.acknowledgements.resize(in.count(8 + 8 + 4));
  for (share::Acknowledgement& one : late.acknowledgements) {
    one.first = Offset(in.fixed<std::int64_t>());
    one.last = Offset(in.fixed<std::int64_t>());
    for (const std::byte type : in.sized()) one.types.push_back(static_cast<std::int8_t>(type));
  }
  return in.ok();
}

}  // namespace kontiki::broker
