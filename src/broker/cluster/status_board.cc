#include "broker/cluster/status_board.h"

#include "broker/cluster/cluster_node.h"
#include "broker/cluster/disk_watch.h"

#include <algorithm>
#include <memory>
#include <utility>

namespace kontiki::broker {

void StatusBoard::begin() {
  began_us_ = broker_.clock().monotonic_us();
  round();
}

void StatusBoard::round() {
  ShardContext& shard = broker_.shard(0);
  shard.deadlines().after(kRoundUs, [this] { round(); });
  const auto& nodes = shard.cluster().nodes();
  std::erase_if(reports_,
                [&](const auto& one) { return one.first != shard.self() && !nodes.contains(one.first); });
  std::vector<NodeId> asked{shard.self()};
  if (shard.cluster().level() >= metadata::kLevelOfStatus)
    for (const NodeId other : shard.alive())
      if (other != shard.self() && nodes.contains(other)) asked.push_back(other);
  const auto open = std::make_shared<std::size_t>(asked.size());
  for (const NodeId other : asked)
    ask(other, [this, open] {
      if (--*open > 0 || broker_.shard(0).is_stopped()) return;
      for (const auto& listener : listeners_) listener();
    });
}

void StatusBoard::ask(NodeId other, const std::function<void()>& done) {
  const std::int64_t asked_us = broker_.clock().monotonic_us();
  ask_broker(broker_.shard(0), other, StatusCall{},
             [this, other, asked_us, done](CallResult<StatusCall> status) {
               if (status) {
                 const std::int64_t now_us = broker_.clock().monotonic_us();
                 const std::int64_t ahead_ms =
                     status->wall_ms - (broker_.clock().wall_ms() - (now_us - asked_us) / 2000);
                 reports_[other] = {std::move(*status), now_us, now_us - asked_us, ahead_ms};
               }
               done();
             });
}

const StatusReport* StatusBoard::fresh_report(NodeId broker) const {
  const auto at = reports_.find(broker);
  const bool is_fresh = at != reports_.end() && at->second.age_us(broker_.clock().monotonic_us()) <= kFreshUs;
  return is_fresh ? &at->second : nullptr;
}

bool StatusBoard::is_heard(NodeId broker) const {
  const std::vector<NodeId>& alive = broker_.shard(0).alive();
  return std::ranges::binary_search(alive, broker) || std::ranges::any_of(alive, [&](NodeId other) {
           const StatusReport* report = other == broker_.options().node_id ? nullptr : fresh_report(other);
           return report != nullptr && std::ranges::count(report->status.hears, broker) > 0;
         });
}

BrokerStatus StatusBoard::own_status() const {
  const DiskWatch& disk = broker_.disk_watch();
  return {.disk_bytes = disk.space().total_bytes,
          .free_bytes = disk.space().usable_bytes,
          .floor_bytes = disk.floors().little_bytes,
          .room = disk.room(),
          .running_ms = (broker_.clock().monotonic_us() - began_us_) / 1000,
          .wall_ms = broker_.clock().wall_ms(),
          .hears = broker_.shard(0).alive()};
}

void serve(ShardContext& at, StatusCall, CallDone<StatusCall> done) {
  done(at.broker().status_board().own_status());
}

}  // namespace kontiki::broker
