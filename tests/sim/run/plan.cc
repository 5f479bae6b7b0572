#include "sim/run/plan.h"

#include "base/prng.h"

#include <fmt/format.h>

#include <algorithm>

namespace kontiki::sim {
namespace {

struct FaultRow {
  const char* name;
  bool allowed;
};
constexpr std::array<FaultRow, kFaultKinds> kTable{{
#define KONTIKI_SIM_FAULT(id, name, on) {name, on},
    KONTIKI_SIM_FAULTS(KONTIKI_SIM_FAULT)
#undef KONTIKI_SIM_FAULT
}};

template <typename T>
T one_of(Prng& prng, std::initializer_list<T> values) {
  return values.begin()[prng.below(values.size())];
}

// Small files and limits: in a minute everything rolls, is recycled, is full.
void draw_sizes(Prng& prng, multiraft::NodeOptions& node) {
  node.storage.wal_file_bytes = one_of<std::size_t>(prng, {16u << 10, 64u << 10, 256u << 10, 4u << 20});
  node.storage.wal_bytes_max = node.storage.wal_file_bytes * one_of<std::size_t>(prng, {2, 3, 8});
  node.storage.wal_batch_bytes_max = one_of<std::size_t>(prng, {8u << 10, 64u << 10, 16u << 20});
  node.storage.index_interval_bytes = one_of<std::size_t>(prng, {512, 4096, 16u << 10});
  node.storage.open_files_max = one_of<std::size_t>(prng, {4, 16, 256});
  node.storage.retention_rest_ms = 1'000;
  node.storage.kept_payload_bytes_min = one_of<std::size_t>(prng, {20, 128, 1024, 64u << 10});
  node.link_bytes_max = one_of<std::size_t>(prng, {64u << 10, 1u << 20, 64u << 20});
  node.uncommitted_bytes_max = one_of<std::size_t>(prng, {32u << 10, 1u << 20, 64u << 20});
  node.snapshot_bytes = one_of<std::size_t>(prng, {8u << 10, 128u << 10, 64u << 20});
  node.tick_us = one_of<std::int64_t>(prng, {25'000, 25'000, 50'000});
  node.catch_up_bytes_max = node.link_bytes_max / 32;
  node.paced_entries_min = 1;
  node.clock_window_ms = 10'000;
}

void draw_topics(Prng& prng, Plan& plan) {
  const std::size_t topics = 1 + prng.below(4);
  for (std::size_t i = 0; i < topics; ++i) {
    TopicPlan& topic = plan.topics.emplace_back();
    topic.name = fmt::format("t{}", i);
    topic.partitions = 1 + static_cast<std::int32_t>(prng.below(i == 0 ? 2 : 5));
    topic.replication =
        i == 0 ? std::min<std::size_t>(plan.nodes, 3) : 1 + prng.below(std::min<std::size_t>(plan.nodes, 5));
    topic.segment_bytes = one_of<std::int64_t>(prng, {2048, 16 << 10, 128 << 10, 1 << 30});
    topic.log_append_time = prng.chance(1, 4);
    if (i == 0 || !prng.chance(1, 3)) continue;
    topic.segment_bytes = one_of<std::int64_t>(prng, {2048, 16 << 10});
    if (prng.chance(1, 2)) {
      topic.retention_bytes = one_of<std::int64_t>(prng, {0, 10'000, 100'000});
    } else {
      topic.retention_ms = one_of<std::int64_t>(prng, {1'000, 20'000});
    }
  }
}

// A few kinds, or many; each at its own rate.
void draw_faults(Prng& prng, Plan& plan) {
  const std::uint64_t share = one_of<std::uint64_t>(prng, {15, 35, 60});
  // Later kinds have dice of their own.
  for (std::size_t kind = 0; kind <= static_cast<std::size_t>(FaultKind::kReplaceDisk); ++kind) {
    const bool on = prng.chance(share, 100);
    const auto every = one_of<std::int64_t>(prng, {3'000'000, 8'000'000, 20'000'000});
    if (on && kTable[kind].allowed) plan.every_us[kind] = every;
  }
  const std::size_t minority = (plan.nodes - 1) / 2;
  plan.ill_max = std::max<std::size_t>(1, one_of<std::size_t>(prng, {minority, minority, plan.nodes}));
}

// Of their own dice: so a seed without groups is what it was before there were any.
void draw_groups(Plan& plan) {
  Prng prng(plan.seed ^ 0x67726f757073ull);
  plan.groups = prng.below(3);
  plan.members = 1 + prng.below(4);
}

// Of their own dice, too.
void draw_pieces(Plan& plan) {
  Prng prng(plan.seed ^ 0x706965636573ull);
  plan.node.snapshot_piece_bytes = one_of<std::size_t>(prng, {50, 500, 512u << 10});
}

// Likewise.
void draw_compaction(Plan& plan) {
  Prng prng(plan.seed ^ 0x636f6d70616374ull);
  if (!prng.chance(1, 3)) return;
  plan.topics.push_back({.name = "compacted",
                         .partitions = 1 + static_cast<std::int32_t>(prng.below(2)),
                         .replication = 1 + prng.below(std::min<std::size_t>(plan.nodes, 3)),
                         .segment_bytes = one_of<std::int64_t>(prng, {2048, 16 << 10}),
                         .compacted = true});
  plan.keyed_producers = 1 + prng.below(2);
  plan.compaction_keys = one_of<std::size_t>(prng, {3, 5, 1000});
}

// Likewise.
void draw_transactions(Plan& plan) {
  Prng prng(plan.seed ^ 0x7472616e73616374ull);
  if (prng.chance(1, 2)) plan.transactors = 1 + prng.below(3);
  if (prng.chance(1, 2)) plan.first_transaction_epoch = static_cast<std::int16_t>(32'766 - prng.below(30));
}

// Likewise: topics with very many partitions for what a shard does at once.
void draw_parts(Plan& plan) {
  Prng prng(plan.seed ^ 0x7061727473ull);
  plan.node.replicas_at_once = one_of<std::size_t>(prng, {1, 2, 5, 256});
  plan.admin_partitions_max = one_of<std::uint64_t>(prng, {3, 3, 3, 200});
}

// Likewise.
void draw_names(Plan& plan) {
  Prng prng(plan.seed ^ 0x6e616d6573ull);
  if (prng.chance(1, 4))
    plan.every_us[static_cast<std::size_t>(FaultKind::kLostName)] =
        one_of<std::int64_t>(prng, {5'000'000, 15'000'000});
}

// Likewise.
void draw_starts(Plan& plan) {
  Prng prng(plan.seed ^ 0x737461727473ull);
  const auto set = [&](FaultKind kind, std::int64_t every_us) {
    plan.every_us[static_cast<std::size_t>(kind)] = every_us;
  };
  if (prng.chance(1, 3)) set(FaultKind::kClockAtStart, one_of<std::int64_t>(prng, {5'000'000, 15'000'000}));
  if (prng.chance(1, 4)) set(FaultKind::kOldCopy, 1'000'000);
}

// Likewise.
void draw_shares(Plan& plan) {
  Prng prng(plan.seed ^ 0x736861726573ull);
  if (!prng.chance(1, 2)) return;
  plan.pause_us = std::max<std::int64_t>(plan.pause_us, 40'000);  // the checkers follow each record
  plan.share_groups = 1 + prng.below(2);
  plan.share_members = 1 + prng.below(4);
  if (prng.chance(1, 3)) plan.old_brokers = 1 + prng.below(plan.nodes);
  plan.moves = prng.chance(2, 3);
}

// The backlog that fills a disk has to be several times as large as the write-ahead logs.
bool has_small_wal(const Plan& plan) {
  return plan.node.storage.wal_bytes_max * plan.shards <= 600u << 10;
}

// Likewise.
void draw_queues(Plan& plan) {
  Prng prng(plan.seed ^ 0x717565756573ull);
  if (plan.share_groups > 0 && prng.chance(2, 3))
    plan.jobs = {
        .keeps_unfinished = prng.chance(3, 4),
        .retention = one_of<const char*>(prng, {"retention.bytes", "retention.ms", "retention.finished.ms"})};
  if (plan.moves && has_small_wal(plan) && prng.chance(2, 3))
    plan.every_us[static_cast<std::size_t>(FaultKind::kDiskStaysFull)] = 1'000'000;
  plan.has_queue = plan.jobs && prng.chance(2, 3);
  plan.scatters = (plan.moves || plan.jobs) && Prng(plan.seed ^ 0x68656c64ull).chance(1, 2);
  plan.has_pipelines = plan.share_groups > 0 && plan.old_brokers == 0 && prng.chance(3, 4);
}

// The racks have dice of their own.
void draw_racks(Plan& plan) {
  Prng prng(plan.seed ^ 0x7261636b73ull);
  if (prng.chance(1, 2)) plan.racks = 2 + prng.below(2);
}

// Likewise.
void draw_seeds(Plan& plan) {
  Prng prng(plan.seed ^ 0x7365656473ull);
  plan.seeds = prng.chance(1, 3) ? 1 + prng.below(plan.nodes) : plan.nodes;
  if (prng.chance(1, 3)) plan.every_us[static_cast<std::size_t>(FaultKind::kOtherFlags)] = 8'000'000;
  if (plan.has(FaultKind::kReplaceDisk) && prng.chance(2, 3))
    plan.every_us[static_cast<std::size_t>(FaultKind::kTwin)] = 8'000'000;
}

// The faults of brokers that are half alive have dice of their own.
void draw_half_alive(Plan& plan) {
  Prng prng(plan.seed ^ 0x68616c66ULL);
  const auto draw = [&](FaultKind kind, std::uint64_t one_in) {
    const auto every_us = one_of<std::int64_t>(prng, {8'000'000, 20'000'000});
    if (prng.chance(1, one_in)) plan.every_us[static_cast<std::size_t>(kind)] = every_us;
  };
  draw(FaultKind::kBandwidth, 4);
  draw(FaultKind::kLargePackets, 4);
  draw(FaultKind::kClockStep, 8);
  draw(FaultKind::kLasting, 3);
}

// The read cache has dice of its own, too.
void draw_read_cache(Plan& plan) {
  Prng prng(plan.seed ^ 0x6361636865ULL);
  plan.node.storage.read_cache_bytes = one_of<std::size_t>(prng, {0, 0, 64U << 10, 4U << 20});
}

bool loses_data(const Plan& plan) {
  return plan.has(FaultKind::kDamage) || plan.has(FaultKind::kReplaceDisk) || plan.has(FaultKind::kOldCopy);
}

// Healing has dice of its own. It is drawn after all faults that take data.
void draw_healing(Plan& plan) {
  Prng prng(plan.seed ^ 0x6865616cULL);
  if (plan.nodes < 3 || prng.chance(1, 4)) return;
  plan.heal_after_ms = one_of<std::int64_t>(prng, {1'000, 2'000, 5'000});
  if (!loses_data(plan) && prng.chance(3, 4))
    plan.every_us[static_cast<std::size_t>(FaultKind::kDeath)] =
        one_of<std::int64_t>(prng, {4'000'000, 10'000'000});
}

// The scrub has dice of its own.
void draw_scrub(Plan& plan) {
  Prng prng(plan.seed ^ 0x7363727562ULL);
  plan.scrub_every_ms = one_of<std::int64_t>(prng, {3'000, 10'000, 30'000, 600'000});
  if (plan.nodes >= 3 && prng.chance(1, 3))
    plan.every_us[static_cast<std::size_t>(FaultKind::kRot)] =
        one_of<std::int64_t>(prng, {1'000'000, 4'000'000});
}

}  // namespace

const char* name_of(FaultKind kind) {
  return kTable[static_cast<std::size_t>(kind)].name;
}

Plan draw_plan(std::uint64_t seed) {
  Prng prng(seed ^ 0x706c616eull);
  Plan plan;
  plan.seed = seed;
  plan.nodes = one_of<std::size_t>(prng, {1, 2, 3, 3, 3, 3, 4, 5, 5, 7});
  plan.shards = 1 + prng.below(3);
  draw_sizes(prng, plan.node);
  draw_topics(prng, plan);
  plan.producers = 2 + prng.below(4);
  plan.consumers = 1 + prng.below(2);
  plan.admins = prng.below(3);
  plan.pause_us = one_of<std::int64_t>(prng, {10'000, 40'000, 150'000});
  plan.safety_us = one_of<std::int64_t>(prng, {20'000'000, 40'000'000, 80'000'000});
  draw_faults(prng, plan);
  const bool any_forgets = std::any_of(plan.topics.begin(), plan.topics.end(),
                                       [](const TopicPlan& topic) { return topic.forgets(); });
  plan.deleters = any_forgets && prng.chance(2, 3) ? 1 : 0;
  draw_groups(plan);
  draw_pieces(plan);
  draw_compaction(plan);
  draw_transactions(plan);
  draw_seeds(plan);
  draw_racks(plan);
  draw_names(plan);
  draw_starts(plan);
  draw_parts(plan);
  draw_shares(plan);
  draw_queues(plan);
  draw_read_cache(plan);
  draw_half_alive(plan);
  draw_healing(plan);
  draw_scrub(plan);
  plan.changes_retention = Prng(seed ^ 0x72657461696eULL).chance(1, 3);
  plan.settle();
  return plan;
}

bool Plan::set_fault(std::string_view name, std::int64_t every_s) {
  for (std::size_t kind = 0; kind < kFaultKinds; ++kind) {
    if (name != kTable[kind].name) continue;
    every_us[kind] = every_s * 1'000'000;
    return true;
  }
  return false;
}

void Plan::settle() {
  if (has_damage())
    scrub_every_ms = std::min<std::int64_t>(scrub_every_ms, 6'000);  // the audit waits for two rounds
  // A twin takes the data of a node, as a replaced disk does.
  if (has(FaultKind::kTwin) && !has(FaultKind::kReplaceDisk))
    every_us[static_cast<std::size_t>(FaultKind::kReplaceDisk)] = safety_us;
  if (has(FaultKind::kDiskStaysFull)) {  // it may have been turned on by hand
    share_groups = std::max<std::size_t>(share_groups, 1);
    share_members = std::max<std::size_t>(share_members, 1);
    pause_us = std::max<std::int64_t>(pause_us, 40'000);
    moves = true;
    if (!has_small_wal(*this)) {
      node.storage.wal_file_bytes = 64u << 10;
      node.storage.wal_bytes_max = 3 * node.storage.wal_file_bytes;
    }
  }
  // What never expires here does so after a day, which a clock that is wrong must not bring about.
  if (has(FaultKind::kClockAtStart))
    for (TopicPlan& topic : topics)
      if (!topic.forgets()) topic.retention_ms = kLongRetentionMs;
  // A death beside the loss of another node's data could take a majority.
  if (loses_data(*this)) every_us[static_cast<std::size_t>(FaultKind::kDeath)] = 0;
  if (has(FaultKind::kDeath) && heal_after_ms == 0) heal_after_ms = 2'000;
  if (!loses_data(*this) && !has(FaultKind::kDeath)) return;
  nodes = std::max<std::size_t>(nodes, 3);
  replication_min = 3;
  for (TopicPlan& topic : topics) topic.replication = std::max(topic.replication, replication_min);
}

std::string Plan::text() const {
  std::int32_t partitions = 0;
  for (const TopicPlan& topic : topics) partitions += topic.partitions;
  std::string out = fmt::format(
      "{} nodes, {} of them seeds, of {} shards, {} topics, {} partitions, {} producers, {} consumers, {} "
      "admins, {} deleters, "
      "{} groups of {}, {} transactors, {} share groups of {}, {} old brokers; "
      "faults:",
      nodes, seeds, shards, topics.size(), partitions, producers + keyed_producers, consumers, admins,
      deleters, groups, members, transactors, share_groups, share_members, old_brokers);
  if (heal_after_ms != 0) out = fmt::format("healing after {} s, {}", heal_after_ms / 1000, out);
  if (changes_retention) out = "changing retention, " + out;
  if (scatters) out = "scattered jobs, " + out;
  if (racks != 0) out = fmt::format("{} racks, {}", racks, out);
  for (std::size_t kind = 0; kind < kFaultKinds; ++kind)
    if (every_us[kind] > 0) out += fmt::format(" {}/{}s", kTable[kind].name, every_us[kind] / 1'000'000);
  return out;
}

}  // namespace kontiki::sim
