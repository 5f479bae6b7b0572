#include "sim/run/observer.h"

#include "broker/queue/share_host.h"
#include "broker/replicas/coordinator_host.h"
#include "broker/replicas/partition_host.h"
#include "broker/replicas/transaction_host.h"
#include "multiraft/loss/contradicted_copy.h"
#include "multiraft/shard_parts.h"
#include "sim/check/replay.h"
#include "storage/wal/wal_scan.h"

#include <fmt/format.h>
#include <xxhash.h>

#include <algorithm>
#include <utility>

namespace kontiki::sim {
namespace {

constexpr std::size_t kObservedBytes = 1u << 20;

class Undisturbed {
 public:
  explicit Undisturbed(SimDisk& disk) : disk_(disk) { disk_.suspend_faults(true); }
  ~Undisturbed() { disk_.suspend_faults(false); }
  Undisturbed(const Undisturbed&) = delete;
  Undisturbed& operator=(const Undisturbed&) = delete;

 private:
  SimDisk& disk_;
};

// A spare file may have lost a sector that the broker has not written again yet. A start would set the shard aside
// for that, and have it repaired, so the copy holds nothing to compare.
bool has_unreadable_file(env::Disk& disk, const std::string& folder) {
  const auto names = disk.list(folder);
  return names && std::ranges::any_of(*names, [&](const std::string& name) {
           const auto read = storage::read_whole_file(disk, folder + "/" + name);
           return name.ends_with(".wal") && !read && read.error().code == storage::ErrorCode::kUnreadable;
         });
}

// Only the bucket has the older records of a tiered partition.
Offset local_start(const broker::PartitionHost& host) {
  return host.partition().is_tiered() ? std::max(host.log_start(), host.replica()->first_offset())
                                      : host.log_start();
}

std::string replay_coordinator(const FoundLog& log, const broker::CommandHost& host) {
  if (const auto* groups = dynamic_cast<const broker::CoordinatorHost*>(&host))
    return replay_groups(log, groups->groups());
  return replay_transactions(log, dynamic_cast<const broker::TransactionHost&>(host).transactions());
}

// A member saves an offered snapshot first, and its log begins anew with the next flush. In between, the disk has the old log.
void finish_installation(FoundLog& log, const LogStart& live_start) {
  const auto is_start = [&](const Entry& entry) {
    return entry.header.index == live_start.index && entry.header.term == live_start.term;
  };
  const bool is_replaced = live_start.index > log.start.index && std::ranges::none_of(log.entries, is_start);
  if (!is_replaced || !log.snapshot || log.snapshot->applied < live_start.index) return;
  log.start = live_start;
  log.entries.clear();
}

}  // namespace

std::vector<Observer::Partition> Observer::groups() {
  std::vector<Partition> all;
  const metadata::Cluster* cluster = cluster_.metadata();
  if (cluster == nullptr) return all;
  for (const auto& [name, topic] : cluster->topics())
    for (std::size_t p = 0; p < topic.partitions.size(); ++p) {
      Partition group{.id = topic.partitions[p].log_id,
                      .key = {topic.id, static_cast<std::int32_t>(p)},
                      .name = fmt::format("{}-{}", name, p),
                      .replicas = {}};
      for (const NodeId id : topic.partitions[p].replicas)
        if (const auto i = cluster_.node_of(id)) group.replicas.push_back(*i);
      all.push_back(std::move(group));
    }
  return all;
}

void Observer::sample_metadata() {
  for (std::size_t i = 0; i < cluster_.size(); ++i) {
    if (!may_observe(i)) continue;
    for (std::size_t s = 0; s < cluster_.broker(i).shard_count(); ++s) {
      const metadata::Cluster& cluster = cluster_.broker(i).shard(s).cluster();
      Index& seen = metadata_seen_[{i, cluster_.life(i), s}];
      if (cluster.applied() == seen) continue;
      const std::string who = fmt::format("n{} shard {}", i, s);
      if (cluster.applied() < seen)
        watch_.judge("metadata history", who + " has gone back to an earlier state of the metadata");
      seen = cluster.applied();
      const Slice state = cluster.snapshot();
      watch_.judge("metadata agreement",
                   watch_.metadata.observe(seen, XXH3_64bits(state.data(), state.size()), who));
    }
  }
}

// A replica that went and came back begins anew. Which of its lives it is in shows in the metadata that its
// broker follows.
std::uint64_t Observer::membership(std::size_t i, LogId log_id) const {
  broker::Broker& broker = cluster_.broker(i);
  const auto ref = broker.shard(broker.node().shard_of(log_id)).cluster().partition(log_id);
  const metadata::Membership* membership = ref ? ref->info().membership(cluster_.id(i)) : nullptr;
  return membership == nullptr ? 0 : membership->since;
}

void Observer::sample_watermarks() {
  for (const Partition& group : groups())
    for (const std::size_t i : group.replicas) {
      broker::PartitionHost* host = may_observe(i) ? cluster_.host(i, group.id) : nullptr;
      if (host == nullptr || host->replica() == nullptr) continue;
      watch_.judge("high watermark",
                   watch_.watermarks.observe({.log_id = group.id,
                                              .node = i,
                                              .life = cluster_.life(i) << 32 | membership(i, group.id),
                                              .term = host->replica()->term(),
                                              .serves = host->serves(),
                                              .high_watermark = host->partition().high_watermark(),
                                              .log_start = host->log_start()}));
    }
}

// Also of nodes that are paused, and of those that the metadata names no longer.
void Observer::sample_applied() {
  for (const Partition& group : groups()) {
    Index applied;
    bool is_shared = false;
    for (std::size_t i = 0; i < cluster_.size(); ++i)
      if (const broker::PartitionHost* host = cluster_.host(i, group.id)) {
        applied = std::max(applied, host->partition().applied());
        is_shared |= !host->partition().share_groups().is_empty();
      }
    if (is_shared) watch_.lock_ends.sampled(group.key, applied, sim_.now_us());
  }
}

void Observer::find_queues() {
  for (const Partition& group : groups()) {
    const WholeLogs::Topic* topic = watch_.whole_logs.topic(group.key.topic);
    if (topic == nullptr) continue;
    if (std::ranges::count(queues_, group.id, &Queue::id) == 0)
      queues_.push_back({group.id, group.key, &watch_.whole_logs.partition(group.key), topic->segment_bytes});
  }
}

void Observer::sample_queues(bool are_clocks_right) {
  for (std::size_t i = 0; i < cluster_.size(); ++i) {
    if (!cluster_.runs(i) || !cluster_.node(i).owns_stream(sim_.scheduler().current_stream())) continue;
    watch_.expiry.clock_shows(cluster_.node(i).clock().wall_ms(),
                              SimClock::kWallStartMs + sim_.now_us() / 1000);
    for (const Queue& queue : queues_) sample_queue(i, queue, are_clocks_right);
  }
}

void Observer::sample_queue(std::size_t i, const Queue& queue, bool are_clocks_right) {
  const LogId id = queue.id;
  WholeLogs::Partition& whole = *queue.whole;
  broker::PartitionHost* host = cluster_.host(i, id);
  if (host == nullptr || host->replica() == nullptr) return;
  multiraft::Replica& replica = *host->replica();
  // No topic setting makes segments smaller than 1 MiB, and a partition of a run seldom gets that much. Retention would
  // hardly cut a log in the middle, so a replica gets its size from here, before its first entry.
  if (queue.segment_bytes > 0) replica.set_segment_bytes(queue.segment_bytes);
  const Index last = std::min(replica.applied(), replica.core().commit());
  if (whole.applied_us.size() < last.value) whole.applied_us.resize(last.value, sim_.now_us());
  if (replica.state.damaged) return;
  const LogStart start = replica.log_start();
  while (start.index <= whole.last() && whole.last() < last) {
    multiraft::Node& node = cluster_.broker(i).node();
    const Undisturbed quiet(cluster_.node(i).disk());
    const auto entries =
        node.shard(node.shard_of(id)).parts().store->read(id, whole.last() + 1, last, kObservedBytes);
    if (!entries) break;  // another replica has them, or the audit complains
    const std::int64_t now_ms = SimClock::kWallStartMs + sim_.now_us() / 1000;
    for (const Entry& entry : *entries)
      WholeLogs::committed(whole, entry, are_clocks_right ? std::optional(now_ms) : std::nullopt);
  }
  WholeLogs::seen(whole, i, replica.applied(), replica.first_offset(), start.next_offset);
}

// A replica may have a snapshot of its state that is ahead of its log, after it lost what it had not synced:
// then entries come again, and until then what stands in their place is not committed.
std::string Observer::read(std::size_t i, const Partition& group, Offset& from, Offset to, Log* log) {
  broker::PartitionHost* host = cluster_.host(i, group.id);
  const std::string who = fmt::format("n{}", i);
  const Undisturbed quiet(cluster_.node(i).disk());
  if (std::string what = judge_held(i, group); !what.empty()) return what;
  if (std::string what = read_held(i, group, from, log); !what.empty()) return what;
  while (from < to) {
    // Its snapshot may also tell of deletions that its log has yet to come to.
    if (log == nullptr && from >= host->replica()->next_offset()) return {};
    const auto entries = host->replica()->read_from_offset(from, kObservedBytes);
    if (!entries)
      return fmt::format("{} on {}: cannot read offset {}: {}", group.name, who, from.value,
                         entries.error().message);
    const raft::Core& core = host->replica()->core();
    if (log == nullptr && (entries->empty() || entries->front().header.index > core.commit())) return {};
    if (entries->empty())
      return fmt::format("{} on {}: nothing at offset {} below the high watermark {}", group.name, who,
                         from.value, to.value);
    for (const Entry& entry : *entries) {
      if (log == nullptr && entry.header.index > core.commit()) return {};
      const bool compacted = watch_.compacts(group.key.topic);
      const auto facts = facts_of(entry.payload.bytes(), compacted);
      if (!facts || facts->base != entry.header.base_offset ||
          facts->count != static_cast<std::int32_t>(entry.header.offset_count))
        return fmt::format("{} on {}: entry {} does not hold the batch that its header speaks of", group.name,
                           who, entry.header.index.value);
      if (facts->base > from || facts->end() <= from)
        return fmt::format("{} on {}: {} where offset {} was due", group.name, who, facts->text(),
                           from.value);
      if (!compacted) {
        watch_.judge("log agreement", watch_.logs.observe(group.id, entry.header, facts->bytes, who));
        watch_.seen(group.key, *facts, who);
      }
      if (log != nullptr) log->batches.emplace(facts->base, *facts);
      if (log != nullptr) log->payloads.push_back(entry.payload);
      from = facts->end();
      if (from >= to) break;
    }
  }
  return {};
}

void Observer::sample_logs() {
  for (const Partition& group : groups())
    for (const std::size_t i : group.replicas) {
      broker::PartitionHost* host = may_observe(i) ? cluster_.host(i, group.id) : nullptr;
      if (host == nullptr || host->replica() == nullptr) continue;
      Offset& seen = log_seen_[{i, cluster_.life(i), group.id}];
      seen = std::max(seen, local_start(*host));
      std::string what = read(i, group, seen, host->partition().high_watermark(), nullptr);
      if (watch_.exemptions.grant(Exemption::kSampleOfDamagedLog, damage_expected_ && !what.empty()))
        continue;
      watch_.judge("log agreement", std::move(what));
    }
}

std::string Observer::read_log(std::size_t i, const Partition& group, Log& log) {
  broker::PartitionHost* host = cluster_.host(i, group.id);
  if (host == nullptr || host->replica() == nullptr)
    return fmt::format("{} has no replica on n{}", group.name, i);
  log.start = local_start(*host);
  log.whole_from = std::max(log.start, host->replica()->log_start().next_offset);
  log.end = host->partition().high_watermark();
  Offset from = log.start;
  return read(i, group, from, log.end, &log);
}

std::string Observer::replay(std::size_t i) {
  const auto disk = cluster_.node(i).disk().clone(sim_.prng().next());
  disk->power_loss();
  for (std::size_t s = 0; s < cluster_.broker(i).shard_count(); ++s) {
    const bool is_damaged =
        damage_expected_ && has_unreadable_file(*disk, fmt::format("/data/shard-{}/wal", s));
    if (watch_.exemptions.grant(Exemption::kReplayOfDamagedWal, is_damaged)) continue;
    SimExecutor executor(sim_.scheduler());
    SimClock clock(sim_.scheduler());
    auto store = storage::Store::open(*disk, executor, clock, "/data/shard-" + std::to_string(s),
                                      cluster_.options_of(i).node.storage);
    if (!store) return fmt::format("n{} shard {} cannot be opened again: {}", i, s, store.error().message);
    const std::string what = replay(i, s, **store);
    executor.kill();
    disk->crash_process();
    if (!what.empty()) return what;
  }
  return {};
}

std::string Observer::replay(std::size_t i, std::size_t shard, storage::Store& store) {
  broker::Broker& broker = cluster_.broker(i);
  std::vector<Partition> all = groups();
  if (shard == 0) all.push_back({.id = kMetadataLog, .key = {}, .name = "metadata", .replicas = {i}});
  for (const Partition& group : all) {
    const bool here = std::find(group.replicas.begin(), group.replicas.end(), i) != group.replicas.end();
    if (!here || broker.node().shard_of(group.id) != shard) continue;
    std::string what;
    auto log = found_log(store, group.id, what);
    if (log) finish_installation(*log, cluster_.member(i, group.id)->log_start());
    const auto* coordinator = cluster_.coordinator(i, group.id);
    if (log && group.id == kMetadataLog) {
      what = replay_metadata(*log, broker.shard(0).cluster());
    } else if (log && coordinator != nullptr) {
      what = replay_coordinator(*log, *coordinator);
    } else if (log) {
      what = replay_partition(*log, cluster_.host(i, group.id)->partition());
      if (watch_.whole_logs.topic(group.key.topic) == nullptr)
        watch_.judge("share groups", watch_.shares.judge(group.key, *log));
    }
    if (!what.empty()) return fmt::format("{} on n{}: {}", group.name, i, what);
  }
  return {};
}

void Observer::sample_shares() {
  for (const Partition& group : groups())
    for (const std::size_t i : group.replicas) {
      broker::PartitionHost* host = may_observe(i) ? cluster_.host(i, group.id) : nullptr;
      const broker::ShareHost* sharing = host == nullptr ? nullptr : host->share_if_any();
      const std::string what = sharing == nullptr ? "" : sharing->broken_invariant();
      if (!what.empty()) watch_.judge("share groups", fmt::format("{} on n{}: {}", group.name, i, what));
    }
}

void Observer::sample_cores() {
  std::vector<Partition> all = groups();
  all.push_back({.id = kMetadataLog, .key = {}, .name = "metadata", .replicas = {}});
  for (std::size_t i = 0; i < cluster_.size(); ++i) all.back().replicas.push_back(i);
  for (const Partition& group : all) {
    std::vector<const raft::Core*> cores;
    for (const std::size_t i : group.replicas) {
      multiraft::Replica* member = may_observe(i) ? cluster_.member(i, group.id) : nullptr;
      if (member != nullptr) cores.push_back(&member->core());
      if (member != nullptr && multiraft::is_contradicted(*member))
        watch_.judge("raft invariants", fmt::format("{}: a leader has contradicted n{}", group.name, i));
    }
    const std::string what = invariants_[group.id].observe(cores);
    if (!what.empty()) watch_.judge("raft invariants", fmt::format("{}: {}", group.name, what));
  }
}

}  // namespace kontiki::sim
