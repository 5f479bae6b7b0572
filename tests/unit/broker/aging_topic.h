// AgingTopic: three brokers whose clocks have settled, and a topic "t" whose records a test follows. Owned by the test.
#pragma once

#include "broker/replicas/partition_host.h"
#include "unit/broker/world.h"

#include <algorithm>
#include <map>
#include <optional>
#include <string>
#include <utility>
#include <vector>

namespace kontiki::broker {

class AgingTopic : public testing::Test {
 protected:
  using Values = std::map<std::int64_t, std::string>;
  // The manual gives the brokers so long to notice a record whose time is over.
  static constexpr std::int64_t kCheckS = 180;

  explicit AgingTopic(World::Options options = {.nodes = 3, .small_wal = true}) : world(std::move(options)) {
    run(310);
  }

  void run(std::int64_t seconds) { world.sim().run_for(seconds * kSecond); }
  std::int64_t now_ms() { return world.node(0).clock().wall_ms(); }
  PartitionHost& host(std::size_t i) { return *world.host(i, "t", 0); }
  std::size_t leader(const std::string& topic = "t") {
    EXPECT_TRUE(world.wait_leader(topic, 0));
    return world.leader(topic, 0).value();
  }
  void configure(metadata::Configs configs) {
    const Uuid id = world.broker(0).shard(0).cluster().topic("t")->id;
    ASSERT_TRUE(world.submit(0, metadata::SetTopicConfigs{id, std::move(configs), {}}));
  }
  std::int64_t send(const Slice& batch, const std::string& topic = "t") {
    const auto answer = world.client(leader(topic)).call(produce_of(topic, 0, batch), kProduceVersion);
    EXPECT_EQ(only(answer).error_code, kafka::ErrorCode::kNone);
    return only(answer).base_offset;
  }
  Slice batch(const std::string& key, const std::optional<std::string>& value, ProducerStamp producer = {},
              std::int16_t attributes = 0) {
    return build_batch(std::vector<RecordToBuild>{{key, value, now_ms()}}, producer, attributes);
  }
  std::int64_t put(const std::string& key, const std::optional<std::string>& value) {
    return send(batch(key, value));
  }
  void restart_all() {
    for (std::size_t i = 0; i < world.size(); ++i) world.crash(i);
    for (std::size_t i = 0; i < world.size(); ++i) world.start(i);
    ASSERT_TRUE(world.wait_ready() && world.wait_leader("t", 0));
  }
  // Returns the committed values that this replica can read from an offset on. A deletion has the value "deleted".
  Values values_on(std::size_t i, std::optional<Offset> from = {}) {
    Values values;
    for (Offset at = from.value_or(host(i).log_start());;) {
      const Stretch stretch = Cursor(host(i).partition_log(), at, Isolation::kReadCommitted, nullptr)
                                  .next({.bytes_max = 1u << 20});
      EXPECT_EQ(stretch.error, kafka::ErrorCode::kNone);
      for (const Entry& entry : stretch.batches) {
        const RecordBatchView view = RecordBatchView::parse(entry.payload.bytes()).value();
        if (!host(i).partition().has_committed_records(view)) continue;
        view.for_each([&](const RecordBatchView::Record& record) {
          values[view.base_offset().value + record.offset_delta] =
              record.value ? as_text(*record.value) : "deleted";
          return true;
        });
      }
      if (stretch.pending) world.sim().run_for(kSecond / 100);
      if (stretch.error != kafka::ErrorCode::kNone || (!stretch.pending && !stretch.more)) return values;
      at = stretch.end;
    }
  }
  std::vector<std::string> files_of_topic(std::size_t i) {
    std::vector<std::string> files = world.node(i).disk().files();
    const std::string folder = "/groups/" + std::to_string(world.group("t", 0).value) + "/";
    std::erase_if(files, [&](const std::string& path) { return !path.contains(folder); });
    return files;
  }
  bool any_segment_has(std::string_view text) {
    for (std::size_t i = 0; i < world.size(); ++i)
      for (const std::string& path : files_of_topic(i))
        if (world.node(i).disk().contents(path)->text().contains(text)) return true;
    return false;
  }

  World world;
};

}  // namespace kontiki::broker
