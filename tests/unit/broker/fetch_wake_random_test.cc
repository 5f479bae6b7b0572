// Consumers with long waits follow transactions and plain records, while shards stand still at random.
#include "base/prng.h"
#include "transaction_fixture.h"

#include <algorithm>
#include <memory>
#include <string>
#include <vector>

namespace kontiki::broker {
namespace {

class RandomWakes : public testing::WithParamInterface<std::uint64_t>, public TransactionsTest {
 protected:
  static constexpr std::size_t kShards = 4;
  static constexpr std::int32_t kPartitions = 12;

  RandomWakes() : TransactionsTest({.nodes = 3, .shards = kShards, .seed = GetParam()}) {
    world.create_topic("w", kPartitions, 3);
    for (std::int32_t i = 0; i < 3; ++i) followed_.push_back({.topic = "t", .partition = i});
    for (std::int32_t i = 0; i < kPartitions; ++i) followed_.push_back({.topic = "w", .partition = i});
    for (std::size_t node = 0; node < 3; ++node) {
      consumers_.push_back({.client = std::make_unique<TestClient>(world.sim(), World::name(node), 9092)});
      producers_.push_back(std::make_unique<TestClient>(world.sim(), World::name(node), 9092));
      fetch(node);
    }
  }

  // The records come while fetches are on their way through the shards.
  void produce_beside_pauses(Prng& random) {
    for (std::uint64_t left = random.below(12); left > 0; --left) {
      sim::SimExecutor& shard = world.node(random.below(3)).executor(random.below(kShards));
      const auto partition = static_cast<std::int32_t>(random.below(kPartitions));
      producers_[leader("w", partition)]->send(produce_of("w", partition, batch_of({"x"})), kProduceVersion);
      shard.pause();
      consume_for(static_cast<std::int64_t>(random.below(5000)));
      shard.resume();
    }
  }

  void expect_consumers_at_the_end() {
    consume_for(kSecond / 5);
    for (const Followed& one : followed_) {
      kafka::ListOffsetsRequest request;
      request.isolation_level = 1;
      request.topics.push_back({one.topic, {{.partition_index = one.partition, .timestamp = -1}}});
      const auto response = world.client(leader(one.topic, one.partition)).call(request, 5);
      ASSERT_EQ(one.next, response.topics.at(0).partitions.at(0).offset) << one.topic << "-" << one.partition;
    }
  }

 private:
  struct Followed {
    std::string topic;
    std::int32_t partition = 0;
    std::int64_t next = 0;
  };
  struct Consumer {
    std::unique_ptr<TestClient> client;
    std::int32_t fetch = 0;
  };

  std::size_t leader(const std::string& topic, std::int32_t partition) {
    return world.leader(topic, partition).value_or(0);
  }

  void fetch(std::size_t node) {
    auto request = fetch_of("t", 0, 0, 30'000);
    request.isolation_level = 1;
    request.topics.clear();
    for (const Followed& one : followed_) {
      if (leader(one.topic, one.partition) != node) continue;
      request.topics.emplace_back().topic = one.topic;
      request.topics.back().partitions.push_back(
          {.partition = one.partition, .fetch_offset = one.next, .partition_max_bytes = 1 << 20});
    }
    consumers_[node].fetch = consumers_[node].client->send(request, kFetchVersion);
  }

  void take_answer(std::size_t node) {
    const auto response =
        consumers_[node].client->receive<kafka::FetchRequest>(consumers_[node].fetch, kFetchVersion);
    for (const auto& topic : response.responses) {
      for (const auto& partition : topic.partitions) {
        ASSERT_EQ(partition.error_code, ErrorCode::kNone);
        const auto one = std::ranges::find_if(followed_, [&](const Followed& other) {
          return other.topic == topic.topic && other.partition == partition.partition_index;
        });
        // Each batch has one record, and all of them fit into the answer.
        EXPECT_EQ(std::ssize(records_of(partition)), partition.last_stable_offset - one->next);
        one->next = partition.last_stable_offset;
      }
    }
  }

  void consume_for(std::int64_t us) {
    const std::int64_t end_us = world.sim().now_us() + us;
    const auto is_answered = [](const Consumer& one) { return one.client->answers() != 0; };
    while (world.sim().now_us() < end_us &&
           world.wait([&] { return std::ranges::any_of(consumers_, is_answered); },
                      end_us - world.sim().now_us())) {
      const auto node =
          static_cast<std::size_t>(std::ranges::find_if(consumers_, is_answered) - consumers_.begin());
      take_answer(node);
      fetch(node);
    }
  }

  std::vector<Followed> followed_;
  std::vector<Consumer> consumers_;
  std::vector<std::unique_ptr<TestClient>> producers_;
};
INSTANTIATE_TEST_SUITE_P(Seeds, RandomWakes, testing::Range<std::uint64_t>(1, 7));

TEST_P(RandomWakes, NoRecordWaitsForTheEndOfAFetch) {
  Prng random(GetParam());
  Producer producer = begin("p");
  for (int round = 0; round < 20 && !HasFailure(); ++round) {
    for (std::uint64_t left = 1 + random.below(3); left > 0; --left) {
      const auto partition = static_cast<std::int32_t>(random.below(3));
      ASSERT_EQ(add(producer, partition), ErrorCode::kNone);
      ASSERT_EQ(write(producer, partition, "x"), ErrorCode::kNone);
      produce_beside_pauses(random);
    }
    ASSERT_EQ(end(producer, random.below(2) == 0), ErrorCode::kNone);
    produce_beside_pauses(random);
    expect_consumers_at_the_end();
  }
}

}  // namespace
}  // namespace kontiki::broker
