// A lost take waits for its leader, and its queue or its user's rights change meanwhile.
#include "base/log.h"
#include "broker/shard/shard_context.h"
#include "sasl/scram.h"
#include "unit/gateway/gateway_fixture.h"

#include <string>
#include <string_view>
#include <vector>

namespace kontiki::gateway {
namespace {

using ::testing::HasSubstr;

class WaitingLostTakesTest : public GatewayTest {
 protected:
  // The only replica of the queue writes the lock of alice's take, and dies before it answers.
  void SetUp() override {
    users_ = broker::GivenUsers{{"admin", sasl::credentials_of("secret")}};
    start();
    succeed("PUT /api/user?name=alice", R"({"password":"a"})");
    for (const char* name : {"q0", "q1", "q2"}) {
      succeed("POST /api/queues", fmt::format(R"({{"name":"{}","replication_factor":1}})", name));
      if (brokers_[0]->shard(0).cluster().topic(name)->partitions.at(0).replicas.at(0) == NodeId(1))
        queue_ = name;
    }
    ASSERT_NE(queue_, "");
    for (const char* resource : {"topic", "group"}) succeed("POST /api/rules", rule_for(resource));
    put("first");
    put("lost");
    login_ = "alice:a";
    ASSERT_THAT(ask(take()), HasSubstr("first"));
    machine(1).disk().hold_syncs();
    const auto lost = begin(take());
    world_.run_for(sim::kSecond / 10);
    machine(1).crash();
    brokers_[1].reset();
    ASSERT_THAT(finish(*lost), HasSubstr("503 Service"));
    login_ = "admin:secret";
    notes.clear();
    set_log_sink(
        [](LogLevel, std::string_view line) {
          if (line.contains("A take without an answer")) notes.emplace_back(line);
        },
        LogLevel::kInfo);
  }
  ~WaitingLostTakesTest() override { set_log_sink(nullptr, LogLevel::kError); }

  void succeed(const std::string& line, const std::string& body = "") {
    EXPECT_THAT(ask(line, body), HasSubstr("200 OK")) << line;
  }
  void put(const char* value) {
    succeed("POST /topics/" + queue_, fmt::format(R"({{"records":[{{"value":"{}"}}]}})", value));
  }
  std::string take() const { return fmt::format("POST /queues/{0}/{0}/take?lock=1h&wait=5s", queue_); }
  std::string rule_for(const char* resource) const {
    return fmt::format(R"({{"user":"alice","operation":"all","resource":"{}","name":"{}","allow":true}})",
                       resource, queue_);
  }
  void start_the_leader() {
    machine(1).disk().release_syncs();
    machine(1).start();
    start_broker(1);
    world_.run_for(15 * sim::kSecond);
  }
  // A gateway with a lost take needs three seconds to stop.
  bool stops_at_once() {
    gateway_->stop(*server_, [this] { has_stopped_ = true; });
    return world_.run_until([this] { return has_stopped_; }, sim::kSecond);
  }

  static inline std::vector<std::string> notes;
  std::string queue_;
  bool has_stopped_ = false;
};

TEST_F(WaitingLostTakesTest, TheJobComesWithItsFirstTryOnceTheLeaderIsBack) {
  start_the_leader();
  EXPECT_THAT(ask(take()), ::testing::AllOf(HasSubstr("lost"), HasSubstr(R"("delivery_count":1)")));
  EXPECT_THAT(notes, ::testing::IsEmpty());
  EXPECT_TRUE(stops_at_once());
}

TEST_F(WaitingLostTakesTest, AGatewayStopsAlthoughTheLeaderStaysAway) {
  EXPECT_FALSE(stops_at_once());
  EXPECT_TRUE(world_.run_until([this] { return has_stopped_; }, 3 * sim::kSecond));
}

TEST_F(WaitingLostTakesTest, ARevokedRightLeavesTheJobLockedAndIsLogged) {
  succeed("POST /api/rules/delete", rule_for("topic"));
  start_the_leader();
  EXPECT_THAT(ask(take()), HasSubstr(R"("messages":[])"));
  EXPECT_THAT(notes, ::testing::ElementsAre(HasSubstr(queue_)));
  EXPECT_TRUE(stops_at_once());
}

TEST_F(WaitingLostTakesTest, ADeletedTopicEndsTheWait) {
  succeed("DELETE /api/topics/" + queue_ + "?force=true");
  world_.run_for(15 * sim::kSecond);
  EXPECT_TRUE(stops_at_once());
}

TEST_F(WaitingLostTakesTest, ATopicThatIsMadeAnewKeepsItsLocks) {
  succeed("DELETE /api/topics/" + queue_ + "?force=true");
  succeed("POST /api/topics",
          fmt::format(R"({{"name":"{}","partitions":1,"replication_factor":1}})", queue_));
  put("new");
  EXPECT_THAT(ask(take()), HasSubstr(R"("value":"new")"));
  start_the_leader();
  EXPECT_THAT(ask(take()), HasSubstr(R"("messages":[])"));
  EXPECT_TRUE(stops_at_once());
}

}  // namespace
}  // namespace kontiki::gateway
