#include "world.h"

#include <gtest/gtest.h>

#include <functional>

namespace kontiki::multiraft::test {
namespace {

TEST(Cluster, ElectsALeaderAndAppliesProposalsInOrderOnEveryNode) {
  World world(1);
  world.start_all({kLog});
  const int leader = world.wait_for_leader(kLog);
  std::vector<std::string> sent;
  for (int i = 0; i < 300; ++i) {  // past 127 and 255
    sent.push_back(fmt::format("message {}", i));
    ASSERT_TRUE(world.propose(leader, kLog, sent.back()));
    if (i % 7 == 0) world.simulation.run_for(100);
  }
  ASSERT_TRUE(world.wait_for_count(kLog, sent.size()));
  for (auto& [id, host] : world.hosts) {
    EXPECT_EQ(host->machines.at(kLog)->applied_texts, sent) << "node " << id;
    EXPECT_EQ(host->replicas.at(kLog)->next_offset(), Offset(300));
  }
}

TEST(Cluster, NothingIsCommittedBeforeAMajorityHasSynced) {
  World world(2);
  world.start_all({kLog});
  const int leader = world.wait_for_leader(kLog);
  for (int id : {7, 11, 42})
    if (id != leader) world.machine_of(id).disk().hold_syncs();
  ASSERT_TRUE(world.propose(leader, kLog, "held"));
  world.simulation.run_for(100'000);
  for (auto& [id, host] : world.hosts) EXPECT_EQ(host->machines.at(kLog)->count, 0u) << "node " << id;
  for (int id : {7, 11, 42}) world.machine_of(id).disk().release_syncs();
  EXPECT_TRUE(world.wait_for_count(kLog, 1));
}

TEST(Cluster, CommitNeedsNoSyncOfTheLeaderItself) {
  World world(3);
  world.start_all({kLog});
  const int leader = world.wait_for_leader(kLog);
  world.machine_of(leader).disk().hold_syncs();
  ASSERT_TRUE(world.propose(leader, kLog, "followers are enough"));
  EXPECT_TRUE(world.wait_for_count(kLog, 1, 1'000'000));
}

TEST(Cluster, AKilledLeaderIsReplacedAtOnceAndCatchesUpAfterItsRestart) {
  World world(4);
  world.start_all({kLog});
  const int old_leader = world.wait_for_leader(kLog);
  for (int i = 0; i < 50; ++i) ASSERT_TRUE(world.propose(old_leader, kLog, fmt::format("a{}", i)));
  ASSERT_TRUE(world.wait_for_count(kLog, 50));
  world.crash(old_leader);
  const std::int64_t died_us = world.simulation.now_us();
  const int new_leader = world.wait_for_leader(kLog);
  EXPECT_NE(new_leader, old_leader);
  EXPECT_LT(world.simulation.now_us() - died_us, 300'000) << "a broken connection should be enough to notice";
  for (int i = 0; i < 50; ++i) ASSERT_TRUE(world.propose(new_leader, kLog, fmt::format("b{}", i)));
  world.restart(old_leader);
  EXPECT_TRUE(world.wait_for_count(kLog, 100));
  world.expect_same_everywhere(kLog);
}

// What a dead leader had sent before must not make anybody follow it again.
TEST(Cluster, ALeaderKilledUnderLoadIsReplacedWhateverWasOnItsWay) {
  for (std::uint64_t seed = 100; seed < 160; ++seed) {
    World world(seed);
    // Connections of one pair of nodes break at different times, so that one still delivers when another is
    // gone.
    sim::LinkOptions uneven;
    uneven.slow_per_million = 300'000;
    uneven.slow_max_us = 30'000;
    world.simulation.network().set_all_links(uneven);
    world.start_all({LogId(1), LogId(2)});
    for (std::uint64_t g = 1; g <= 2; ++g) world.wait_for_leader(LogId(g));
    const int leader = world.leader(LogId(1));
    for (int i = 0; i < 40; ++i) {
      for (auto& [id, host] : world.hosts)
        for (std::uint64_t g = 1; g <= 2; ++g)
          if (host->replicas.at(LogId(g))->is_leader()) world.propose(id, LogId(g), std::string(2000, 'x'));
      world.simulation.run_for(30 + static_cast<std::int64_t>(seed));
    }
    world.crash(leader);
    const std::int64_t died_us = world.simulation.now_us();
    for (std::uint64_t g = 1; g <= 2; ++g) world.wait_for_leader(LogId(g));
    EXPECT_LT(world.simulation.now_us() - died_us, 1'000'000) << "seed " << seed;
  }
}

TEST(Cluster, ASilentLeaderIsReplaced) {
  World world(5);
  world.start_all({kLog});
  const int old_leader = world.wait_for_leader(kLog);
  world.power_off(old_leader);
  const std::int64_t died_us = world.simulation.now_us();
  world.wait_for_leader(kLog);
  EXPECT_LT(world.simulation.now_us() - died_us, 2'000'000);
}

TEST(Cluster, NothingCommittedIsLostWhenAllNodesLosePowerAtOnce) {
  for (std::uint64_t seed = 1; seed <= 20; ++seed) {
    World world(seed);
    world.start_all({kLog});
    const int leader = world.wait_for_leader(kLog);
    std::uint64_t sent = 0;
    while (world.host(leader).machines.at(kLog)->count < 40) {
      if (world.propose(leader, kLog, fmt::format("message {}", sent))) ++sent;
      world.simulation.run_for(50 + static_cast<std::int64_t>(seed) * 10);
    }
    const auto committed = world.host(leader).machines.at(kLog)->applied_texts;
    for (int id : {7, 11, 42}) world.power_off(id);
    for (int id : {42, 7, 11}) world.restart(id);
    world.wait_for_leader(kLog);
    ASSERT_TRUE(world.wait_for_count(kLog, committed.size())) << "seed " << seed;
    for (auto& [id, host] : world.hosts) {
      auto texts = host->machines.at(kLog)->applied_texts;
      ASSERT_GE(texts.size(), committed.size());
      texts.resize(committed.size());
      EXPECT_EQ(texts, committed) << "node " << id << " seed " << seed;
    }
  }
}

TEST(Cluster, AMajorityIsEnoughToStart) {
  World world(6);
  world.log_ids = {kLog};
  world.start(42);
  world.simulation.run_for(3'000'000);
  EXPECT_EQ(world.leader(kLog), 0);
  world.start(7);
  EXPECT_NE(world.wait_for_leader(kLog), 0);
}

TEST(Cluster, AnIsolatedLeaderStepsDownAndRejoinsWithoutHarm) {
  World world(7);
  world.start_all({kLog});
  const int old_leader = world.wait_for_leader(kLog);
  world.simulation.network().isolate(World::name(old_leader));
  ASSERT_TRUE(world.propose(old_leader, kLog, "never committed"));
  ASSERT_TRUE(world.simulation.run_until(
      [&] { return !world.host(old_leader).replicas.at(kLog)->is_leader(); }, 5'000'000));
  const int new_leader = world.wait_for_leader(kLog);
  ASSERT_TRUE(world.propose(new_leader, kLog, "committed"));
  world.simulation.network().heal_all();
  ASSERT_TRUE(world.wait_for_count(kLog, 1));
  world.simulation.run_for(3'000'000);
  for (auto& [id, host] : world.hosts)
    EXPECT_EQ(host->machines.at(kLog)->applied_texts, std::vector<std::string>{"committed"}) << "node " << id;
}

TEST(Cluster, GroupsShareOneFlush) {
  World world(8, {7}, 1);
  std::vector<LogId> replicas;
  for (std::uint64_t i = 1; i <= 100; ++i) replicas.emplace_back(i);
  world.start_all(replicas);
  for (LogId log_id : replicas) world.wait_for_leader(log_id);
  world.simulation.run_for(1'000'000);
  const auto syncs = world.machine_of(7).disk().counters().syncs;
  for (LogId log_id : replicas) ASSERT_TRUE(world.propose(7, log_id, "x"));
  for (LogId log_id : replicas) ASSERT_TRUE(world.wait_for_count(log_id, 1));
  EXPECT_LE(world.machine_of(7).disk().counters().syncs - syncs, 2u);
}

// While the store moves entries to segments it flushes by itself; what such a flush has taken is not durable
// yet.
TEST(Cluster, NothingAppliedIsLostWhilePowerFailsDuringTheStoresOwnFlush) {
  for (std::uint64_t seed = 1; seed <= 3; ++seed) {
    World world(seed, {7}, 1);
    world.base_options.storage.wal_file_bytes = 16 << 10;
    world.base_options.storage.wal_bytes_max = 32 << 10;
    world.start_all({kLog});
    world.wait_for_leader(kLog);
    const Recorder& machine = *world.host(7).machines.at(kLog);
    sim::SimNode& node = world.machine_of(7);
    node.disk().set_sync_delay_us(100, 600);
    std::int64_t propose_us = world.simulation.now_us();
    Index seen = machine.applied;
    for (int proposed = 0; proposed < 250;) {
      if (world.simulation.now_us() >= propose_us) {
        ASSERT_TRUE(world.propose(7, kLog, std::string(1000, 'x')));
        ++proposed;
        propose_us = world.simulation.now_us() + 50 + proposed * 37 % 150;
      }
      if (!world.simulation.step()) world.simulation.run_for(10);
      if (machine.applied == seen) continue;
      seen = machine.applied;
      auto disk = node.disk().clone(seed * 1000 + seen.value);
      disk->power_loss();
      auto store = storage::Store::open(*disk, node.executor(0), node.clock(), "/data/shard-0",
                                        world.base_options.storage);
      ASSERT_TRUE(store) << store.error().message;
      const auto found = (*store)->take_recovered();
      ASSERT_EQ(found.size(), 1u);
      ASSERT_GE(found[0].last, seen) << "seed " << seed;
    }
  }
}

TEST(Cluster, AnIdleGroupCostsNothing) {
  World world(10);
  std::vector<LogId> replicas;
  for (std::uint64_t i = 1; i <= 50; ++i) replicas.emplace_back(i);
  world.start_all(replicas);
  for (LogId log_id : replicas) world.wait_for_leader(log_id);
  world.simulation.run_for(3'000'000);
  const auto bytes = world.simulation.network().bytes_delivered();
  const auto syncs = world.machine_of(7).disk().counters().syncs;
  world.simulation.run_for(10'000'000);
  // Heartbeats only: 6 directed pairs x 10 a second x 10 s x 13 bytes.
  EXPECT_LE(world.simulation.network().bytes_delivered() - bytes, 6u * 101 * 21);
  EXPECT_EQ(world.machine_of(7).disk().counters().syncs, syncs);
  for (auto& [id, host] : world.hosts)
    for (auto& [log_id, member] : host->replicas)
      EXPECT_FALSE(member->core().needs_tick()) << id << " " << log_id.value;
}

// Over a slow link a message takes longer than a peer may be silent.
TEST(Cluster, WhatIsOnItsWayForSecondsIsASignOfLife) {
  World world(41, {7, 11, 42}, 1);  // heartbeats take the same link
  world.start_all({kLog});
  const int leader = world.wait_for_leader(kLog);
  world.simulation.run_for(1'000'000);
  const auto changes = [&] {
    int sum = 0;
    for (const auto& [id, host] : world.hosts) sum += host->node_changes;
    return sum;
  };
  const int before = changes();
  world.simulation.network().set_all_links({.bytes_per_second = 200'000});
  ASSERT_TRUE(world.propose(leader, kLog, std::string(600'000, 'x')));
  ASSERT_TRUE(world.wait_for_count(kLog, 1));
  EXPECT_EQ(changes(), before) << "somebody was taken for dead";
  EXPECT_EQ(world.leader(kLog), leader);
}

// A member is away until the log that it needs is cut, and comes back; `before_it_is_back` is called between,
// with the number of the leader's host and of its own.
void bring_back_by_snapshot(World& world, const std::function<void(int leader, int away)>& before_it_is_back,
                            Origin origin = Origin::kLost) {
  world.base_options.storage.wal_file_bytes = 16 << 10;
  world.base_options.storage.wal_bytes_max = 64 << 10;
  world.base_options.storage.segment_bytes = 16 << 10;
  world.base_options.snapshot_bytes = 32 << 10;
  world.start_all({kLog});
  int leader = world.wait_for_leader(kLog);
  const int away = leader == 7 ? 11 : 7;
  world.crash(away);
  for (auto& [id, host] : world.hosts) {
    host->replicas.at(kLog)->set_segment_bytes(16 << 10);
    host->replicas.at(kLog)->set_retention({.bytes = 64 << 10, .time_ms = -1});
  }
  std::uint64_t sent = 0;
  for (int round = 0; round < 200; ++round) {
    leader = world.wait_for_leader(kLog);
    for (int i = 0; i < 5; ++i)
      if (world.propose(leader, kLog, std::string(1000, static_cast<char>('a' + i)))) ++sent;
    ASSERT_TRUE(world.wait_for_count(kLog, sent));
    world.simulation.run_for(50'000);
  }
  ASSERT_GT(world.host(leader).replicas.at(kLog)->log_start().index, Index(100))
      << "retention did not cut the log";
  before_it_is_back(leader, away);
  world.restart(away, origin);
  ASSERT_TRUE(world.wait_for_count(kLog, sent, 3'000'000)) << "something was lost and only missed much later";
  ASSERT_TRUE(world.propose(world.wait_for_leader(kLog), kLog, "after"));
  ASSERT_TRUE(world.wait_for_count(kLog, sent + 1));
  world.expect_same_everywhere(kLog);
  EXPECT_GT(world.host(away).machines.at(kLog)->start.index, Index(100));
  // And again after losing power.
  world.power_off(away);
  world.restart(away);
  ASSERT_TRUE(world.wait_for_count(kLog, sent + 1));
  world.expect_same_everywhere(kLog);
}

TEST(Cluster, AMemberWhoseLogWasCutAwayGetsASnapshotAndThenTheRest) {
  World world(11);
  bring_back_by_snapshot(world, [](int, int) {});
}

TEST(Cluster, ALargeSnapshotComesInPieces) {
  World world(11);
  world.ballast_bytes = 100'000;
  world.base_options.snapshot_piece_bytes = 7'000;
  bring_back_by_snapshot(world, [](int, int) {});
}

// Each time the leader asks its member anew how far it is, and pieces or answers are lost.
TEST(Cluster, ALargeSnapshotArrivesThoughConnectionsBreak) {
  World world(11);
  world.ballast_bytes = 100'000;
  world.base_options.snapshot_piece_bytes = 100;  // it takes longer than from one break to the next
  bring_back_by_snapshot(world, [&](int leads, int away) {
    for (std::int64_t ms = 100; ms <= 500; ms += 100)
      world.machine_of(leads).executors()[0]->schedule(ms * 1000, [&world, leads, away] {
        world.simulation.network().break_connections(World::name(leads), World::name(away));
      });
  });
}

TEST(Cluster, ASnapshotThatCannotBeReadForAMomentIsSentLater) {
  World world(11);
  int leader = 0;
  bring_back_by_snapshot(world, [&](int leads, int) {
    leader = leads;
    for (std::uint64_t n = 1; n <= 3; ++n)
      world.machine_of(leads).disk().fail_nth(sim::DiskOp::kRead, n, env::DiskError::kIo, "/snapshot");
  });
  EXPECT_TRUE(world.host(leader).replicas.at(kLog)->is_leader()) << "a read that failed is no damage";
}

TEST(Cluster, ASnapshotThatCannotBeReadCostsItsReceiverNothing) {
  World world(5);
  bring_back_by_snapshot(world, [&](int, int away) {
    world.restart(away);
    const Replica& member = *world.host(away).replicas.at(kLog);
    world.host(away).machines.at(kLog)->can_read = false;
    const auto had = member.core().last_index();
    world.simulation.run_for(3'000'000);
    EXPECT_EQ(member.core().last_index(), had);
    EXPECT_FALSE(member.core().in_doubt());
    for (const auto& path : world.machine_of(away).disk().files())
      EXPECT_FALSE(path.ends_with("/snapshot")) << path;
    world.crash(away);
  });
}

// It would refuse the snapshots of an older term for ever, and its pre-votes find no grant: its log is
// behind.
TEST(Cluster, ALeaderLearnsFromTheReceiverOfItsSnapshotThatItsTermIsOver) {
  World world(11);
  const auto be_of_a_later_term = [&](int leads, int away) {
    const Term now = world.host(leads).replicas.at(kLog)->term();
    world.machine_of(away).disk().wipe();
    world.memberships[kLog][away] = Membership{.since = 0, .term = now + 5};
    // The third member would take the term from a pre-vote, and tell the leader.
    world.simulation.network().cut(World::name(away), World::name(7 + 11 + 42 - leads - away));
    world.restart(away, Origin::kNew);
    world.simulation.run_for(3'000'000);
    EXPECT_GE(world.host(leads).replicas.at(kLog)->term(), now + 5);
    world.crash(away);
    world.simulation.network().heal_all();
  };
  bring_back_by_snapshot(world, be_of_a_later_term, Origin::kNew);
}

TEST(Cluster, CallsReachOtherNodesAndEndWhenTheyDie) {
  World world(12);
  world.start_all({kLog});
  world.wait_for_leader(kLog);
  std::optional<std::optional<Slice>> answer;
  world.host(7).node->call(NodeId(42), Slice::copy_of("hello"), 1'000'000,
                           [&](auto got) { answer = std::move(got); });
  world.simulation.run_for(100'000);
  ASSERT_TRUE(answer && *answer);
  EXPECT_EQ((*answer)->text(), "hello on shard 0");
  answer.reset();
  world.crash(42);
  world.host(7).node->call(NodeId(42), Slice::copy_of("hello"), 1'000'000,
                           [&](auto got) { answer = std::move(got); });
  world.simulation.run_for(100'000);
  ASSERT_TRUE(answer.has_value());
  EXPECT_FALSE(answer->has_value());
  EXPECT_EQ(world.host(7).node->alive(), (std::vector<NodeId>{NodeId(7), NodeId(11)}));
}

TEST(Cluster, ANodeWithOtherSeedsOrAnothersIdIsRefused) {
  World world(13);
  world.log_ids = {kLog};
  world.start(7);
  world.start(11);
  world.base_options.seeds_hash = 99;
  world.start(42);
  world.wait_for_leader(kLog);
  world.simulation.run_for(2'000'000);
  EXPECT_EQ(world.host(7).node->alive(), (std::vector<NodeId>{NodeId(7), NodeId(11)}));
  EXPECT_EQ(world.host(42).node->alive(), (std::vector<NodeId>{NodeId(42)}));
}

// Random crashes, power losses and partitions: what one member applied, all apply, at the same index.
TEST(Cluster, CommittedEntriesSurviveRandomFaults) {
  for (std::uint64_t seed = 1; seed <= 15; ++seed) {
    World world(seed * 1000);
    world.start_all({LogId(1), LogId(2)});
    Prng prng(seed);
    std::map<LogId, std::map<Index, std::string>> committed;
    std::uint64_t sent = 0;
    const auto note = [&] {
      for (auto& [id, host] : world.hosts)
        for (auto& [log_id, machine] : host->machines) {
          // Without snapshots the n-th payload applied is the same everywhere.
          for (std::size_t i = 0; i < machine->applied_texts.size(); ++i) {
            auto [at, fresh] = committed[log_id].try_emplace(Index(i + 1), machine->applied_texts[i]);
            ASSERT_EQ(at->second, machine->applied_texts[i]) << "seed " << seed << " node " << id;
          }
        }
    };
    for (int round = 0; round < 60; ++round) {
      for (std::uint64_t g = 1; g <= 2; ++g)
        for (auto& [id, host] : world.hosts)
          if (host->replicas.at(LogId(g))->is_leader())
            world.propose(id, LogId(g), fmt::format("m{}", sent++));
      world.simulation.run_for(static_cast<std::int64_t>(prng.below(60'000)));
      note();
      const int victim = std::vector<int>{7, 11, 42}[prng.below(3)];
      const auto dice = prng.below(10);
      if (!world.hosts.contains(victim)) {
        world.restart(victim);
      } else if (dice == 0) {
        world.crash(victim);
      } else if (dice == 1) {
        world.power_off(victim);
      } else if (dice == 2) {
        world.simulation.network().isolate(World::name(victim));
      } else if (dice == 3) {
        world.simulation.network().heal_all();
      }
    }
    world.simulation.network().heal_all();
    for (int id : {7, 11, 42})
      if (!world.hosts.contains(id)) world.restart(id);
    for (std::uint64_t g = 1; g <= 2; ++g) {
      world.wait_for_leader(LogId(g));
      ASSERT_TRUE(world.wait_for_count(LogId(g), committed[LogId(g)].size())) << "seed " << seed;
    }
    note();
  }
}

}  // namespace
}  // namespace kontiki::multiraft::test
