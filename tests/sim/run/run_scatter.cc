// Run: a queue in which jobs wait for an hour all over the log. Its replicas must shrink to twice the waiting jobs,
// also one that loses its power or its disk meanwhile. A purge ends the jobs.

#include "broker/replicas/partition_host.h"
#include "sim/run/run.h"

#include <fmt/format.h>

#include <algorithm>

namespace kontiki::sim {
namespace {

constexpr const char* kScattered = "scattered";  // the topic and its group
// Two segments of waste may stay above the start. Beside them are the open one, and the headers of files.
constexpr std::uint64_t kSpareSegments = 5;
// A shard visits so many logs a second, or more if a round would take too long.
constexpr std::size_t kLogsVisitedPerSecond = 64;
constexpr std::size_t kRoundSecondsMax = 16;
// The queue needs several visits, and at some it finds no turn to save.
constexpr std::int64_t kVisitsMax = 8;

std::string files_of(SimDisk& disk, LogId id) {
  std::string text;
  for (const std::string& path : disk.files())
    if (path.contains(fmt::format("/groups/{}/", id.value)))
      text += fmt::format(" {} ({})", path.substr(path.rfind('/') + 1), disk.contents(path)->size());
  return text;
}

}  // namespace

bool Run::let_jobs_wait(const std::string& group) {
  return submit(metadata::SetGroupConfigs{.group = group,
                                          .set = {{"share.release.backoff.mode", "fixed"},
                                                  {"share.release.backoff.ms", "3600000"}},
                                          .remove = {}},
                "the back-off of a share group") &&
         run_for(kSecond);
}

std::string Run::what_takes_too_much_room(const Observer::Partition& group, std::int64_t waits_every) {
  if (!producers_.back()->finished()) return "the producer has not finished";
  const FoundLog& log = watch_.whole_logs.partition(group.key).log;
  const WholeLogs::Topic& topic = *watch_.whole_logs.topic(group.key.topic);
  const partition::Partition& state = watch_.held_jobs.state(group.key, log);
  const share::Window* window = state.share_groups().find(topic.groups.front());
  // A letter may wait for room on the disk.
  for (Offset at(1); at < state.high_watermark(); ++at) {
    const share::State now = window == nullptr ? share::State::kAvailable : window->part_from(at).state;
    // A job also backs off if its lock ends, because a leader has died with its answer or its verdict.
    if (now != share::State::kFinished && now != share::State::kBackingOff &&
        (window == nullptr || !ShareMember::waits(at.value, waits_every)))
      return fmt::format("offset {} is not finished", at.value);
  }
  std::size_t entry_bytes_max = 0;
  for (const Entry& entry : log.entries) entry_bytes_max = std::max(entry_bytes_max, entry.payload.size());
  const std::uint64_t unfinished = watch_.held_jobs.unfinished_bytes(group.key, log);
  const std::uint64_t bound = 2 * unfinished + kSpareSegments * (topic.segment_bytes + entry_bytes_max);
  for (const std::size_t i : group.replicas) {
    const broker::PartitionHost* host = cluster_.host(i, group.id);
    if (host == nullptr || host->partition().high_watermark() < state.high_watermark() ||
        host->replica()->next_offset() < state.high_watermark())
      return fmt::format("n{} is behind: {}", i, describe(group));
    if (const std::uint64_t bytes = observer_.segment_bytes(i, group); bytes > bound)
      return fmt::format("n{} has {} bytes of segments for {} bytes that are unfinished; at most {}:{}", i,
                         bytes, unfinished, bound, files_of(cluster_.node(i).disk(), group.id));
  }
  return {};
}

bool Run::shrink_and_purge(const std::string& topic, std::int64_t waits_every, std::int64_t limit_us) {
  const auto find = [&] {
    const auto all = observer_.groups();
    return *std::ranges::find(all, topic + "-0", &Observer::Partition::name);
  };
  std::string what = "no broker runs";
  for (std::int64_t waited_us = 0; !what.empty(); waited_us += kSecond) {
    if (waited_us >= limit_us) watch_.verdicts.stuck("disk bound", fmt::format("{}: {}", topic, what));
    if (!run_for(kSecond)) return false;
    if (cluster_.metadata() != nullptr) what = what_takes_too_much_room(find(), waits_every);
  }
  const LogId id = find().id;
  for (std::int64_t waited_us = 0; waited_us < kLivenessUs; waited_us += kSecond) {
    if (const auto i = cluster_.leader(id)) {
      const partition::Partition& state = cluster_.host(*i, id)->partition();
      if (state.deleted_below() == state.high_watermark()) return true;
      cluster_.node(*i).executor(cluster_.broker(*i).node().shard_of(id)).post([this, at = *i, id] {
        if (broker::PartitionHost* host = cluster_.host(at, id))
          host->delete_records(broker::PartitionHost::kAllRecords,
                               cluster_.broker(at).clock().monotonic_us() + kSecond,
                               [](kafka::ErrorCode, Offset) {});
      });
    }
    if (!run_for(kSecond)) return false;
  }
  watch_.verdicts.stuck("disk bound", topic + " cannot be purged");
  return false;
}

bool Run::scatter_waiting_jobs() {
  Prng prng(sim_.prng().next());
  const metadata::Configs configs{{"retention.unfinished", "true"}, {"retention.bytes", "0"}};
  if (!create_queue(kScattered, 1, configs, {kScattered}) || !set_up_share_group(kScattered, false) ||
      !let_jobs_wait(kScattered))
    return false;
  watch_.note("jobs wait all over a queue");
  SimNode& host = *client_nodes_.back();
  const Producer::Options producer{.number = static_cast<int>(producers_.size()),
                                   .topic = kScattered,
                                   .idempotent = true,
                                   .in_flight_max = 2,
                                   .pause_us = 40'000,
                                   .records_max = 1 + prng.below(8),
                                   .value_bytes_max = prng.chance(1, 2) ? 3'000u : 600u};
  producers_.push_back(std::make_unique<Producer>(host, bootstrap(), prng.next(), watch_, producer));
  producers_.back()->begin();
  const ShareMember::Options member{.number = static_cast<int>(share_members_.size()),
                                    .group = kScattered,
                                    .topics = {kScattered},
                                    .waits_every = static_cast<std::int64_t>(3 + prng.below(14))};
  share_members_.push_back(std::make_unique<ShareMember>(host, bootstrap(), prng.next(), watch_, member));
  share_members_.back()->begin();
  share_members_.back()->finish();
  if (!run_for(static_cast<std::int64_t>(prng.below(3 * kSecond)))) return false;

  const bool loses_disk = plan_.has(FaultKind::kReplaceDisk) && faults_.victim() < 3;
  const std::size_t away = loses_disk ? faults_.victim() : prng.below(std::min<std::size_t>(plan_.nodes, 3));
  watch_.note(fmt::format("fault: n{} loses its {}", away, loses_disk ? "disk" : "power"));
  cluster_.power_off(away);
  if (loses_disk) cluster_.node(away).disk().wipe();
  if (plan_.nodes < 3) faults_.restart(away);
  if (!run_for(5 * kSecond)) return false;
  producers_.back()->finish();
  faults_.restart(away);
  // This may cut the transfer short.
  const auto is_filling = [&] {
    const auto files = cluster_.node(away).disk().files();
    return std::ranges::any_of(files, [](const std::string& path) { return path.ends_with(".held"); });
  };
  if (prng.chance(1, 2) && run_until(is_filling, 3 * kSecond)) {
    watch_.note(fmt::format("fault: n{} loses its power", away));
    cluster_.power_off(away);
    faults_.restart(away);
  }
  const std::size_t logs = observer_.groups().size() / plan_.shards;
  const auto round_us = std::int64_t(std::min(logs / kLogsVisitedPerSecond, kRoundSecondsMax)) * kSecond;
  return shrink_and_purge(kScattered, member.waits_every, kLivenessUs + kVisitsMax * round_us) && settle();
}

}  // namespace kontiki::sim
