// The cluster of share_fixture.h with a topic to which records move. Used by the tests of queues.
#pragma once

#include "broker/replicas/partition_host.h"
#include "kafka/compression.h"
#include "model/record_headers.h"
#include "share_fixture.h"

namespace kontiki::broker {

class QueuesTest : public ShareGroupsTest {
 protected:
  static constexpr const char* kOut = "dlq.out";
  static constexpr const char* kTime = "x-opt-delivery-time";
  static constexpr const char* kDelay = "x-opt-delivery-delay";

  explicit QueuesTest(World::Options options = {.nodes = 3, .shards = 2, .seed = 1})
      : ShareGroupsTest(std::move(options)) {
    create_out();
    run(10);  // until the clocks are settled
  }
  void create_out() { world.create_topic(kOut, 1, 3, {{"errors.deadletterqueue.group.enable", "true"}}); }
  void delete_out() {
    EXPECT_TRUE(world.submit(0, metadata::DeleteTopic{world.broker(0).shard(0).cluster().topic(kOut)->id}));
    run(1);
  }
  void use_dead_letters() {
    set("errors.deadletterqueue.topic.name", kOut);
    set("errors.deadletterqueue.copy.record.enable", "true");
  }
  // The value is why it is refused.
  std::string try_set(std::int8_t type, const char* resource, const char* name, const char* value) {
    kafka::IncrementalAlterConfigsRequest request;
    request.resources.push_back({type, resource, {{name, 0, value}}});
    const auto response = world.client(0).call(request, 1);
    run(1);
    return response.responses.at(0).error_message.value_or("");
  }
  void set_topic(const char* name, const char* value, const char* topic = "t") {
    EXPECT_EQ(try_set(2, topic, name, value), "");
  }
  void run(std::int64_t seconds) { world.sim().run_for(seconds * kSecond); }
  std::int64_t now_ms() { return sim::SimClock::kWallStartMs + world.sim().now_us() / 1000; }
  PartitionHost& host(const char* topic = "t") {
    EXPECT_TRUE(world.wait_leader(topic, 0));
    return *world.host(*world.leader(topic, 0), topic, 0);
  }
  NewRecord record(std::string_view value, std::string_view header = {}, std::string_view text = {}) {
    NewRecord made(now_ms(), as_bytes("key"), as_bytes(value));
    if (!header.empty()) made.add({header, as_bytes(text)});
    return made;
  }
  kafka::ProduceResponse::Partition try_send(const Slice& batch) {
    return only(world.client(leader()).call(produce_of("t", 0, batch), kProduceVersion));
  }
  void send(const std::vector<NewRecord>& records) {
    EXPECT_EQ(try_send(batch_from(records)).error_code, kafka::ErrorCode::kNone);
  }
  // Stores what an early release stored for the jobs with long delays from `first` to `last`. No other job in the log has
  // one. Call it before the topic becomes a queue.
  void set_aside(std::int64_t first, std::int64_t last, std::int64_t due_ms) {
    partition::ScheduleRecords schedule{.end = host().partition().high_watermark(), .records = {}};
    for (std::int64_t job = first; job <= last; ++job) schedule.records.push_back({due_ms, Offset(job), 64});
    EXPECT_TRUE(host().propose(schedule, world.sim().now_us() + 10 * kSecond,
                               [](kafka::ErrorCode error) { EXPECT_EQ(error, kafka::ErrorCode::kNone); }));
    EXPECT_TRUE(world.wait([&] { return host().partition().moves().scheduled_end() == schedule.end; }));
  }
  // The records of a topic, each as its value and headers.
  std::vector<std::string> moved(const char* topic = kOut) {
    std::vector<std::string> all;
    PartitionHost& out = host(topic);
    const auto entries = out.replica()->read_from_offset(out.log_start(), 1u << 20);
    for (const Entry& entry : entries.value())
      EXPECT_TRUE(kafka::unpack_each(RecordBatchView::validate(entry.payload.bytes()).value(), 1u << 20,
                                     [&](const RecordBatchView::Record& one) {
                                       all.emplace_back(one.value ? as_text(*one.value) : "null");
                                       for_each_header(one, [&](const RecordHeader& header) {
                                         all.back() +=
                                             fmt::format(" {}={}", header.name, as_text(*header.value));
                                       });
                                       return true;
                                     }));
    return all;
  }
  std::string letter(const char* original, int offset, int count, const char* message) {
    return fmt::format(
        "{1} {0}topic=t {0}partition=0 {0}offset={2} {0}group=g {0}delivery.count={3} {0}message={4} "
        "{0}topic.id={5}",
        "__dlq.errors.", original, offset, count, message,
        world.broker(leader()).shard(0).cluster().topic("t")->id.text());
  }
  // How moved() shows the headers that a redrive adds.
  static std::string again(const std::string& job, int redrives = 1, const std::string& group = "g") {
    return fmt::format("{} __dlq.redrives={}{}", job, redrives,
                       group.empty() ? "" : " __dlq.redrive.group=" + group);
  }
  void restart_all() {
    for (std::size_t i = 0; i < world.size(); ++i) world.crash(i);
    for (std::size_t i = 0; i < world.size(); ++i) world.start(i);
    EXPECT_TRUE(world.wait_ready());
  }
};

}  // namespace kontiki::broker
