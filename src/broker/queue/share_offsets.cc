#include "broker/queue/share_offsets.h"

#include "broker/queue/group_subscriptions.h"
#include "broker/queue/share_host.h"
#include "broker/queue/share_index.h"
#include "broker/replicas/partition_host.h"
#include "broker/shard/gathered_list.h"
#include "broker/shard/shard_context.h"

#include <algorithm>
#include <map>
#include <memory>
#include <utility>

namespace kontiki::broker {
namespace {

using kafka::ErrorCode;
using Kind = ShareOffsetsCall::Kind;

using Gathered = GatheredList<ShareOffset>;

void describe(PartitionHost& host, const std::string& group, ShareOffset answer,
              std::move_only_function<void(ShareOffset)> done) {
  host.replica()->confirm_lead([&host, group, answer, done = std::move(done)](bool leads) mutable {
    answer.error = leads ? ErrorCode::kNone : ErrorCode::kNotLeaderOrFollower;
    if (const auto progress = leads ? host.share_progress(group) : std::nullopt) {
      answer.start = progress->start;
      answer.lag = progress->lag;
      answer.leader_epoch = leader_epoch_of(host.replica()->term());
    }
    done(answer);
  });
}

void change(PartitionHost& host, const ShareOffsetsCall& call, ShareOffset answer,
            std::move_only_function<void(ShareOffset)> done) {
  std::optional<Offset> start;
  if (call.kind == Kind::kBegin)
    start = std::clamp(answer.start, host.log_start(), host.partition().high_watermark());
  host.share()->reset(call.group, start, [answer, done = std::move(done)](ErrorCode error) mutable {
    answer.error = error;
    done(answer);
  });
}

void serve_one(ShardContext& at, const ShareOffsetsCall& call, const ShareOffsetsCall::Partition& one,
               std::move_only_function<void(ShareOffset)> done) {
  ShareOffset answer{.partition = one.partition, .start = call.kind == Kind::kBegin ? one.start : kNoOffset};
  PartitionHost* host = at.host(one.partition);
  if (host == nullptr || !host->serves()) {
    answer.error = ErrorCode::kNotLeaderOrFollower;
    return done(answer);
  }
  if (call.kind == Kind::kIdle) {
    const share::Window* window = host->share()->window(call.group);
    const JobJournal& journal = host->share()->journal();
    // Scripts delete a plain group whose worker has left locks behind, so there the locks get only a warning.
    if (window != nullptr && window->acquired_records() > 0 && journal.is_subscription(call.group))
      answer.error = ErrorCode::kNonEmptyGroup;
    answer.lag = journal.idle_ms(call.group);
    return done(answer);
  }
  call.kind == Kind::kDescribe ? describe(*host, call.group, answer, std::move(done))
                               : change(*host, call, answer, std::move(done));
}

// Those of the shard in which the group has begun.
std::vector<ShareOffsetsCall::Partition> begun_on(ShardContext& at, const std::string& group) {
  std::vector<ShareOffsetsCall::Partition> begun;
  for (const LogId id : at.share_index().partitions_of(group))
    if (const PartitionHost* host = at.host(id); host != nullptr && host->leads())
      begun.push_back({.partition = id});
  return begun;
}

void serve_shard(ShardContext& at, const ShareOffsetsCall& call, ShareOffsetsDone done) {
  const auto partitions = call.partitions.empty() ? begun_on(at, call.group) : call.partitions;
  if (partitions.empty()) return done({});
  const auto all = std::make_shared<Gathered>(Gathered{{}, partitions.size(), std::move(done)});
  for (const auto& one : partitions)
    serve_one(at, call, one, [all](ShareOffset answer) { all->add({answer}); });
}

void serve_shards(ShardContext& home, const ShareOffsetsCall& call, ShareOffsetsDone done) {
  std::map<std::size_t, ShareOffsetsCall> by_shard;
  for (const auto& one : call.partitions) by_shard[home.shard_of(one.partition)].partitions.push_back(one);
  if (call.partitions.empty())
    for (std::size_t i = 0; i < home.shard_count(); ++i) by_shard[i];
  const auto all = std::make_shared<Gathered>(Gathered{{}, by_shard.size(), std::move(done)});
  for (auto& [number, part] : by_shard) {
    part.kind = call.kind;
    part.group = call.group;
    // A task of its own: nothing may be proposed while a group applies.
    home.post_to_shard(number, [all, from = home.number(), mine = std::move(part)](ShardContext& at) {
      serve_shard(at, mine, [&at, all, from](std::vector<ShareOffset> offsets) {
        at.to_shard(from, [all, offsets = std::move(offsets)](ShardContext&) mutable {
          all->add(std::move(offsets));
        });
      });
    });
  }
}

}  // namespace

void serve(ShardContext& home, const ShareOffsetsCall& call, CallDone<ShareOffsetsCall> done) {
  if (call.kind != Kind::kForget) return serve_shards(home, call, std::move(done));
  // A leader that still knows the group's hold would begin the group again.
  await_releases(home, [&home, call, done = std::move(done)](ErrorCode error) mutable {
    if (error == ErrorCode::kNone) return serve_shards(home, call, std::move(done));
    std::vector<ShareOffset> failed;
    for (const auto& one : call.partitions) failed.push_back({.partition = one.partition, .error = error});
    if (failed.empty()) failed.push_back({.error = error});
    done(std::move(failed));
  });
}

void ask_share_offsets(ShardContext& home, const ShareOffsetsCall& call, ShareOffsetsDone done) {
  std::map<NodeId, ShareOffsetsCall> by_leader;
  std::vector<ShareOffset> unknown;
  for (const auto& one : call.partitions) {
    const NodeId leader = home.leader_of(one.partition).node;
    if (leader == kNoNode)
      unknown.push_back({.partition = one.partition, .error = ErrorCode::kLeaderNotAvailable});
    else
      by_leader[leader].partitions.push_back(one);
  }
  if (call.partitions.empty())
    for (const NodeId broker : home.alive()) by_leader[broker];
  if (by_leader.empty()) return done(std::move(unknown));
  const auto all =
      std::make_shared<Gathered>(Gathered{std::move(unknown), by_leader.size(), std::move(done)});
  for (auto& [leader, part] : by_leader) {
    part.kind = call.kind;
    part.group = call.group;
    ask_broker(home, leader, part, [all, asked = part.partitions](CallResult<ShareOffsetsCall> answer) {
      if (answer) return all->add(std::move(*answer));
      std::vector<ShareOffset> unreached;
      for (const auto& one : asked)
        unreached.push_back({.partition = one.partition, .error = ErrorCode::kLeaderNotAvailable});
      all->add(std::move(unreached));
    });
  }
}

}  // namespace kontiki::broker
