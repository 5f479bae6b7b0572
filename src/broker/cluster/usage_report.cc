#include "broker/cluster/usage_report.h"

#include "broker/cluster/backlog.h"
#include "broker/cluster/cluster_shard.h"
#include "broker/replicas/coordinator_host.h"
#include "broker/replicas/transaction_host.h"
#include "metadata/names.h"

#include <algorithm>
#include <memory>
#include <tuple>
#include <utility>

namespace kontiki::broker {
namespace {

constexpr std::size_t kReportedOffsetsMax = 100'000;  // further committed offsets count as unknown
constexpr const char* kOthersLabel = "(others)";      // no topic can have this name

// Goes from shard to shard, and belongs to one at a time.
struct UsageReport {
  Usage usage;
  std::vector<Backlog> backlogs;  // the tag is a position in usage.lags
  std::move_only_function<void(Usage)> done;
};

// The oldest topics have series of their own. So all brokers choose the same ones, and a new topic displaces none.
void choose_topics(const ClusterShard& at, Usage& usage) {
  std::vector<std::pair<LogId, const std::string*>> by_age;
  for (const auto& [name, topic] : at.cluster().topics())
    if (!metadata::is_internal_topic(name)) by_age.emplace_back(topic.partitions.front().log_id, &name);
  const std::size_t count = std::min(by_age.size(), at.options().metrics_topics_max);
  std::nth_element(by_age.begin(), by_age.begin() + static_cast<std::ptrdiff_t>(count), by_age.end());
  for (std::size_t i = 0; i < count; ++i) usage.topics[*by_age[i].second];
}

void add_topics(ClusterShard& at, Usage& usage) {
  const auto series_of = [&](const std::string& name) -> TopicMetrics& {
    const auto own = usage.topics.find(name);
    return own != usage.topics.end() ? own->second : usage.topics[kOthersLabel];
  };
  for (const auto& [name, topic] : at.cluster().topics()) {
    if (metadata::is_internal_topic(name)) continue;
    TopicMetrics& series = series_of(name);
    if (const auto counted = at.topic_metrics().find(topic.id); counted != at.topic_metrics().end())
      series.add(counted->second);
    for (const metadata::PartitionInfo& partition : topic.partitions)
      if (ReplicaHost* host = at.replica(partition.log_id))
        series.size_bytes += host->replica()->size_bytes();
  }
}

void add_offsets(const ClusterShard& at, const std::string& name, const group::Group& group,
                 UsageReport& report) {
  std::vector<GroupLag>& lags = report.usage.lags;
  for (const auto& [partition, committed] : group.offsets) {
    const metadata::PartitionInfo* info = at.cluster().partition(partition.topic, partition.partition);
    if (info == nullptr || committed.offset.value < 0) continue;
    if (report.backlogs.size() == kReportedOffsetsMax) {
      ++report.usage.unknown_lags;
      continue;
    }
    if (lags.empty() || lags.back().topic != partition.topic || lags.back().group != name)
      lags.push_back({.group = name, .topic = partition.topic});
    report.backlogs.push_back({.tag = static_cast<std::uint32_t>(lags.size() - 1),
                               .partition = info->log_id,
                               .offset = committed.offset});
  }
}

std::span<const metadata::PartitionInfo> coordinators_in(const ClusterShard& at, std::string_view name) {
  const metadata::Topic* topic = at.cluster().topic(name);
  return topic == nullptr ? std::span<const metadata::PartitionInfo>() : topic->partitions;
}

void add_coordinators(ClusterShard& at, UsageReport& report) {
  for (const auto& partition : coordinators_in(at, metadata::kGroupsTopic))
    if (const CoordinatorHost* host = at.coordinator(partition.log_id); host != nullptr && host->serves())
      for (const auto& [name, group] : host->groups().all()) add_offsets(at, name, group, report);
  std::int64_t& oldest_ms = report.usage.oldest_transaction_ms;
  for (const auto& partition : coordinators_in(at, metadata::kTransactionsTopic))
    if (const TransactionHost* host = at.transaction_host(partition.log_id);
        host != nullptr && host->serves())
      for (const auto& [id, one] : host->transactions().all())
        if (one.state == transaction::State::kOngoing || is_decided(one.state))
          oldest_ms = std::max(oldest_ms, at.clock().wall_ms() - one.begin_ms);
}

void add_backlogs(const std::vector<Backlog>& backlogs, std::size_t series_max, Usage& usage) {
  std::vector<GroupLag>& lags = usage.lags;
  for (const Backlog& one : backlogs) {
    if (one.age_ms < 0) ++usage.unknown_lags;
    if (one.messages >= 0 && one.tag < lags.size()) lags[one.tag].add(one.messages, one.age_ms);
  }
  std::ranges::sort(lags, {}, [](const GroupLag& lag) { return std::tie(lag.group, lag.topic); });
  if (lags.size() <= series_max) return;
  GroupLag others{.group = kOthersLabel, .topic = kOthersLabel};
  for (const GroupLag& lag : std::span(lags).subspan(series_max))
    if (lag.messages >= 0) others.add(lag.messages, lag.age_ms);
  lags.resize(series_max);
  lags.push_back(std::move(others));
}

void finish_report(ClusterShard& home, UsageReport report) {
  const std::vector<Backlog> questions = std::move(report.backlogs);
  find_backlogs(home, questions,
                [&home, report = std::move(report)](const std::vector<Backlog>& found) mutable {
                  add_backlogs(found, home.options().metrics_groups_max, report.usage);
                  report.done(std::move(report.usage));
                });
}

void continue_report(ClusterShard& at, UsageReport report) {
  if (!at.is_stopped()) {
    add_topics(at, report.usage);
    add_coordinators(at, report);
  }
  at.post_to_shard((at.number() + 1) % at.shard_count(),
                   [report = std::move(report)](ClusterShard& next) mutable {
                     (next.number() == 0 ? finish_report : continue_report)(next, std::move(report));
                   });
}

}  // namespace

void report_usage(ClusterShard& home, std::move_only_function<void(Usage)> done) {
  UsageReport report{.usage = {}, .backlogs = {}, .done = std::move(done)};
  choose_topics(home, report.usage);
  continue_report(home, std::move(report));
}

}  // namespace kontiki::broker
