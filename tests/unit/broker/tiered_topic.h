// TieredTopic: three brokers with a bucket, and a tiered topic "t" whose acknowledged records a test follows. Owned by the test.
#pragma once

#include "broker/cluster/health/health.h"
#include "broker/replicas/partition_host.h"
#include "broker/shard/shard_context.h"
#include "kafka/messages/incremental_alter_configs.h"
#include "kafka/messages/list_offsets.h"
#include "model/object_name.h"
#include "unit/broker/world.h"

#include <algorithm>
#include <map>
#include <optional>
#include <string>
#include <utility>
#include <vector>

namespace kontiki::broker {

inline World::Options tiered_world(std::uint64_t seed = 1, std::size_t shards = 1) {
  return {.nodes = 3,
          .shards = shards,
          .seed = seed,
          .small_wal = true,
          .tier = TierOptions{.cache_bytes = 1u << 20, .object_bytes = 64u << 10}};
}

class TieredSite {
 public:
  using Values = std::map<std::int64_t, std::string>;
  using ErrorCode = kafka::ErrorCode;

  // The clocks have settled, so retention goes by them.
  explicit TieredSite(const World::Options& options = tiered_world()) : world(options) { run(310); }

  void create(metadata::Configs configs = {}) {
    configs.insert(
        {{"remote.storage.enable", "true"}, {"local.retention.ms", "1000"}, {"retention.ms", "-1"}});
    world.create_topic("t", 1, 3, std::move(configs));
  }
  void run(std::int64_t seconds) { world.sim().run_for(seconds * kSecond); }
  // It looks only once a second, which is quicker than World::wait().
  bool within(std::int64_t seconds, const std::function<bool()>& holds) {
    for (; seconds > 0 && !holds(); --seconds) run(1);
    return holds();
  }
  std::int64_t now_ms() { return world.sim().node("client").clock().wall_ms(); }
  sim::SimBucket& bucket() { return world.bucket(); }
  std::size_t leader() {
    EXPECT_TRUE(world.wait_leader("t", 0));
    return world.leader("t", 0).value();
  }
  PartitionHost& host() { return *world.host(leader(), "t", 0); }
  const metadata::Cluster& metadata() { return *world.cluster().metadata(); }

  // Each record is a batch of about 2 KB, and has a later timestamp than the one before.
  void produce(std::size_t count) {
    TestClient client = world.client(leader());
    for (; count > 0; --count) {
      world.sim().run_for(1000);
      const std::string value = std::to_string(++sent) + std::string(2000, 'x');
      const std::int64_t time_ms = now_ms();
      const auto answer =
          only(client.call(produce_of("t", 0, batch_of({value}, {}, time_ms)), kProduceVersion));
      ASSERT_EQ(answer.error_code, ErrorCode::kNone);
      acknowledged[answer.base_offset] = value;
      times_ms[answer.base_offset] = time_ms;
    }
  }
  // No running replica has any of the records on its disk.
  bool becomes_remote(std::int64_t seconds = 300) {
    const Offset end = host().partition().high_watermark();
    return within(seconds, [&] {
      for (std::size_t i = 0; i < world.size(); ++i)
        if (const PartitionHost* one = world.host(i, "t", 0);
            one != nullptr && one->replica()->first_offset() < end)
          return false;
      return true;
    });
  }
  kafka::FetchResponse::Partition fetch(std::int64_t offset) {
    return only(world.client(leader()).call(fetch_of("t", 0, offset), kFetchVersion));
  }
  // Reads as a consumer does, up to the end or the first error.
  Values read(std::int64_t offset = 0) {
    Values values;
    while (offset < host().partition().high_watermark().value) {
      const auto answer = fetch(offset);
      if (answer.error_code != ErrorCode::kNone || answer.records->whole().empty()) break;
      const Slice bytes = answer.records->whole();
      for (std::size_t at = 0; at < bytes.size();) {
        const RecordBatchView batch = RecordBatchView::parse(bytes.bytes().subspan(at)).value();
        at += batch.size();
        offset = batch.base_offset().value + batch.last_offset_delta() + 1;
        if (batch.is_control()) continue;
        batch.for_each([&](const RecordBatchView::Record& record) {
          values[batch.base_offset().value + record.offset_delta] = as_text(record.value.value());
          return true;
        });
      }
    }
    return values;
  }
  // A comparison of the maps would print megabytes.
  testing::AssertionResult reads_all(std::int64_t from = 0) {
    const Values values = read(from);
    const Values wanted(acknowledged.lower_bound(from), acknowledged.end());
    if (values == wanted) return testing::AssertionSuccess();
    return testing::AssertionFailure() << "read " << values.size() << " of " << wanted.size() << " records";
  }
  kafka::ListOffsetsResponse::Partition look_up(std::int64_t timestamp) {
    kafka::ListOffsetsRequest request;
    request.topics.push_back({"t", {{.partition_index = 0, .timestamp = timestamp}}});
    return world.client(leader()).call(request, 11).topics.at(0).partitions.at(0);
  }
  void trim(std::int64_t offset) {
    std::optional<ErrorCode> result;
    host().delete_records(Offset(offset), INT64_MAX / 2, [&](ErrorCode error, Offset) { result = error; });
    ASSERT_TRUE(world.wait([&] { return result.has_value(); }));
    ASSERT_EQ(result, ErrorCode::kNone);
  }
  // Returns the refusal, which is empty if there is none. A missing value resets the setting.
  std::string alter(const std::string& topic, const std::string& name,
                    const std::optional<std::string>& value) {
    kafka::IncrementalAlterConfigsRequest request;
    request.resources.push_back({2, topic, {{name, static_cast<std::int8_t>(value ? 0 : 1), value}}});
    const auto answer = world.client(0).call(request, 1).responses.at(0);
    return answer.error_code == ErrorCode::kNone ? "" : answer.error_message.value_or("refused");
  }

  std::vector<ObjectPath> objects() {
    std::vector<ObjectPath> paths;
    for (const auto& [name, bytes] : bucket().objects())
      if (const auto path = ObjectPath::parse(name)) paths.push_back(*path);
    return paths;
  }
  // The findings of the cluster, one in a line.
  std::string health() {
    std::optional<std::string> lines;
    ask_health(world.broker(leader()).shard(0), [&](const std::vector<ReportedFinding>& findings) {
      lines.emplace();
      for (const ReportedFinding& one : findings)
        *lines += one.kind + ": " + one.text + ". " + one.advice + "\n";
    });
    EXPECT_TRUE(world.wait([&] { return lines.has_value(); }));
    return lines.value_or("no answer");
  }
  void restart_all() {
    for (std::size_t i = 0; i < world.size(); ++i) world.crash(i);
    for (std::size_t i = 0; i < world.size(); ++i) world.start(i);
    ASSERT_TRUE(world.wait_ready() && world.wait_leader("t", 0));
  }

  World world;
  Values acknowledged;
  std::map<std::int64_t, std::int64_t> times_ms;
  std::size_t sent = 0;
};

class TieredTopic : public testing::Test, public TieredSite {};

}  // namespace kontiki::broker
