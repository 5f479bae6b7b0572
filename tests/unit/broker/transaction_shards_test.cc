// A connection that only ends transactions moves to the shard of their coordinator.

#include "broker/api/coordinators.h"
#include "transaction_fixture.h"

namespace kontiki::broker {
namespace {

class TransactionShards : public TransactionsTest {
 protected:
  static constexpr std::size_t kRounds = 12;

  TransactionShards() {
    EXPECT_TRUE(
        world.wait([&] { return world.broker(0).shard(0).cluster().level() == metadata::kLevelMax; }));
    world.sim().run_for(kSecond);
    producer = begin("p");
    ShardBroker& any = world.broker(0).shard(0);
    const LogId log =
        coordinator_of(any.cluster(), producer.id, metadata::kTransactionsTopic).value_or(LogId());
    while (World::node_id(node) != any.leader_of(log).node) ++node;
    shard = any.shard_of(log);
  }

  bool is_at_coordinator() {
    world.sim().run_for(kSecond);  // all other connections are closed
    return world.broker(node).shard(shard).collect().connections == 1;
  }
  std::unique_ptr<TestClient> client_on_another_shard() {
    for (;;) {
      std::unique_ptr<TestClient> client(new TestClient(world.client(node)));
      if (!is_at_coordinator()) return client;
    }
  }
  void commit_many(TestClient& client) {
    for (std::size_t i = 0; i < kRounds; ++i) {
      for (const std::int32_t partition : {0, 1, 2})
        ASSERT_EQ(write(producer, partition, "x", 12), ErrorCode::kNone);
      const auto ended =
          client.call(kafka::EndTxnRequest{producer.id, producer.producer.value, producer.epoch, true}, 5);
      ASSERT_EQ(ended.error_code, ErrorCode::kNone);
      producer = {producer.id, ProducerId(ended.producer_id), ended.producer_epoch};
    }
    for (const std::int32_t partition : {0, 1, 2}) EXPECT_EQ(read(partition), Strings(kRounds, "x"));
  }

  Producer producer;
  std::size_t node = 0, shard = 0;  // of the coordinator
};

TEST_F(TransactionShards, AConnectionThatOnlyEndsTransactionsMoves) {
  const auto client = client_on_another_shard();
  commit_many(*client);
  EXPECT_TRUE(is_at_coordinator());
}

TEST_F(TransactionShards, AConnectionWithRecordsStays) {
  const auto client = client_on_another_shard();
  client->call(fetch_of("t", 0, 0), 12);
  commit_many(*client);
  EXPECT_FALSE(is_at_coordinator());
}

}  // namespace
}  // namespace kontiki::broker
