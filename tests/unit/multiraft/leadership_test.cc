// Who leads, who knows of it, and how sure that is.
#include "world.h"

#include <gtest/gtest.h>

#include <algorithm>
#include <optional>

namespace kontiki::multiraft::test {
namespace {

TEST(Leadership, ALeaderThatFindsDamageStillFillsItsFollower) {
  World world(21);
  world.base_options.storage.wal_file_bytes = 16 << 10;
  world.base_options.storage.wal_bytes_max = 32 << 10;
  world.start_all({kLog});
  const int leader = world.wait_for_leader(kLog);
  const int away = leader == 7 ? 11 : 7;
  world.crash(away);
  std::uint64_t sent = 0;
  for (int round = 0; round < 50; ++round) {
    for (int i = 0; i < 5; ++i) sent += world.propose(leader, kLog, std::string(1000, 'x')) ? 1 : 0;
    ASSERT_TRUE(world.wait_for_count(kLog, sent));
    world.simulation.run_for(50'000);
  }
  ASSERT_EQ(world.leader(kLog), leader);
  // The follower that was away will ask for an entry that the leader's disk has lost.
  std::string segment;
  for (const std::string& file : world.machine_of(leader).disk().files())
    if (file.ends_with(".seg")) segment = file;
  ASSERT_FALSE(segment.empty()) << "nothing was moved to a segment";
  for (std::uint64_t at = 200; at < 5000; at += 500)
    ASSERT_TRUE(world.machine_of(leader).disk().flip_bit(segment, at, 3));
  world.restart(away);
  EXPECT_TRUE(world.simulation.run_until([&] { return world.host(away).machines.at(kLog)->count == sent; },
                                         10'000'000));
  EXPECT_EQ(world.leader(kLog), leader);
}

// A node that was slow for a moment has not forgotten what it leads, and will not announce it again.
TEST(Leadership, AStallLeavesTheLeaderTablesIntact) {
  World world(22);
  world.start_all({LogId(1), LogId(2), LogId(3), LogId(4)});
  for (std::uint64_t g = 1; g <= 4; ++g) world.wait_for_leader(LogId(g));
  world.simulation.run_for(500'000);
  world.machine_of(7).pause();
  world.simulation.run_for(900'000);
  world.machine_of(7).resume();
  world.simulation.run_for(5'000'000);
  for (auto& [id, host] : world.hosts)
    for (std::size_t shard = 0; shard < 2; ++shard)
      for (std::uint64_t g = 1; g <= 4; ++g) {
        const Leadership* known = host->node->shard(shard).leaders().find(LogId(g));
        ASSERT_NE(known, nullptr);
        EXPECT_EQ(known->leader.value, world.leader(LogId(g))) << "node " << id << " group " << g;
      }
}

// A peer that was never heard of since the start is not a live one.
TEST(Leadership, ALeaderAloneStepsDownAlsoWhenAPeerWasNeverThere) {
  World world(23);
  world.log_ids = {kLog};
  world.start(7);
  world.start(11);
  const int leader = world.wait_for_leader(kLog);
  world.crash(leader == 7 ? 11 : 7);
  EXPECT_TRUE(world.simulation.run_until([&] { return !world.host(leader).replicas.at(kLog)->is_leader(); },
                                         5'000'000));
}

TEST(Leadership, EveryShardOfEveryNodeHearsWhoLeads) {
  World world(9);
  world.start_all({LogId(1), LogId(2), LogId(3)});
  for (std::uint64_t i = 1; i <= 3; ++i) world.wait_for_leader(LogId(i));
  world.simulation.run_for(500'000);
  for (auto& [id, host] : world.hosts)
    for (std::size_t shard = 0; shard < 2; ++shard)
      for (std::uint64_t i = 1; i <= 3; ++i) {
        const Leadership* known = host->node->shard(shard).leaders().find(LogId(i));
        ASSERT_NE(known, nullptr) << "node " << id << " shard " << shard << " group " << i;
        EXPECT_EQ(known->leader.value, world.leader(LogId(i)));
        EXPECT_EQ(known->in_sync, (std::vector<NodeId>{NodeId(7), NodeId(11), NodeId(42)}));
      }
}

// Who takes it for one that keeps up may stop the next node, and nothing can be written until it does.
TEST(Leadership, AReplicaThatComesBackIsInStepWhenItHasWhatItMissed) {
  World world(24);
  world.start_all({kLog});
  const int leader = world.wait_for_leader(kLog);
  const int away = leader == 7 ? 11 : 7;
  const auto is_taking_entries = [&] {
    const auto peers = world.host(leader).replicas.at(kLog)->core().peers();
    return std::ranges::find(peers, NodeId(away), &raft::PeerStatus::peer)->mode ==
           raft::PeerStatus::Mode::kReplicate;
  };
  const auto in_step = [&] {
    const Leadership& known = world.host(leader).leaders[kLog.value % 2][kLog];
    return std::ranges::binary_search(known.in_sync, NodeId(away));
  };
  std::uint64_t sent = 0;
  const auto write = [&](std::size_t bytes) {
    sent += world.propose(leader, kLog, std::string(bytes, 'x')) ? 1 : 0;
  };
  ASSERT_TRUE(world.simulation.run_until(in_step, 1'000'000));
  world.crash(away);
  for (int i = 0; i < 40; ++i) {
    write(1 << 20);
    ASSERT_TRUE(world.wait_for_count(kLog, sent));
  }
  ASSERT_FALSE(in_step());

  world.restart(away);
  world.machine_of(away).disk().set_sync_delay_us(300'000, 400'000);
  const Index missed = world.host(leader).replicas.at(kLog)->core().last_index();
  ASSERT_TRUE(world.simulation.run_until(is_taking_entries, 5'000'000));
  world.simulation.run_for(50'000);
  EXPECT_FALSE(in_step());
  world.host(leader).replicas.at(kLog)->transfer_leader(NodeId(away));
  EXPECT_TRUE(world.propose(leader, kLog, "x")) << "writing waits for one that is far behind";
  ASSERT_TRUE(world.simulation.run_until(in_step, 30'000'000));
  EXPECT_GE(world.host(away).replicas.at(kLog)->core().persisted(), missed);

  // Its slow disk is always a little behind.
  for (int i = 0; i < 500; ++i) {
    write(1000);
    world.simulation.run_for(20'000);
    ASSERT_TRUE(in_step()) << "after " << i << " turns";
  }
  // Who takes nothing any more is not.
  world.machine_of(away).disk().hold_syncs();
  EXPECT_TRUE(world.simulation.run_until(
      [&] {
        write(1000);
        world.simulation.run_for(20'000);
        return !in_step();
      },
      15'000'000));
}

// The others commit what it cannot write, but producers would wait for it once too much waits for its disk.
TEST(Leadership, ALeaderWhoseDiskStallsLeavesTheLeadToAnother) {
  World world(27);
  world.start_all({kLog});
  const int leader = world.wait_for_leader(kLog);
  world.simulation.run_for(500'000);
  world.machine_of(leader).disk().hold_syncs();
  ASSERT_TRUE(world.propose(leader, kLog, "a"));
  world.simulation.run_for(4'000'000);
  EXPECT_EQ(world.leader(kLog), leader) << "it may be over in a moment";
  const auto next = [&] {
    const int now = world.leader(kLog);
    return now == leader ? 0 : now;
  };
  ASSERT_TRUE(world.simulation.run_until([&] { return next() != 0; }, 4'000'000));
  ASSERT_TRUE(world.propose(next(), kLog, "b"));
  EXPECT_TRUE(world.simulation.run_until([&] { return world.host(next()).machines.at(kLog)->count == 2; },
                                         1'000'000));
  world.simulation.run_for(20'000'000);
  EXPECT_NE(next(), 0);
  world.machine_of(leader).disk().release_syncs();
  EXPECT_TRUE(world.wait_for_count(kLog, 2));
  world.expect_same_everywhere(kLog);
}

// As with brokers that share one.
TEST(Leadership, NobodyLeavesALeadWhileAllDisksStall) {
  World world(28);
  const LogId idle(7);  // on the same shard
  world.start_all({kLog, idle});
  const int leader = world.wait_for_leader(kLog), other = world.wait_for_leader(idle);
  world.simulation.run_for(500'000);
  const Term term = world.host(leader).replicas.at(kLog)->term();
  const Term idle_term = world.host(other).replicas.at(idle)->term();
  for (int id : world.ids()) world.machine_of(id).disk().hold_syncs();
  ASSERT_TRUE(world.propose(leader, kLog, "x"));
  world.simulation.run_for(30'000'000);
  for (int id : world.ids()) world.machine_of(id).disk().release_syncs();
  ASSERT_TRUE(world.wait_for_count(kLog, 1));
  EXPECT_EQ(world.host(leader).replicas.at(kLog)->term(), term);
  EXPECT_EQ(world.host(other).replicas.at(idle)->term(), idle_term);
}

// Clients may still reach it, and would come back to it again and again.
TEST(Leadership, ALeaderThatIsCutOffSaysToNobodyThatItLeads) {
  World world(12);
  const LogId log_id(4);
  world.start_all({log_id});
  const int cut_off = world.wait_for_leader(log_id);
  for (const auto& [id, host] : world.hosts) {
    if (id == cut_off) continue;
    world.simulation.network().cut(World::name(cut_off), World::name(id));
    world.simulation.network().cut(World::name(id), World::name(cut_off));
  }
  world.simulation.run_for(3'000'000);
  ASSERT_FALSE(world.host(cut_off).replicas.at(log_id)->is_leader());
  for (std::size_t shard = 0; shard < 2; ++shard) {
    const Leadership* known = world.host(cut_off).node->shard(shard).leaders().find(log_id);
    ASSERT_NE(known, nullptr);
    EXPECT_EQ(known->leader, kNoNode) << "on shard " << shard;
  }
  world.simulation.network().heal_all();
  ASSERT_TRUE(world.simulation.run_until(
      [&] { return world.host(cut_off).leaders[log_id.value % 2][log_id].leader != kNoNode; }, 10'000'000));
}

TEST(Leadership, WhoIsCutOffFromTheNewLeaderHearsThatTheOldOneLeadsNoMore) {
  World world(25);
  world.start_all({kLog});
  const int leader = world.wait_for_leader(kLog);
  const int next = leader == 7 ? 11 : 7;
  const int third = 7 + 11 + 42 - leader - next;
  const auto known_by_third = [&](std::size_t shard) {
    return world.host(third).node->shard(shard).leaders().find(kLog)->leader;
  };
  world.simulation.run_for(500'000);
  world.simulation.network().cut(World::name(third), World::name(next));
  world.simulation.run_for(1'000'000);
  world.host(leader).replicas.at(kLog)->transfer_leader(NodeId(next));
  ASSERT_TRUE(world.simulation.run_until([&] { return world.leader(kLog) == next; }, 1'000'000));
  world.simulation.run_for(100'000);
  for (const std::size_t shard : {0, 1}) EXPECT_EQ(known_by_third(shard), kNoNode) << "on shard " << shard;
  world.simulation.network().heal_all();
  EXPECT_TRUE(world.simulation.run_until(
      [&] { return known_by_third(0) == NodeId(next) && known_by_third(1) == NodeId(next); }, 10'000'000));
}

TEST(Leadership, ALeadIsConfirmedByAMajorityAndOnlyWhenAllThatWasCommittedIsApplied) {
  World world(13);
  world.start_all({kLog});
  const int leader = world.wait_for_leader(kLog);
  ASSERT_TRUE(world.propose(leader, kLog, "before"));
  ASSERT_TRUE(world.wait_for_count(kLog, 1));
  ASSERT_TRUE(world.propose(leader, kLog, "not committed yet"));
  Replica& replica = *world.host(leader).replicas.at(kLog);
  std::optional<bool> confirmed;
  std::uint64_t seen = 0;
  replica.confirm_lead([&](bool leads) {
    confirmed = leads;
    seen = world.host(leader).machines.at(kLog)->count;
  });
  EXPECT_FALSE(confirmed.has_value()) << "nobody was asked";
  ASSERT_TRUE(world.simulation.run_until([&] { return confirmed.has_value(); }, 1'000'000));
  EXPECT_TRUE(*confirmed);
  EXPECT_GE(seen, 1u);

  // A leader that nobody hears may not be one any more: it never says yes.
  for (const auto& [id, host] : world.hosts) {
    if (id == leader) continue;
    world.simulation.network().cut(World::name(leader), World::name(id));
    world.simulation.network().cut(World::name(id), World::name(leader));
  }
  confirmed.reset();
  replica.confirm_lead([&](bool leads) { confirmed = leads; });
  ASSERT_TRUE(world.simulation.run_until([&] { return confirmed.has_value(); }, 10'000'000));
  EXPECT_FALSE(*confirmed);
  confirmed.reset();
  replica.confirm_lead([&](bool leads) { confirmed = leads; });
  EXPECT_EQ(confirmed, std::optional(false)) << "a follower is no leader";
}

// A group that is made here only after its leader has spoken and died, and came back without its data.
TEST(Leadership, WhatADeadLeaderSaidBeforeTheGroupWasMadeIsForgotten) {
  World world(14);
  world.memberships[kLog] = {{7, {}}, {11, {}}};
  world.start_all({kLog});
  const int old_leader = world.wait_for_leader(kLog);
  ASSERT_TRUE(world.propose(old_leader, kLog, "to one that has no such group yet"));
  world.simulation.run_for(200'000);
  world.crash(old_leader);
  world.machine_of(old_leader).disk().wipe();
  world.simulation.run_for(5'000);
  world.restart(old_leader, Origin::kLost);
  world.simulation.run_for(50'000);
  world.memberships[kLog][42] = {};
  world.create(42, kLog);
  EXPECT_NE(world.wait_for_leader(kLog), old_leader);
}

// A node that starts knows of no partition at first, while the leaders of all of them speak to it.
TEST(Leadership, EntriesOfAGroupThatIsNotMadeYetAreNotKept) {
  World world(26);
  world.memberships[kLog] = {{7, {}}, {11, {}}};
  world.start_all({kLog});
  const int leader = world.wait_for_leader(kLog);
  ASSERT_TRUE(world.propose(leader, kLog, std::string(1 << 20, 'x')));
  ASSERT_TRUE(world.wait_for_count(kLog, 1));
  world.simulation.network().break_connections(World::name(leader), World::name(42));
  world.simulation.run_for(400'000);
  world.memberships[kLog][42] = {};
  world.create(42, kLog);
  EXPECT_EQ(world.host(42).replicas.at(kLog)->core().last_index(), Index(0));
  EXPECT_EQ(world.host(42).replicas.at(kLog)->leader(), NodeId(leader)) << "it has not heard of its leader";
  EXPECT_TRUE(world.wait_for_count(kLog, 1));
}

}  // namespace
}  // namespace kontiki::multiraft::test
