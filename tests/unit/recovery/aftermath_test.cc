// After a recovery the cluster is an ordinary one, and the brokers that it has left out stop.
#include "kafka/job_headers.h"
#include "kafka/messages/create_topics.h"
#include "model/record_headers.h"
#include "multiraft/peers/abandonment.h"
#include "recovery/planner.h"
#include "sim/disk_copy.h"
#include "unit/recovery/disaster.h"

namespace kontiki::recovery {
namespace {

class Aftermath : public testing::Test, protected Disaster {
 protected:
  Aftermath() : Disaster({.nodes = 3, .shards = 2, .seed = 6}) {
    world.create_topic("t", 1, 3);
    produce("t", 0, "old");
    world.sim().run_for(3 * kSecond);
  }
  void crash_all() {
    for (std::size_t node = 0; node < world.size(); ++node) world.crash(node);
  }
  void go_on_alone() {
    crash_all();
    recover({0}, true);
    EXPECT_TRUE(world.wait_ready());
  }
  void replace_the_others() {
    for (const std::size_t node : {1U, 2U}) {
      world.node(node).disk().wipe();
      world.start(node);
    }
    EXPECT_TRUE(
        world.wait([&] { return world.broker(0).shard(0).cluster().reassigning().empty(); }, 60 * kSecond));
    world.sim().run_for(5 * kSecond);
  }
  // The roster after a recovery that only the first broker has survived.
  static multiraft::Roster recovered_from(multiraft::Roster roster) {
    roster.cluster_id.bytes[0] ^= 1;
    for (const std::size_t node : {1U, 2U})
      roster.retired.push_back({roster.member(broker::World::node_id(node))->folder});
    return roster;
  }
};

TEST_F(Aftermath, EveryReplicaLeavesTheGapOutOfItsCounts) {
  go_on_alone();
  produce("t", 0, "new");
  replace_the_others();
  for (std::size_t node = 0; node < world.size(); ++node) {
    partition::Partition restored;
    ASSERT_TRUE(restored.restore(world.host(node, "t", 0)->partition().snapshot().bytes()));
    EXPECT_EQ(restored.messages_from(Offset(0)), 2);
    EXPECT_EQ(restored.messages_from(Offset(1000)), 1);
  }
}

TEST_F(Aftermath, ALoneSurvivorTakesATopicThatLaterGetsAllReplicas) {
  go_on_alone();
  kafka::CreateTopicsRequest request;
  request.timeout_ms = 10'000;
  auto& wanted = request.topics.emplace_back();
  wanted.name = "fresh";
  wanted.num_partitions = 2;
  wanted.replication_factor = -1;
  ASSERT_EQ(world.client(0).call(request, 5).topics.at(0).error_code, kafka::ErrorCode::kNone);
  ASSERT_EQ(produce("fresh", 1, "alone"), 0);
  const metadata::Cluster& live = world.broker(0).shard(0).cluster();
  metadata::Cluster restored;
  EXPECT_TRUE(restored.restore(live.snapshot().bytes()) && restored == live);
  replace_the_others();
  world.crash(0);
  EXPECT_EQ(read("fresh", 1), (Messages{{0, "alone"}}));
}

TEST_F(Aftermath, APlanWithoutTheOthersSaysThatItNeedsThem) {
  crash_all();
  const Plan alone = make_plan(case_of({0}, false)).value();
  EXPECT_TRUE(alone.is_empty() && alone.is_metadata_waiting);
  EXPECT_EQ(alone.waiting_partitions, 1U);
  EXPECT_FALSE(make_plan(case_of({0, 1}, false)).value().needs_absent());
}

TEST_F(Aftermath, ATopicThatOnlyTheLostMetadataKnewComesBackAndADeletedOneDoesNot) {
  const LogId deleted = world.group("t", 0);
  ASSERT_TRUE(world.submit(0, metadata::DeleteTopic{world.broker(0).shard(0).cluster().topic("t")->id}));
  world.create_topic("nameless", 1, 3);
  const LogId nameless = world.group("nameless", 0);
  produce("nameless", 0, "sound");
  world.sim().run_for(2 * kSecond);
  crash_all();
  flip(0, ".wal", "nameless");
  Case lingering = case_of({0}, true);
  lingering.reports[0].copies[deleted] = lingering.reports[0].copies.at(nameless);
  EXPECT_THAT(make_plan(lingering).value().adopted, testing::ElementsAre(nameless));
  lingering.adopts = false;
  EXPECT_THAT(make_plan(decode_case(encode(lingering).bytes()).value()).value().adopted, testing::IsEmpty());

  const std::string name = recover({0}, true).forced.at(nameless).name.topic;
  replace_the_others();
  world.crash(0);
  EXPECT_THAT(read(name, 0), testing::ElementsAre(testing::Pair(testing::_, "sound")));
}

TEST_F(Aftermath, ARehearsalWithACopyStopsNoBroker) {
  const multiraft::Admission& admission = world.broker(1).node().admission();
  const multiraft::Roster other = recovered_from(*admission.roster());
  EXPECT_FALSE(admission.is_abandoned_by(other, multiraft::RosterSource::kCaller));
  EXPECT_FALSE(world.broker(0).node().admission().is_abandoned_by(other, multiraft::RosterSource::kCalled));
  world.crash(0);
  world.sim().run_for(6 * kSecond);
  EXPECT_TRUE(admission.is_abandoned_by(other, multiraft::RosterSource::kCaller)) << "the survivor has moved";
}

TEST_F(Aftermath, TheFormerClusterNeverStopsTheSurvivor) {
  multiraft::Roster former = *world.broker(0).node().admission().roster();
  const multiraft::Roster recovered = recovered_from(former);
  former.retired.push_back({former.member(world.node_id(0))->folder, true});
  std::erase_if(former.members, [&](const auto& one) { return one.broker == world.node_id(0); });
  EXPECT_TRUE(has_superseded(recovered, former));
  EXPECT_FALSE(has_superseded(former, recovered));
}

class LostJob : public testing::Test, protected Disaster {
 protected:
  LostJob() : Disaster({.nodes = 1, .shards = 1, .seed = 2, .small_wal = true}) {
    world.create_topic("jobs", 1, 1, {{"queue.enable", "true"}, {"queue.unique.ms", "3600000"}});
  }
  // Returns the offset at which the queue has the job.
  std::int64_t send(std::string_view id) {
    EXPECT_TRUE(world.wait_leader("jobs", 0));
    std::vector<NewRecord> jobs = {NewRecord(world.node(0).clock().wall_ms(), std::nullopt, as_bytes(id))};
    jobs[0].add({kafka::kUniqueIdHeader, as_bytes(id)});
    const auto answer =
        world.client(0).call(broker::produce_of("jobs", 0, batch_from(jobs)), broker::kProduceVersion);
    const auto& stored = broker::only(answer);
    EXPECT_EQ(stored.error_code, kafka::ErrorCode::kNone);
    return stored.records.empty() ? stored.base_offset : stored.records.front().offset;
  }
};

TEST_F(LostJob, ItsIdIsFreeAgainAndTheOthersAreNot) {
  for (const char* id : {"<a>", "<lost>", "<c>"}) send(id);
  for (int i = 0; i < 100; ++i) produce("jobs", 0, std::string(4000, 'x'));
  world.sim().run_for(2 * kSecond);
  EXPECT_TRUE(world.stop(0));
  flip(0, ".seg", "<lost>");
  recover({0}, false);
  EXPECT_EQ(send("<lost>"), 103);
  EXPECT_EQ(send("<lost>"), 103);
  EXPECT_EQ(send("<a>"), 0);
  EXPECT_EQ(send("<c>"), 2);
}

// Whichever file is damaged, a broker serves after one run: also if that run has found nothing to do.
TEST_F(LostJob, OneRunIsEnoughWhicheverFileOfTheLogIsDamaged) {
  for (int i = 0; i < 100; ++i) produce("jobs", 0, std::string(4000, 'x'));
  world.sim().run_for(2 * kSecond);
  EXPECT_TRUE(world.stop(0));
  sim::SimDisk& disk = world.node(0).disk();
  const sim::DiskCopy sound = sim::copy_of(disk);
  for (const auto& [path, bytes] : sound) {
    if (!path.contains("/shard-0/") || bytes.empty()) continue;
    SCOPED_TRACE(path);
    disk.wipe();
    sim::put_back(disk, sound);
    disk.flip_bit(path, bytes.size() - 1, 0);
    const Plan plan = recover({0}, false);
    const std::string name = plan.adopted.empty() ? "jobs" : plan.forced.at(*plan.adopted.begin()).name.topic;
    EXPECT_GE(produce(name, 0, "new"), 100);
    world.crash(0);
  }
}

TEST(OffsetGapsTest, JoinsNeighboursAndDropsTheShortestAtItsBound) {
  OffsetGaps gaps;
  for (const std::int64_t from : {30, 10, 20, 15}) gaps.add({Offset(from), Offset(from + 10)});
  EXPECT_THAT(gaps.all(), testing::ElementsAre(OffsetGap{Offset(10), Offset(40)}));
  for (std::int64_t at = 100; at < 5000; at += 2) gaps.add({Offset(at), Offset(at + 1)});
  EXPECT_EQ(gaps.all().size(), OffsetGaps::kCountMax);
  EXPECT_EQ(gaps.messages_in(Offset(5), Offset(42)), 7);
  EXPECT_EQ(gaps.messages_in(Offset(42), Offset(5)), 0);
}

}  // namespace
}  // namespace kontiki::recovery
