#include "broker/cluster/links/link_probe.h"

#include "broker/cluster/cluster_node.h"
#include "broker/cluster/links/link_watch.h"

#include <algorithm>
#include <memory>
#include <string>
#include <utility>

namespace kontiki::broker {
namespace {

// More than the usual packet. A broker that gets no large packet has nothing to commit, so only a probe shows that.
constexpr std::size_t kProbeBytesMin = 2048;

Slice probe_load(std::size_t bytes) {
  return Slice::copy_of(std::string(bytes, '\0'));
}

}  // namespace

void send_probe(ShardContext& first, const Probe& probe, std::function<void(bool)> done) {
  struct Round {  // used on shard 0 only
    std::size_t open = 0;
    std::function<void(bool)> done;
    Deadlines::Id limit = {};
    void end(bool is_in_time) {
      if (done) std::exchange(done, nullptr)(is_in_time);
    }
  };
  const std::size_t shards = first.shard_count();
  const auto round = std::make_shared<Round>(Round{shards, std::move(done)});
  round->limit = first.deadlines().after(probe.limit_us, [round] { round->end(false); });
  const auto answered = [round](ShardContext& home) {
    if (--round->open > 0 || home.is_stopped()) return;
    home.deadlines().cancel(round->limit);
    round->end(true);
  };
  for (std::size_t i = 0; i < shards; ++i)
    first.to_shard(i, [probe, shards, answered](ShardContext& at) {
      const std::size_t share = probe.load_bytes / shards;
      const ProbeCall call{.has_clients = probe.has_clients,
                           .shards = static_cast<std::uint32_t>(shards),
                           .answer_bytes = static_cast<std::uint32_t>(share),
                           .load = probe_load(at.number() == 0 ? std::max(share, kProbeBytesMin) : share)};
      at.raft().call(probe.to, encode_call(call), probe.limit_us,
                     [&at, answered](const std::optional<Slice>& answer) {
                       if (answer) at.to_shard(0, answered);
                     });
    });
}

void count_carried(ShardContext& first, NodeId other, std::function<void(std::uint64_t)> done) {
  struct Sum {  // used on shard 0 only
    std::size_t open = 0;
    std::function<void(std::uint64_t)> done;
    std::uint64_t bytes = 0;
  };
  const auto sum = std::make_shared<Sum>(Sum{first.shard_count(), std::move(done)});
  for (std::size_t i = 0; i < first.shard_count(); ++i)
    first.post_to_shard(i, [sum, other](ShardContext& at) {
      at.to_shard(0, [sum, bytes = at.raft().carried_bytes(other)](ShardContext& home) {
        sum->bytes += bytes;
        if (--sum->open == 0 && !home.is_stopped()) sum->done(sum->bytes);
      });
    });
}

void serve(ShardContext& at, ProbeCall call, CallDone<ProbeCall> done) {
  if (at.number() == 0 && call.has_clients) at.broker().link_watch().note_clients();
  const std::size_t next = at.number() + call.shards;
  if (next >= at.shard_count()) return done(ProbeCall::Answer{probe_load(call.answer_bytes)});
  CallDone<ProbeCall> back = [&at, done = std::move(done)](CallResult<ProbeCall> answer) mutable {
    at.executor().post(
        [answer = std::move(answer), done = std::move(done)]() mutable { done(std::move(answer)); });
  };
  at.post_to_shard(next, [call = std::move(call), back = std::move(back)](ShardContext& there) mutable {
    serve(there, std::move(call), std::move(back));
  });
}

}  // namespace kontiki::broker
