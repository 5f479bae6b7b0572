// A repeated add stores its jobs once, also if the queue gets more partitions in between.

#include "broker/replicas/partition_host.h"
#include "gateway_fixture.h"

namespace kontiki::gateway {
namespace {

class GrownQueueTest : public GatewayTest {
 protected:
  // Its only partition is on broker 2.
  GrownQueueTest() {
    start();
    metadata::MakeQueue queue;
    queue.created.push_back(
        {"q", id_, {{"queue.enable", "true"}, {"queue.dead.letters", ""}}, {{NodeId(2)}}});
    queue.holds.push_back({"q", id_});
    change(queue);
  }
  void change(metadata::CommandBody command) {
    brokers_[0]->shard(0).submit(
        std::move(command), 5 * sim::kSecond,
        [](const broker::SubmitResult& result) { EXPECT_EQ(result.value().error, metadata::Error::kNone); });
    world_.run_for(2 * sim::kSecond);
  }
  void grow(std::int32_t from, std::int32_t to) {
    change(metadata::CreatePartitions{
        id_, from, std::vector<metadata::Replicas>(static_cast<std::size_t>(to - from), {NodeId(1)})});
  }
  // Every other job has a key.
  std::unique_ptr<Asked> begin_add(int first, int count) {
    json::array jobs;
    for (int i = first; i < first + count; ++i) {
      json::object job{{"value", "v"}, {"token", fmt::format("t{}", i)}};
      if (i % 2 == 0) job["key"] = fmt::format("k{}", i);
      jobs.push_back(std::move(job));
    }
    return begin("POST /queues/q/add", json_text(json::object{{"jobs", jobs}}));
  }
  std::string add(int first, int count) {
    const auto asked = begin_add(first, count);
    EXPECT_THAT(finish(*asked), testing::HasSubstr(" 200 "));
    return asked->body();
  }
  std::int64_t stored() {
    std::int64_t jobs = 0;
    for (const auto& one : brokers_[0]->shard(0).cluster().topic(id_)->partitions)
      jobs += brokers_.at(one.replicas.front().value)
                  ->shard(0)
                  .host(one.log_id)
                  ->partition()
                  .high_watermark()
                  .value;
    return jobs;
  }
  void kill(int id) {
    machine(id).crash();
    brokers_.at(id).reset();
    world_.run_for(2 * sim::kSecond);
  }

  const Uuid id_{{7}};
};

TEST_F(GrownQueueTest, ARepeatGetsItsFirstAnswer) {
  const std::string of_one = add(0, 50);
  grow(1, 20);
  const std::string of_twenty = add(50, 50);
  grow(20, 23);
  EXPECT_EQ(add(0, 50), of_one);
  world_.run_for(100 * sim::kSecond);
  EXPECT_EQ(add(50, 50), of_twenty);
  add(0, 120);
  EXPECT_EQ(stored(), 120);
}

TEST_F(GrownQueueTest, ARepeatGetsItsFirstAnswerAfterAChangeOfThePartitioner) {
  grow(1, 5);
  int first = 0;
  for (const char* partitioner : {"fnv1a", "murmur2"}) {
    world_.run_for(160 * sim::kSecond);
    const std::string answer = add(first, 50);
    change(metadata::SetTopicConfigs{id_, {{"key.partitioner", partitioner}}, {}});
    EXPECT_EQ(add(first, 50), answer);
    first += 50;
  }
  EXPECT_EQ(stored(), 100);
  const metadata::Cluster& cluster = brokers_[0]->shard(0).cluster();
  metadata::Cluster restored;
  EXPECT_TRUE(restored.restore(cluster.snapshot().bytes()) && restored == cluster);
}

TEST_F(GrownQueueTest, AnAttemptFromBeforeTheGrowthStoresNothingAfterIt) {
  kill(2);
  const auto early = begin_add(0, 50);
  world_.run_for(sim::kSecond);
  grow(1, 3);
  machine(2).start();
  start_broker(2);
  EXPECT_THAT(finish(*early),
              testing::AllOf(testing::HasSubstr(" 503 "), testing::HasSubstr("more partitions")));
  EXPECT_EQ(stored(), 0);
  add(0, 50);
  EXPECT_EQ(stored(), 50);
}

TEST_F(GrownQueueTest, AddsNeedTheOldPartitionOnlyUntilItsTokensHaveExpired) {
  grow(1, 20);
  kill(2);
  EXPECT_THAT(finish(*begin_add(1, 1)), testing::HasSubstr("look for repeats in partition 0"));
  world_.run_for(150 * sim::kSecond);
  add(1, 1);
}

}  // namespace
}  // namespace kontiki::gateway
