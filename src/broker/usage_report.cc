#include "broker/usage_report.h"

#include "broker/cluster/health/group_lags.h"
#include "broker/queue/job_counts.h"
#include "broker/queue/share_offsets.h"
#include "broker/replicas/coordinator_host.h"
#include "broker/replicas/replicas.h"
#include "broker/replicas/transaction_host.h"
#include "broker/shard/shard_context.h"
#include "kafka/codec.h"
#include "kafka/messages/consumer_protocol.h"
#include "metadata/names.h"

#include <algorithm>
#include <memory>
#include <numeric>
#include <set>
#include <string>
#include <tuple>
#include <utility>

namespace kontiki::broker {
namespace {

constexpr std::size_t kReportedOffsetsMax = 100'000;  // further partitions count as unknown
constexpr const char* kOthersLabel = "(others)";      // no topic can have this name

// A group that has had no member and no commit for so long has no lag, so it fires no alert.
constexpr std::int64_t kAbandonedGroupMs = 7 * 86'400'000LL;
// Groups that were last used in the same hour rank alike, so their series do not come and go.
constexpr std::int64_t kGroupRankMs = 3'600'000;

// Goes round the shards twice, and belongs to one at a time. The second round adds the groups without members, so these
// get only the room that is left.
struct UsageReport {
  Usage usage;
  std::move_only_function<void(Usage)> done;
  std::vector<std::string> groups = {};
  std::vector<Readings> readings = {};         // of each of `groups`
  std::vector<std::int64_t> ranks = {};        // likewise; the lowest get the series
  std::vector<std::size_t> share_groups = {};  // places in `groups`
  std::size_t offsets = 0;  // in `readings`; a share group counts as one before it is asked
  bool is_second_round = false;
  std::set<std::string> in_use = {};  // a group may lose its members between the rounds
};

// The oldest topics have series of their own. So all brokers choose the same ones, and a new topic displaces none.
void choose_topics(const ShardContext& at, Usage& usage) {
  std::vector<std::pair<LogId, const std::string*>> by_age;
  for (const auto& [name, topic] : at.cluster().topics())
    if (!metadata::is_internal_topic(name)) by_age.emplace_back(topic.partitions.front().log_id, &name);
  const std::size_t count = std::min(by_age.size(), at.options().metrics_topics_max);
  std::nth_element(by_age.begin(), by_age.begin() + static_cast<std::ptrdiff_t>(count), by_age.end());
  for (std::size_t i = 0; i < count; ++i) usage.topics[*by_age[i].second];
}

// The counts of a topic without a series of its own move into the shard's sum. So that sum does not fall when the topic is
// deleted or gets a series.
void add_topics(ShardContext& at, Usage& usage) {
  for (const auto& [name, topic] : at.cluster().topics()) {
    if (metadata::is_internal_topic(name)) continue;
    const auto own = usage.topics.find(name);
    TopicMetrics& series = own != usage.topics.end() ? own->second : usage.topics[kOthersLabel];
    const auto counted = at.topic_metrics().find(topic.id);
    if (counted != at.topic_metrics().end() && own != usage.topics.end())
      series.add(counted->second);
    else if (counted != at.topic_metrics().end())
      at.other_topics_metrics().add(std::exchange(counted->second, {}));
    for (const metadata::PartitionInfo& partition : topic.partitions)
      if (ReplicaHost* host = at.replicas().replica(partition.log_id))
        series.size_bytes += host->replica()->size_bytes();
  }
  const TopicMetrics& others = at.other_topics_metrics();
  if (others.produced_bytes + others.refused_messages + others.fetched_bytes > 0)
    usage.topics[kOthersLabel].add(others);
}

void add_assigned_topics(const metadata::Cluster& cluster, const group::Group& group, Readings& readings) {
  for (const auto& [id, consumer] : group.consumers)
    for (const auto& [topic_id, partitions] : consumer.assigned)
      if (const metadata::Topic* topic = cluster.topic(topic_id)) readings[topic->name];
  if (group.protocol_type != group::kConsumerProtocolType) return;
  for (const auto& [id, member] : group.members)
    if (const auto assignment = kafka::decode_embedded<kafka::ConsumerProtocolAssignment>(member.assignment))
      for (const auto& one : assignment->assigned_partitions)
        if (!one.partitions.empty() && cluster.topic(one.topic) != nullptr) readings[one.topic];
}

void add_group(ShardContext& at, const std::string& name, const group::Group& group, UsageReport& report) {
  const bool is_share = group.protocol_type == group::kShareProtocolType;
  // The workers of a share group need not be its members.
  const bool is_idle = !is_share && group.state == group::State::kEmpty;
  if (is_idle != report.is_second_round || report.in_use.contains(name)) return;
  if (!is_idle) report.in_use.insert(name);
  const std::int64_t idle_ms =
      is_idle ? std::max<std::int64_t>(at.clock().wall_ms() - group.last_use_ms(), 0) : 0;
  if (idle_ms > kAbandonedGroupMs) return;
  const std::size_t offsets = is_share ? 1 : group.offsets.size();
  if (report.offsets + offsets > kReportedOffsetsMax) {
    report.usage.unknown_lags += offsets;
    return;
  }
  report.offsets += offsets;
  if (is_share) report.share_groups.push_back(report.groups.size());
  report.groups.push_back(name);
  report.ranks.push_back(is_idle ? 1 + idle_ms / kGroupRankMs : 0);
  Readings& readings = report.readings.emplace_back();
  add_assigned_topics(at.cluster(), group, readings);
  for (const auto& [partition, committed] : group.offsets)
    if (committed.offset.value >= 0)
      readings[partition.topic].positions[partition.partition].offset = committed.offset.value;
}

std::span<const metadata::PartitionInfo> coordinators_in(const ShardContext& at, std::string_view name) {
  const metadata::Topic* topic = at.cluster().topic(name);
  return topic == nullptr ? std::span<const metadata::PartitionInfo>() : topic->partitions;
}

void add_coordinators(ShardContext& at, UsageReport& report) {
  for (const auto& partition : coordinators_in(at, metadata::kGroupsTopic))
    if (const CoordinatorHost* host = at.replicas().coordinator(partition.log_id);
        host != nullptr && host->serves())
      for (const auto& [name, group] : host->groups().all()) add_group(at, name, group, report);
  std::int64_t& oldest_ms = report.usage.oldest_transaction_ms;
  for (const auto& partition : coordinators_in(at, metadata::kTransactionsTopic))
    if (const TransactionHost* host = at.replicas().transaction_host(partition.log_id);
        host != nullptr && host->serves())
      host->for_each([&](const std::string&, const transaction::Transaction& one) {
        if (one.state == transaction::State::kOngoing || is_decided(one.state))
          oldest_ms = std::max(oldest_ms, at.clock().wall_ms() - one.begin_ms);
      });
}

void add_lags(const std::vector<Readings>& found, std::size_t series_max, UsageReport& report) {
  const std::vector<std::string>& groups = report.groups;
  Usage& usage = report.usage;
  std::vector<GroupLag>& lags = usage.lags;
  std::vector<std::size_t> by_rank(groups.size());
  std::ranges::iota(by_rank, std::size_t{0});
  std::ranges::sort(by_rank, {}, [&](std::size_t i) { return std::tie(report.ranks[i], groups[i]); });
  for (const std::size_t i : by_rank)
    for (const auto& [topic, reading] : found[i]) {
      usage.unknown_lags += reading.unknown;
      if (reading.unknown > 0 || !reading.messages.empty())
        lags.push_back({groups[i], topic, reading.lag.messages_at_least(), reading.lag.age_ms_at_least()});
    }
  if (lags.size() <= series_max) return;
  GroupLag others{.group = kOthersLabel, .topic = kOthersLabel};
  for (const GroupLag& lag : std::span(lags).subspan(series_max))
    if (lag.messages >= 0) others.add(lag.messages, lag.age_ms);
  lags.resize(series_max);
  lags.push_back(std::move(others));
}

void finish_report(ShardContext& home, UsageReport report) {
  std::vector<Readings> readings = std::move(report.readings);
  find_lags(home, std::move(readings), kReportedOffsetsMax,
            [&home, report = std::move(report)](const std::vector<Readings>& found) mutable {
              add_lags(found, home.options().metrics_groups_max, report);
              report.done(std::move(report.usage));
            });
}

// The positions of share groups stand in the partitions, so their leaders are asked first.
void add_share_positions(ShardContext& home, UsageReport unfinished) {
  const auto report = std::make_shared<UsageReport>(std::move(unfinished));
  const auto open = std::make_shared<std::size_t>(report->share_groups.size() + 1);
  const auto one_done = [&home, report, open] {
    if (--*open == 0) finish_report(home, std::move(*report));
  };
  for (const std::size_t place : report->share_groups) {
    const ShareOffsetsCall call{
        .kind = ShareOffsetsCall::Kind::kDescribe, .group = report->groups[place], .partitions = {}};
    ask_share_offsets(home, call, [&home, report, place, one_done](const std::vector<ShareOffset>& offsets) {
      for (const ShareOffset& one : offsets) {
        const auto ref = home.cluster().partition(one.partition);
        if (!ref) continue;
        Readings& readings = report->readings[place];
        if (one.error == kafka::ErrorCode::kNone && one.start != kNoOffset)
          readings[ref->topic->name].positions[ref->partition] = {one.start.value, one.lag};
      }
      // A partition that did not answer has an unknown position, if the group reads its topic.
      for (const ShareOffset& one : offsets) {
        const auto ref = home.cluster().partition(one.partition);
        if (!ref || one.error == kafka::ErrorCode::kNone) continue;
        if (const auto reading = report->readings[place].find(ref->topic->name);
            reading != report->readings[place].end())
          reading->second.positions.try_emplace(ref->partition);
        else
          ++report->usage.unknown_lags;
      }
      one_done();
    });
  }
  one_done();
}

void continue_report(ShardContext& at, UsageReport report) {
  if (!at.is_stopped() && !report.is_second_round) {
    add_topics(at, report.usage);
    add_queue_usage(at, report.usage, kOthersLabel);
    add_subscription_usage(at, report.usage, kOthersLabel);
  }
  if (!at.is_stopped()) add_coordinators(at, report);
  at.post_to_shard(
      (at.number() + 1) % at.shard_count(), [report = std::move(report)](ShardContext& next) mutable {
        const bool is_complete = next.number() == 0 && std::exchange(report.is_second_round, true);
        (is_complete ? add_share_positions : continue_report)(next, std::move(report));
      });
}

}  // namespace

void report_usage(ShardContext& home, std::move_only_function<void(Usage)> done) {
  UsageReport report{.usage = {}, .done = std::move(done)};
  choose_topics(home, report.usage);
  continue_report(home, std::move(report));
}

}  // namespace kontiki::broker
