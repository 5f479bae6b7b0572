#include "broker/cluster/health/status_board.h"

#include "broker/cluster/cluster_node.h"
#include "broker/cluster/health/disk_watch.h"
#include "broker/cluster/health/finding_traits.h"
#include "multiraft/stall_watch.h"

#include <algorithm>
#include <memory>
#include <string>
#include <utility>

namespace kontiki::broker {
namespace {

constexpr std::int64_t kStatusRefreshUs = 1'000'000;

}  // namespace

void StatusBoard::begin() {
  began_us_ = broker_.clock().monotonic_us();
  round();
}

void StatusBoard::round() {
  ShardContext& shard = broker_.shard(0);
  shard.deadlines().after(kRoundUs, [this] { round(); });
  const auto has_left = [&](const auto& one) {
    return one.first != shard.self() && !shard.cluster().nodes().contains(one.first);
  };
  std::erase_if(reports_, has_left);
  std::erase_if(stalls_, has_left);
  ask_all(kPeerCallTimeoutUs, [this] {
    for (const auto& listener : listeners_) listener();
  });
}

void StatusBoard::refresh(env::Task done) {
  ask_all(kStatusRefreshUs, std::move(done));
}

void StatusBoard::ask_all(std::int64_t timeout_us, env::Task done) {
  ShardContext& shard = broker_.shard(0);
  std::vector<NodeId> asked{shard.self()};
  for (const NodeId other : shard.alive())
    if (other != shard.self() && shard.cluster().nodes().contains(other)) asked.push_back(other);
  struct Round {
    std::size_t open = 0;
    env::Task done;
  };
  const auto asking = std::make_shared<Round>(Round{asked.size(), std::move(done)});
  for (const NodeId other : asked)
    ask(other, timeout_us, [this, asking] {
      if (--asking->open == 0 && !broker_.shard(0).is_stopped()) asking->done();
    });
}

void StatusBoard::ask(NodeId other, std::int64_t timeout_us, env::Task done) {
  ShardContext& shard = broker_.shard(0);
  const std::int64_t asked_us = broker_.clock().monotonic_us();
  const auto known = reports_.find(other);
  ask_broker(
      shard, other, SettingsStatusCall{known == reports_.end() ? 0 : known->second.settings_checksum},
      [this, other, asked_us, done = std::move(done)](CallResult<SettingsStatusCall> answer) mutable {
        if (!answer) return done();
        if (other != broker_.options().node_id) take_told_traits(answer->status.findings, answer->traits);
        StatusReport& report = take(other, std::move(answer->status), asked_us);
        if (!answer->settings.empty()) {
          report.settings = std::move(answer->settings);
          report.settings_checksum = answer->checksum;
        }
        done();
      },
      timeout_us);
}

StatusReport& StatusBoard::take(NodeId other, BrokerStatus status, std::int64_t asked_us) {
  const std::int64_t now_us = broker_.clock().monotonic_us();
  if (status.stalled_ms > 0)
    stalls_[other] = now_us;
  else if (const auto stall = stalls_.find(other); stall != stalls_.end() && stall->second <= asked_us)
    stalls_.erase(stall);
  StatusReport& report = reports_[other];
  report.status = std::move(status);
  report.received_us = now_us;
  report.round_trip_us = now_us - asked_us;
  return report;
}

void StatusBoard::told_stall(NodeId broker) {
  if (broker_.shard(0).cluster().nodes().contains(broker)) stalls_[broker] = broker_.clock().monotonic_us();
}

const StatusReport* StatusBoard::fresh_report(NodeId broker) const {
  const auto at = reports_.find(broker);
  const bool is_fresh = at != reports_.end() && at->second.age_us(broker_.clock().monotonic_us()) <= kFreshUs;
  return is_fresh ? &at->second : nullptr;
}

std::vector<NodeId> StatusBoard::others_with(FindingKind kind) const {
  std::vector<NodeId> found;
  for (const auto& [other, report] : reports_)
    if (other != broker_.options().node_id && fresh_report(other) != nullptr &&
        std::ranges::count(report.status.findings, name_of(kind), &ReportedFinding::kind) > 0)
      found.push_back(other);
  return found;
}

bool StatusBoard::is_heard(NodeId broker) const {
  if (const StatusReport* its = fresh_report(broker);
      its != nullptr && its->status.stalled_ms >= multiraft::StallWatch::kHangsUs / 1000)
    return false;
  const std::vector<NodeId>& alive = broker_.shard(0).alive();
  return std::ranges::binary_search(alive, broker) || std::ranges::any_of(alive, [&](NodeId other) {
           const StatusReport* report = other == broker_.options().node_id ? nullptr : fresh_report(other);
           return report != nullptr && std::ranges::count(report->status.hears, broker) > 0;
         });
}

std::vector<NodeId> StatusBoard::reached() const {
  ShardContext& shard = broker_.shard(0);
  std::vector<NodeId> ids = shard.alive();
  std::erase_if(ids, [&](NodeId other) { return other != shard.self() && !shard.raft().reaches(other); });
  return ids;
}

BrokerStatus StatusBoard::own_status() const {
  const DiskWatch& watch = broker_.disk_watch();
  const DiskState disk{watch.space().total_bytes, watch.space().usable_bytes, watch.floors().little_bytes,
                       watch.room()};
  return {.disk_bytes = disk.total_bytes,
          .free_bytes = disk.free_bytes,
          .floor_bytes = disk.floor_bytes,
          .room = disk.room,
          .stalled_ms = broker_.shard(0).raft().stalled_us() / 1000,
          .running_ms = (broker_.clock().monotonic_us() - began_us_) / 1000,
          .hears = broker_.shard(0).alive(),
          .reaches = reached(),
          .findings = own_findings(disk)};
}

std::vector<ReportedFinding> StatusBoard::own_findings(const DiskState& disk) const {
  const ShardContext& shard = broker_.shard(0);
  std::vector<ReportedFinding> found;
  if (auto finding = disk_finding(shard.self(), disk)) found.push_back(std::move(*finding));
  std::string keyless;
  if (const auto& report_keys = shard.options().access.report_keys)
    for (const sasl::KeysReport& provider : report_keys())
      if (provider.keys == 0) keyless.append(keyless.empty() ? "" : ", ").append(provider.issuer);
  if (!keyless.empty()) found.push_back(keys_finding(shard.self(), keyless));
  for (const auto& [number, of_shard] : raised_)
    for (const auto& [finding, more] : of_shard) {
      ReportedFinding shown = reported(finding, shard.cluster());
      shown.more = more;
      const bool is_deleted = finding.log && shown.partition.topic.empty() && broker_.shards_open();
      if (!is_deleted) add_finding(found, std::move(shown));
    }
  return found;
}

void serve(ShardContext& at, StatusCall, CallDone<StatusCall> done) {
  done(at.broker().status_board().own_status());
}

void serve(ShardContext& at, TellStallCall call, CallDone<TellStallCall> done) {
  at.to_shard(0, [node = call.node](ShardContext& first) { first.broker().status_board().told_stall(node); });
  done({});
}

}  // namespace kontiki::broker
