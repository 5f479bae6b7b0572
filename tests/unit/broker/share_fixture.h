// A cluster with the topic "t" and the share group "g", and members of that group. Used by the tests of queues.
#pragma once

#include "kafka/messages/incremental_alter_configs.h"
#include "kafka/messages/share_acknowledge.h"
#include "kafka/messages/share_fetch.h"
#include "world.h"

namespace kontiki::broker {

inline constexpr std::int16_t kShareVersion = 2;

// A member that reads partition 0 of "t", by one connection.
class ShareClient {
 public:
  ShareClient(World& world, std::size_t broker, std::string id)
      : id_(std::move(id)),
        topic_(world.broker(broker).shard(0).cluster().topic("t")->id),
        client_(world.client(broker)) {}

  kafka::ShareFetchRequest fetch(std::int32_t records_max = 500, std::int32_t max_wait_ms = 0) {
    kafka::ShareFetchRequest request;
    request.group_id = "g";
    request.member_id = id_;
    request.share_session_epoch = epoch_++;
    request.max_wait_ms = max_wait_ms;
    request.max_bytes = 1 << 20;
    request.max_records = records_max;
    if (request.share_session_epoch == 0) request.topics.push_back({topic_, {{0, {}}}});
    return request;
  }
  // Accepts (1), releases (2) or rejects (3) in the next request.
  kafka::ShareFetchRequest fetch_and(std::int8_t type, std::int64_t first, std::int64_t last) {
    auto request = fetch();
    request.topics.push_back({topic_, {{0, {{first, last, {type}}}}}});
    return request;
  }
  kafka::ErrorCode acknowledge(std::int8_t type, std::int64_t first, std::int64_t last) {
    kafka::ShareAcknowledgeRequest request;
    request.group_id = "g";
    request.member_id = id_;
    request.share_session_epoch = epoch_++;
    request.topics.push_back({topic_, {{0, {{first, last, {type}}}}}});
    const auto response = client_.call(request, kShareVersion);
    if (response.error_code != kafka::ErrorCode::kNone) return response.error_code;
    return response.responses.at(0).partitions.at(0).error_code;
  }
  // The offsets that it got, with their counts.
  std::vector<std::pair<std::int64_t, int>> get(const kafka::ShareFetchRequest& request) {
    return offsets_of(client_.call(request, kShareVersion));
  }
  static std::vector<std::pair<std::int64_t, int>> offsets_of(const kafka::ShareFetchResponse& response) {
    EXPECT_EQ(response.error_code, kafka::ErrorCode::kNone);
    std::vector<std::pair<std::int64_t, int>> got;
    for (const auto& topic : response.responses)
      for (const auto& partition : topic.partitions) {
        EXPECT_EQ(partition.error_code, kafka::ErrorCode::kNone);
        for (const auto& acquired : partition.acquired_records)
          for (std::int64_t at = acquired.first_offset; at <= acquired.last_offset; ++at)
            got.emplace_back(at, acquired.delivery_count);
      }
    return got;
  }
  TestClient& client() { return client_; }
  void restart_session() { epoch_ = 0; }

 private:
  const std::string id_;
  const Uuid topic_;
  std::int32_t epoch_ = 0;
  TestClient client_;
};

inline std::vector<std::pair<std::int64_t, int>> delivered(std::int64_t first, std::int64_t last,
                                                           int count = 1) {
  std::vector<std::pair<std::int64_t, int>> all;
  for (; first <= last; ++first) all.emplace_back(first, count);
  return all;
}

class ShareGroupsTest : public testing::Test {
 protected:
  explicit ShareGroupsTest(World::Options options = {.nodes = 3, .shards = 2, .seed = 1}) : world(options) {
    world.create_topic("t", 1, options.nodes);
    EXPECT_TRUE(world.wait_ready());
    set("share.auto.offset.reset", "earliest");
    set("share.record.lock.duration.ms", "5000");
  }

  static constexpr std::int8_t kBrokers = 4, kGroups = 32;  // types of resources

  // No value deletes the setting.
  kafka::ErrorCode alter(std::int8_t type, const std::string& name, const std::optional<std::string>& value) {
    kafka::IncrementalAlterConfigsRequest request;
    request.resources.push_back(
        {type, type == kGroups ? "g" : "", {{name, static_cast<std::int8_t>(value ? 0 : 1), value}}});
    const auto response = world.client(0).call(request, 1);
    // All brokers apply it within a moment.
    world.sim().run_for(kSecond);
    return response.responses.at(0).error_code;
  }
  void set(const std::string& name, const std::string& value) {
    EXPECT_EQ(alter(kGroups, name, value), kafka::ErrorCode::kNone) << name;
  }
  void produce(int records) {
    std::vector<std::string> values(static_cast<std::size_t>(records), "v");
    const auto response = world.client(leader()).call(produce_of("t", 0, batch_of(values)), 9);
    EXPECT_EQ(only(response).error_code, kafka::ErrorCode::kNone);
  }
  std::size_t leader() {
    EXPECT_TRUE(world.wait_leader("t", 0));
    return *world.leader("t", 0);
  }
  ShareClient member(const std::string& id) { return ShareClient(world, leader(), id); }

  World world;
};

}  // namespace kontiki::broker
