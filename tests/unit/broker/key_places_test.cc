// An ordered queue has each key in one partition, whoever writes to it.

#include "admin_fixture.h"
#include "kafka/messages/create_partitions.h"
#include "kafka/partitioner.h"
#include "metadata/levels.h"
#include "queue_fixture.h"

#include <gmock/gmock.h>

#include <map>
#include <set>

namespace kontiki::broker {
namespace {

using kafka::ErrorCode;
using kafka::Partitioner;
using testing::HasSubstr;

constexpr std::int32_t kQueueWidth = 4;
constexpr int kKeysSent = 24;

metadata::Configs ordered_queue() {
  return {{"queue.enable", "true"},
          {"queue.ordered", "true"},
          {"queue.dead.letters", ""},
          {"key.partitioner", "murmur2"},
          {"errors.deadletterqueue.group.enable", "true"}};
}

class KeyPlacesTest : public QueuesTest {
 protected:
  static std::string key_of(int number) { return "order-" + std::to_string(number); }
  static std::int32_t place_of(Partitioner partitioner, int number) {
    return kafka::partition_of_key(partitioner, as_bytes(key_of(number)), kQueueWidth);
  }
  NewRecord keyed(int number) { return {now_ms(), as_bytes(key_of(number)), as_bytes("v")}; }
  std::size_t leader_of(const std::string& queue, std::int32_t partition) {
    EXPECT_TRUE(world.wait_leader(queue, partition));
    return *world.leader(queue, partition);
  }
  kafka::ProduceResponse::Partition send_to(const std::string& queue, std::int32_t partition,
                                            const std::vector<NewRecord>& records) {
    const auto request = produce_of(queue, partition, kafka::compressed(batch_from(records), Codec::kLz4));
    return only(world.client(leader_of(queue, partition)).call(request, kProduceVersion));
  }
  // One job in each batch. The value is how many were stored.
  int send_all(const std::string& queue, Partitioner partitioner) {
    int stored = 0;
    for (int i = 0; i < kKeysSent; ++i)
      stored += send_to(queue, place_of(partitioner, i), {keyed(i)}).error_code == ErrorCode::kNone ? 1 : 0;
    return stored;
  }
  // The value is the number of jobs.
  int expect_one_partition_for_each_key(const std::string& queue) {
    std::map<std::string, std::set<std::int32_t>> places;
    int jobs = 0;
    for (std::int32_t partition = 0; partition < kQueueWidth; ++partition) {
      PartitionHost& at = *world.host(leader_of(queue, partition), queue, partition);
      const auto entries = at.replica()->read_from_offset(Offset(0), 1u << 20);
      for (const Entry& entry : entries.value())
        EXPECT_TRUE(kafka::unpack_each(*RecordBatchView::parse(entry.payload.bytes()), 1u << 20,
                                       [&](const RecordBatchView::Record& job) {
                                         places[std::string(as_text(*job.key))].insert(partition);
                                         ++jobs;
                                         return true;
                                       }));
    }
    for (const auto& [key, partitions] : places) EXPECT_EQ(partitions.size(), 1u) << queue << ": " << key;
    return jobs;
  }
  std::string setting_of(const std::string& queue, const char* name) {
    run(1);
    return std::string(
        metadata::topic_config_value(world.broker(0).shard(0).cluster().topic(queue)->configs, name));
  }
};

TEST_F(KeyPlacesTest, TheFirstProducerChoosesThePartitioner) {
  const std::map<std::string, Partitioner> all = {
      {"murmur2", Partitioner::kMurmur2}, {"crc32", Partitioner::kCrc32}, {"fnv1a", Partitioner::kFnv1a}};
  for (const auto& [name, first] : all) {
    world.create_topic(name, kQueueWidth, 3, ordered_queue());
    EXPECT_EQ(send_all(name, first), kKeysSent) << name;
    EXPECT_EQ(setting_of(name, "queue.partitioners"), name);
    EXPECT_EQ(setting_of(name, "key.partitioner"), name);
    for (const auto& [other, second] : all)
      EXPECT_EQ(send_all(name, second) == kKeysSent, other == name) << other;
    expect_one_partition_for_each_key(name);
  }
}

TEST_F(KeyPlacesTest, TheTopicOfAnOrderedSubscriptionHasOnePartitionerAndDoesNotGrowWithUnfinishedEvents) {
  world.create_topic("orders", kQueueWidth, 3);
  const auto growth = [&] {
    kafka::CreatePartitionsRequest request;
    request.topics.push_back({"orders", kQueueWidth + 1, std::nullopt});
    request.validate_only = true;
    return world.client(0).call(request, 3).results.at(0).error_code;
  };
  const Uuid id = world.broker(0).shard(0).cluster().topic("orders")->id;
  EXPECT_EQ(try_set(kGroups, "orders.shipping", "share.ordered", "true"), "");
  EXPECT_EQ(try_set(kGroups, "orders.shipping", "share.auto.offset.reset", "earliest"), "");
  EXPECT_EQ(world.submit(0, metadata::HoldTopic{"orders.shipping", id, now_ms()})->error,
            metadata::Error::kNone);
  run(5);
  EXPECT_EQ(growth(), ErrorCode::kNone);
  EXPECT_EQ(send_all("orders", Partitioner::kCrc32), kKeysSent);
  EXPECT_EQ(setting_of("orders", "key.partitioner"), "crc32");
  EXPECT_LT(send_all("orders", Partitioner::kMurmur2), kKeysSent);
  expect_one_partition_for_each_key("orders");
  EXPECT_EQ(growth(), ErrorCode::kInvalidPartitions);
  EXPECT_THAT(try_set(2, "orders", "queue.partitioners", "crc32,murmur2"), HasSubstr("unfinished events"));
  EXPECT_EQ(try_set(kGroups, "orders.shipping", "share.ordered", "false"), "");
  EXPECT_EQ(send_all("orders", Partitioner::kMurmur2), kKeysSent);
  EXPECT_EQ(growth(), ErrorCode::kNone);
}

TEST_F(KeyPlacesTest, OnlyOneOfTwoLeadersStoresAKeyThatBothGetAtOnce) {
  world.create_topic("q", kQueueWidth, 3, ordered_queue());
  int number = 0;
  while (place_of(Partitioner::kMurmur2, number) == place_of(Partitioner::kCrc32, number)) ++number;
  std::vector<ErrorCode> answers;
  const std::array partitions = {place_of(Partitioner::kMurmur2, number),
                                 place_of(Partitioner::kCrc32, number)};
  const std::array hosts = {world.host(leader_of("q", partitions[0]), "q", partitions[0]),
                            world.host(leader_of("q", partitions[1]), "q", partitions[1])};
  for (PartitionHost* at : hosts)
    at->produce(batch_from(std::vector{keyed(number)}), std::numeric_limits<std::int64_t>::max() / 2,
                [&](ProduceResult&& result) { answers.push_back(result.error); });
  ASSERT_TRUE(world.wait([&] { return answers.size() == 2; }));
  EXPECT_THAT(answers, testing::UnorderedElementsAre(ErrorCode::kNone, ErrorCode::kInvalidRecord));
}

TEST_F(KeyPlacesTest, TheRefusalNamesEachMisplacedJobAndOutlastsARestart) {
  world.create_topic("q", kQueueWidth, 3, ordered_queue());
  send_all("q", Partitioner::kCrc32);
  restart_all();
  std::vector<NewRecord> records = {{now_ms(), std::nullopt, as_bytes("v")},
                                    {now_ms(), as_bytes(""), as_bytes("v")}};
  std::vector<std::int32_t> misplaced, named;
  for (int i = 0; i < kKeysSent; ++i) {
    if (place_of(Partitioner::kCrc32, i) != 1) misplaced.push_back(static_cast<std::int32_t>(records.size()));
    records.push_back(keyed(i));
  }
  const auto refused = send_to("q", 1, records);
  for (const auto& error : refused.record_errors) named.push_back(error.batch_index);
  EXPECT_EQ(named, misplaced);
  EXPECT_THAT(refused.error_message.value_or(""), HasSubstr("partitioner=consistent_random"));
}

TEST_F(KeyPlacesTest, DueRecordsAndDeadLettersGoToThePartitionOfTheirKey) {
  use_dead_letters();
  for (const char* queue : {"due", "dlq.letters"}) {
    world.create_topic(queue, kQueueWidth, 3, ordered_queue());
    send_all(queue, Partitioner::kCrc32);
  }
  set_topic("delivery.topic", "due");
  set("errors.deadletterqueue.topic.name", "dlq.letters");
  std::vector<NewRecord> records;
  records.reserve(kKeysSent);
  for (int i = 0; i < kKeysSent; ++i) records.push_back(keyed(i));
  send(records);
  ShareClient a = member("a");
  EXPECT_EQ(a.get(a.fetch()), delivered(0, kKeysSent - 1));
  EXPECT_EQ(a.acknowledge(3, 0, kKeysSent - 1), ErrorCode::kNone);
  run(5);
  EXPECT_EQ(expect_one_partition_for_each_key("due"), 2 * kKeysSent);
  EXPECT_EQ(expect_one_partition_for_each_key("dlq.letters"), 2 * kKeysSent);
}

TEST_F(KeyPlacesTest, AMovedRecordChoosesThePartitionerIfItComesFirst) {
  world.create_topic("q", kQueueWidth, 3, ordered_queue());
  set_topic("delivery.topic", "q");
  for (int i = 0; i < kKeysSent; ++i) send({keyed(i)});
  run(5);
  EXPECT_LT(send_all("q", Partitioner::kCrc32), kKeysSent);
  EXPECT_GE(expect_one_partition_for_each_key("q"), kKeysSent);
}

TEST_F(KeyPlacesTest, OwnWritersCannotGetAPartitionerThatTheQueueRefuses) {
  world.create_topic("q", kQueueWidth, 3, ordered_queue());
  send_all("q", Partitioner::kCrc32);
  run(1);
  EXPECT_THAT(try_set(2, "q", "key.partitioner", "murmur2"), HasSubstr("set both"));
  EXPECT_THAT(try_set(2, "q", "queue.partitioners", "fnv1a"), HasSubstr("set both"));
  set_topic("queue.partitioners", "any", "q");
  EXPECT_EQ(send_all("q", Partitioner::kMurmur2), kKeysSent);
}

using KeyPlacesOfAnOldLog = AdminTest;

TEST_F(KeyPlacesOfAnOldLog, AnOrderedQueueOfLevel6TakesAnyPartitioner) {
  add_nodes(1);
  apply(metadata::RaiseLevel{6});
  const std::vector<metadata::Replicas> partitions(kQueueWidth, {alive_.front()});
  ASSERT_EQ(apply(metadata::CreateTopic{"old", Uuid::random(prng_), ordered_queue(), partitions}).error,
            metadata::Error::kNone);
  apply(metadata::RaiseLevel{metadata::kLevelMax});
  EXPECT_EQ(metadata::topic_config_value(cluster_.topic("old")->configs, "queue.partitioners"), "any");
}

}  // namespace
}  // namespace kontiki::broker
