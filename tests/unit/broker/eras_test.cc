// Brokers go back to copies of their folders, and reuse no number. tests/process/recovery/ways_back.py has real clients.
#include "broker/cluster/orphaned_transactions.h"
#include "broker/cluster/producer_ids.h"
#include "kafka/messages/init_producer_id.h"
#include "kafka/messages/skip_offsets.h"
#include "metadata/names.h"
#include "metadata/recovery.h"
#include "metadata/schemas/registry.h"
#include "model/era.h"
#include "partition/skips.h"
#include "unit/broker/loss_site.h"

#include <gtest/gtest.h>

namespace kontiki::broker {
namespace {

class Eras : public testing::Test {
 protected:
  struct Numbers {
    Offset end;
    Term term;
    ProducerId producer = kNoProducer;
    std::int32_t schema = 0;
  };

  Eras() {
    site.produce(2);
    site.run_for(kSecond);
    for (std::size_t i = 0; i < site.cluster.size(); ++i) copies.push_back(sim::copy_of(site.disk(i)));
    site.cluster.accept_old_copies();
  }
  void go_back() {
    for (std::size_t i = 0; i < copies.size(); ++i) site.put_back(i, copies[i]);
    for (std::size_t i = 0; i < copies.size(); ++i) site.start(i);
    site.acknowledged.resize(2);
  }
  // Writes a message, and takes a producer id.
  Numbers use_numbers() {
    EXPECT_TRUE(site.wait([this] { return site.cluster.all_ready(); }));
    site.produce(1);
    ShardContext& shard = site.cluster.broker(site.cluster.leader(site.log_id).value()).shard(0);
    const PartitionHost& host = *shard.host(site.log_id);
    EXPECT_EQ(host.partition().messages_from(Offset(0)), std::ssize(site.acknowledged));
    Numbers used{host.partition().high_watermark(), host.replica()->term()};
    shard.producer_ids().take([&](Result<ProducerId, SubmitError> id) { used.producer = id.value(); });
    EXPECT_TRUE(site.wait([&] { return used.producer != kNoProducer; }));
    used.schema = shard.cluster().registry().highest_id();
    return used;
  }

  PartitionHost& leader() {
    EXPECT_TRUE(site.wait([this] { return site.cluster.leader(site.log_id).has_value(); }));
    return *site.cluster.broker(site.cluster.leader(site.log_id).value()).shard(0).host(site.log_id);
  }
  TestClient client_of(std::size_t broker) {
    return TestClient(site.sim, site.cluster.host_name(broker), 9092);
  }
  kafka::ErrorCode skip_to(std::int64_t end) {
    return client_of(site.cluster.leader(site.log_id).value())
        .call(kafka::SkipOffsetsRequest{"t", 0, end}, 0)
        .error_code;
  }

  LossSite site{3};
  std::vector<sim::DiskCopy> copies;
};

TEST_F(Eras, EachReturnToTheSameCopiesUsesOtherNumbers) {
  Numbers lost = use_numbers();
  for (int returns = 0; returns < 2; ++returns) {
    site.run_for(10 * kSecond);
    go_back();
    const Numbers now = use_numbers();
    EXPECT_GT(now.end, lost.end + 100'000);
    EXPECT_GT(now.term, lost.term + 5);
    EXPECT_GT(now.producer, lost.producer + 100'000);
    EXPECT_GT(now.schema, lost.schema + 5);
    EXPECT_TRUE(site.becomes_whole());
    lost = now;
  }
}

TEST_F(Eras, ARollingRestartWithTheFlagSkipsNothingMore) {
  go_back();
  const Numbers before = use_numbers();
  for (std::size_t i = 0; i < 2 * copies.size(); ++i) {
    site.stop(i % copies.size());
    site.run_for(3 * kSecond);
    site.start(i % copies.size());
    site.run_for(3 * kSecond);
  }
  const Numbers after = use_numbers();
  EXPECT_EQ(after.end, before.end + 1);
  EXPECT_EQ(after.schema, before.schema);
}

TEST_F(Eras, APowerLossDuringTheSkipReusesNoOffset) {
  for (const std::int64_t delay_us : {0, 1'000, 2'000, 4'000, 8'000, 16'000}) {
    go_back();
    std::size_t first = 0;
    ASSERT_TRUE(site.wait([&] {
      first = (first + 1) % copies.size();
      const multiraft::Replica* replica = site.cluster.member(first, site.log_id);
      return replica != nullptr && replica->is_leader();
    }));
    site.run_for(delay_us);
    site.cluster.power_off(first);
    site.start(first);
    site.run_for(3 * kSecond);
    EXPECT_GT(use_numbers().end, Offset(kSkippedOffsets)) << delay_us;
    EXPECT_TRUE(site.becomes_whole()) << delay_us;
  }
}

TEST_F(Eras, TheClustersIdChoosesItsProducerIds) {
  Uuid id = site.cluster.broker(0).shard(0).cluster().cluster_id();
  const ProducerId first = use_numbers().producer;
  EXPECT_EQ(first.value, metadata::producer_id_shift(id));
  id.bytes[1] ^= 1;
  EXPECT_GT(std::abs(first.value - metadata::producer_id_shift(id)), 1'000'000);
}

TEST_F(Eras, ARequestedSkipEndsAtItsOffsetAlsoAfterAPowerLoss) {
  std::int64_t end = 0;
  for (const std::int64_t delay_us : {0, 1'000, 2'000, 4'000, 8'000}) {
    end += 200 * kSkippedOffsets;
    int answers = 0;
    const std::size_t first = site.cluster.leader(site.log_id).value();
    leader().skip_to(Offset(end), [&answers](kafka::ErrorCode) { ++answers; });
    site.run_for(delay_us);
    site.cluster.power_off(first);
    site.start(first);
    site.run_for(5 * kSecond);
    EXPECT_LE(answers, 1);
    for (int repeats = 0; repeats < 2; ++repeats) EXPECT_EQ(skip_to(end), kafka::ErrorCode::kNone);
    EXPECT_EQ(use_numbers().end, Offset(end + 1)) << delay_us;
  }
  EXPECT_EQ(skip_to(INT64_MAX), kafka::ErrorCode::kOffsetOutOfRange);
}

TEST_F(Eras, AnEpochOfAnotherClusterEndsBehindTheGap) {
  const auto end_of = [this](std::int32_t epoch) {
    return partition::epoch_end_for_consumer(leader().partition(), leader().replica()->term(), epoch)
        .end_offset;
  };
  EXPECT_EQ(end_of(77), kNoOffset);
  ASSERT_EQ(skip_to(1000), kafka::ErrorCode::kNone);
  site.produce(1);
  EXPECT_EQ(end_of(0), Offset(1000));
  EXPECT_EQ(end_of(77), Offset(1000));
}

TEST_F(Eras, ALeaderAbortsAnOldTransactionThatNoCoordinatorKnows) {
  go_back();
  const ProducerId fresh = use_numbers().producer, old(5);
  for (const ProducerId producer : {old, fresh})
    leader().tell({.producer = producer, .number = 1}, [](bool) {});
  site.run_for(kSecond);
  ASSERT_TRUE(leader().participation()->is_open(old, 0));
  site.run_for(65 * kSecond);
  EXPECT_FALSE(leader().participation()->is_open(old, 0));
  EXPECT_TRUE(leader().participation()->is_open(fresh, 0));
}

TEST_F(Eras, ACoordinatorVouchesForItsProducers) {
  site.create_topic(std::string(metadata::kTransactionsTopic));
  site.run_for(3 * kSecond);
  const LogId coordinator = site.cluster.group(std::string(metadata::kTransactionsTopic), 0).value();
  kafka::InitProducerIdRequest init;
  init.transactional_id = "payer";
  init.transaction_timeout_ms = 60'000;
  const ProducerId known(client_of(site.cluster.leader(coordinator).value()).call(init, 2).producer_id);
  std::vector<ProducerId> unknown;
  ask_leader(
      leader().shard(), UnknownProducersCall{coordinator, {ProducerId(5), known}},
      [&unknown](const CallResult<UnknownProducersCall>& answer) { unknown = answer.value().unknown; });
  site.run_for(kSecond);
  EXPECT_EQ(unknown, std::vector{ProducerId(5)});
}

TEST(EraTerms, StartsLeaveLeaderEpochsForRecoveries) {
  Term term;
  while (const auto next = term_after_copy(term, INT64_MAX)) term = *next;
  EXPECT_LT(leader_epoch_of(term), INT32_MAX / 2);
}

}  // namespace
}  // namespace kontiki::broker
