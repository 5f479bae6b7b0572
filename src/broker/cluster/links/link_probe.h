// Probes: calls that measure the links to another broker. A probe takes the link of each shard, so it waits behind the
// entries there, and for the threads of both brokers. The functions are called on shard 0, and `done` runs there.
#pragma once

#include "broker/cluster/peer_call.h"

#include <cstddef>
#include <cstdint>
#include <functional>

namespace kontiki::broker {

struct Probe {
  static constexpr std::size_t kLoadBytesMax = 8u << 20;

  NodeId to = {};
  std::size_t load_bytes = 0;  // in each direction, of all shards together
  std::int64_t limit_us = 0;
  bool has_clients = false;  // of this broker. The other broker then probes, too
};
// done(true): all shards have their answers within the limit.
void send_probe(ShardContext& first, const Probe& probe, std::function<void(bool)> done);
// The bytes that the present connections with that broker have carried, in both directions.
void count_carried(ShardContext& first, NodeId other, std::function<void(std::uint64_t)> done);

struct ProbeCall {
  static constexpr PeerCall kKind = PeerCall::kProbe;
  static constexpr bool kIsForAnyShard = true;
  struct Answer {
    Slice load = {};
    static void fields(auto& io, auto& self) { io.rest(self.load); }
  };
  bool has_clients = false;
  std::uint32_t shards =
      1;  // of the caller. The call also visits the receiver's shards that no link leads to
  std::uint32_t answer_bytes = 0;
  Slice load = {};

  static void fields(auto& io, auto& self) {
    io(self.has_clients, self.shards, self.answer_bytes);
    io.rest(self.load);
  }
  bool is_valid() const { return shards > 0 && answer_bytes <= Probe::kLoadBytesMax; }
};
void serve(ShardContext& at, ProbeCall call, CallDone<ProbeCall> done);

}  // namespace kontiki::broker
