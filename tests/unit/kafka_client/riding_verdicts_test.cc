#include "kafka_client/taking/riding_verdicts.h"

#include "sim/simulation.h"

#include <gtest/gtest.h>

#include <memory>
#include <vector>

namespace kontiki::kafka_client {
namespace {

// It counts the attempts to reach a broker, and none of them ends.
class EndlessDialer final : public Dialer {
 public:
  EndlessDialer(const Loop& loop, int& dials) : never_(loop), dials_(dials) {}
  std::int32_t home() const override { return 1; }
  Task<std::unique_ptr<Link>> dial(std::int32_t) override {
    ++dials_;
    co_await never_.wait();
    co_return nullptr;
  }
  Task<Problem> explain(Problem problem) override { co_return problem; }

 private:
  Signal never_;
  int& dials_;
};

class RidingVerdictsTest : public ::testing::Test {
 protected:
  RidingVerdictsTest() {
    topic_.name = "q";
    topic_.topic_id.bytes[0] = 1;
    topic_.partitions.resize(2);
    topic_.partitions[0].leader_id = 1;
    topic_.partitions[1].leader_id = 2;
    verdicts_.push_back({receipt_of("", false)});
  }
  Receipt receipt_of(const char* worker, bool states_fields) const {
    const TakeFields fields{{.kind = Taker::Kind::kHttp, .name = worker}, marks_of("q", topic_.topic_id)};
    return new_take("1", fields, states_fields).for_job(0, 7, 1);
  }
  bool boards() {
    kafka::TakeJobsRequest request{.group_id = "q"};
    riding_.board(topic_, 1, request);
    return !request.verdicts.empty();
  }

  sim::Simulation world_{1};
  sim::SimNode& node_ = world_.add_node("n");
  const Loop loop_{node_.executor(0), node_.clock()};
  Budget answers_{loop_, 1 << 20};
  int dials_ = 0;
  Client client_{loop_, std::make_unique<EndlessDialer>(loop_, dials_), answers_};
  const QueueName queue_{"q", "q"};
  kafka::MetadataResponse::Topic topic_;
  std::vector<Verdict> verdicts_;
  RidingVerdicts riding_{client_, queue_, verdicts_};
};

TEST_F(RidingVerdictsTest, TheAnswerToTheTakeHasTheRulings) {
  ASSERT_TRUE(boards());
  riding_.alight({.results = {{.ruling = 1}}});
  EXPECT_FALSE(boards()) << "a further request of the take repeats nothing";
  EXPECT_EQ(riding_.rulings({}).outcome()->at(0).value(), Ruling::kDoneLate);
  EXPECT_EQ(dials_, 0);
}

TEST_F(RidingVerdictsTest, VerdictsThatALeaderHasSkippedAreSentAgain) {
  ASSERT_TRUE(boards());
  riding_.alight({});
  EXPECT_EQ(dials_, 1);
}

TEST_F(RidingVerdictsTest, AVerdictThatWasNotCommittedIsSentAgain) {
  ASSERT_TRUE(boards());
  riding_.alight({.results = {{.error_code = kafka::ErrorCode::kNotLeaderOrFollower}}});
  EXPECT_EQ(dials_, 1);
  const Task<Rulings> ruling = riding_.rulings(kSecondUs);
  world_.run_for(2 * kSecondUs);
  ASSERT_TRUE(ruling.is_done());
  const Rulings rulings = ruling.outcome().value();
  EXPECT_TRUE(!rulings.at(0) && rulings.at(0).error().passes());
}

TEST_F(RidingVerdictsTest, AVerdictForAnotherLeaderLeavesBesideTheTake) {
  verdicts_.front().receipt.partition = 1;
  EXPECT_FALSE(boards());
  EXPECT_EQ(dials_, 1);
}

TEST_F(RidingVerdictsTest, TheVerdictOfANamedWorkerRides) {
  verdicts_ = {{receipt_of("mail-1.example:7", false)}, {receipt_of("mail-1.example:7", true)}};
  EXPECT_TRUE(boards());
}

TEST_F(RidingVerdictsTest, AReceiptOfAnEarlierTopicDoesNotRide) {
  topic_.topic_id.bytes[0] = 2;
  EXPECT_FALSE(boards());
}

}  // namespace
}  // namespace kontiki::kafka_client
