// A gateway whose broker may not know a user or a queue yet answers 503.

#include "gateway_fixture.h"
#include "sasl/scram.h"

namespace kontiki::gateway {
namespace {

class LaterTest : public GatewayTest {
 protected:
  LaterTest() {
    users_ = broker::GivenUsers{{"admin", sasl::credentials_of("secret")}};
    start();
  }
  void add_user_behind_its_back() {
    for (const char* other : {"n1", "n2"}) world_.network().cut("n0", other);
    world_.run_for(5 * sim::kSecond);
    brokers_[1]->shard(0).submit(metadata::SetUserCredentials{"app", sasl::credentials_of("right"), {}},
                                 5 * sim::kSecond,
                                 [](const broker::SubmitResult& result) { EXPECT_TRUE(result); });
    world_.run_for(5 * sim::kSecond);
    login_ = "app:right";
  }
};

TEST_F(LaterTest, APasswordIsWrongOnlyWithAMajority) {
  add_user_behind_its_back();
  EXPECT_THAT(ask("GET /api/session"), testing::HasSubstr(" 503 "));
  world_.network().heal_all();
  world_.run_for(10 * sim::kSecond);
  EXPECT_THAT(ask("GET /api/session"), testing::HasSubstr(" 200 "));
  login_ = "app:wrong";
  EXPECT_THAT(ask("GET /api/session"), testing::HasSubstr(" 401 "));
}

TEST_F(LaterTest, ANewUserLogsInRightAfterAPause) {
  machine(0).pause();
  add_user_behind_its_back();
  machine(0).resume();
  const auto asked = begin("GET /api/session");
  world_.run_for(sim::kSecond / 50);
  world_.network().heal_all();
  EXPECT_THAT(finish(*asked), testing::HasSubstr(" 200 "));
}

}  // namespace
}  // namespace kontiki::gateway
