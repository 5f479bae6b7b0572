#include "kafka_client/taking/joined_calls.h"

#include "model/record_headers.h"
#include "sim/simulation.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <algorithm>
#include <list>
#include <memory>
#include <string>
#include <vector>

namespace kontiki::kafka_client {
namespace {

using ::testing::ElementsAre;

// Its leader needs half a millisecond, has the jobs 0 to 99, and rules on a verdict by its offset.
class JoinedCallsTest : public ::testing::Test {
 protected:
  struct Caller {
    std::vector<Verdict> verdicts;
    Wanted wanted;
    std::optional<JobCall> call;
    Task<Settled> task;
  };

  Task<Settled> lead(const JobCall& call) {
    const std::int32_t count = call.wanted == nullptr ? 0 : call.wanted->jobs_max;
    requests_.push_back(std::to_string(call.verdicts.size()) + "v" + std::to_string(count) + "t");
    isolates_suspects_ = call.wanted != nullptr && call.wanted->isolates_suspects;
    const Counted counted(under_way_);
    co_await loop_.pause(leader_us_);
    co_return answer_to(call, std::min(count, jobs_at_once_));
  }
  Settled answer_to(const JobCall& call, std::int32_t count) {
    Settled settled;
    for (const Verdict& one : call.verdicts)
      settled.rulings.emplace_back(static_cast<Ruling>(one.receipt.offset));
    if (is_denied_) settled.taken = refuse(Code::kForbidden, "denied");
    if (is_denied_ || count == 0) return settled;
    const std::vector<NewRecord> records(100, NewRecord(0, std::nullopt, as_bytes("job")));
    JobProtocol::Answer answer;
    auto& partition = answer.response.partitions.emplace_back();
    partition.records.emplace(std::vector<Slice>{batch_from(records)});
    partition.acquired_records.push_back({next_job_, next_job_ + count - 1, 1});
    next_job_ += count;
    settled.taken = Taken(0, queue_, own_requests(), answer);
    return settled;
  }

  Caller& begin(std::int32_t jobs_max, std::vector<Verdict> verdicts = {}, const ClientRef& other = nullptr) {
    Caller& caller = callers_.emplace_back();
    caller.verdicts = std::move(verdicts);
    caller.wanted.queues.push_back({queue_});
    caller.wanted.jobs_max = jobs_max;
    const JobCall& call =
        caller.call.emplace(JobCall{queue_, caller.verdicts, jobs_max > 0 ? &caller.wanted : nullptr});
    caller.task = joined_.run(other != nullptr ? other : client_, call);
    return caller;
  }
  void begin_takes(int count) {
    for (int i = 0; i < count; ++i) begin(1);
  }
  static Verdict verdict(Ruling ruling, std::int32_t partition = 0) {
    return {{"http-1", partition, static_cast<std::int64_t>(ruling), 1}};
  }
  std::vector<Settled> results() {
    world_.run_for(kSecondUs);
    std::vector<Settled> all;
    for (const Caller& caller : callers_) {
      EXPECT_TRUE(caller.task.is_done());
      if (caller.task.is_done()) all.push_back(caller.task.outcome().value());
    }
    return all;
  }
  // The offset of each caller's job, or -1.
  static std::vector<std::int64_t> jobs_of(std::vector<Settled> all) {
    std::vector<std::int64_t> offsets;
    for (Settled& one : all) {
      offsets.push_back(one.taken->has_more() ? one.taken->unpack_next(1 << 20).at(0).receipt.offset : -1);
      EXPECT_FALSE(one.taken->has_more());
    }
    return offsets;
  }
  ClientRef new_client() { return std::make_shared<Client>(loop_, nullptr, answers_); }

  sim::Simulation world_{1};
  sim::SimNode& node_ = world_.add_node("n");
  const Loop loop_{node_.executor(0), node_.clock()};
  Budget answers_{loop_, 1 << 20};
  const ClientRef client_ = new_client();
  const QueueName queue_{"q", "q"};
  std::vector<std::string> requests_;
  std::size_t under_way_ = 0;
  std::int64_t leader_us_ = 500;
  std::int64_t next_job_ = 0;
  std::int32_t jobs_at_once_ = 100;
  bool is_denied_ = false;
  bool isolates_suspects_ = false;
  JoinedCalls joined_{loop_, [this](const ClientRef&, const JobCall& call) { return lead(call); }};
  std::list<Caller> callers_;
};

TEST_F(JoinedCallsTest, TheFirstTakeLeavesAtOnceAndTheOthersShareARequest) {
  begin_takes(5);
  EXPECT_THAT(requests_, ElementsAre("0v1t"));
  EXPECT_THAT(jobs_of(results()), ElementsAre(0, 1, 2, 3, 4));
  EXPECT_THAT(requests_, ElementsAre("0v1t", "0v4t"));
  EXPECT_FALSE(isolates_suspects_) << "a queue with one try would give the request one job";
}

TEST_F(JoinedCallsTest, EachCallGetsTheRulingsOnItsOwnVerdicts) {
  begin(1, {verdict(Ruling::kDone)});
  begin(1, {verdict(Ruling::kClosed), verdict(Ruling::kRepeated)});
  begin(1, {verdict(Ruling::kOvertaken)});
  std::vector<std::vector<Ruling>> rulings;
  for (const Settled& one : results()) {
    rulings.emplace_back();
    for (const auto& ruling : one.rulings) rulings.back().push_back(ruling.value());
  }
  EXPECT_THAT(rulings,
              ElementsAre(ElementsAre(Ruling::kDone), ElementsAre(Ruling::kClosed, Ruling::kRepeated),
                          ElementsAre(Ruling::kOvertaken)));
  EXPECT_THAT(requests_, ElementsAre("1v1t", "3v2t"));
}

TEST_F(JoinedCallsTest, CallsOfOtherClientsOrPartitionsAndLargeTakesGoAlone) {
  for (std::int32_t i = 0; i < 3; ++i) {
    begin(1, {}, new_client());
    begin(0, {verdict(Ruling::kDone, i)});
    begin(2);
  }
  EXPECT_EQ(requests_.size(), 9u);
}

TEST_F(JoinedCallsTest, EachDeniedCallHasARequestOfItsOwn) {
  is_denied_ = true;
  begin_takes(6);
  for (const Settled& one : results()) EXPECT_EQ(one.taken.error().code, Code::kForbidden);
  EXPECT_EQ(requests_.size(), 6u);
}

TEST_F(JoinedCallsTest, ATakeThatWasPassedOverAsksAgain) {
  jobs_at_once_ = 2;
  begin_takes(6);
  EXPECT_THAT(jobs_of(results()), ElementsAre(0, 1, 2, 3, 4, 5));
}

TEST_F(JoinedCallsTest, AnEmptyQueueIsAskedOnceForAll) {
  jobs_at_once_ = 0;
  begin_takes(4);
  EXPECT_THAT(jobs_of(results()), ElementsAre(-1, -1, -1, -1));
  EXPECT_EQ(requests_.size(), 2u);
}

TEST_F(JoinedCallsTest, ARequestThatHangsDelaysOthersForAMillisecondAtMost) {
  leader_us_ = 10 * kSecondUs;
  begin_takes(1 + JoinedCalls::kCallsMax + 20);
  world_.run_for(kMillisecondUs);
  EXPECT_THAT(requests_, ElementsAre("0v1t", "0v64t", "0v20t"));
  begin_takes(2);
  world_.run_for(2 * kMillisecondUs);
  EXPECT_EQ(requests_.size(), 4u);
}

TEST_F(JoinedCallsTest, TheJobOfACancelledTakeIsGivenBack) {
  begin_takes(4);
  ASSERT_TRUE(world_.run_until([&] { return requests_.size() == 2; }, kSecondUs));
  callers_.erase(std::next(callers_.begin()));
  std::vector<Settled> all = results();
  EXPECT_EQ(std::ranges::count_if(all, [](const Settled& one) { return one.taken->has_leftovers(); }), 1);
  EXPECT_THAT(jobs_of(std::move(all)), ElementsAre(0, 1, 2));
}

TEST_F(JoinedCallsTest, ARequestIsCancelledWithTheLastOfItsCalls) {
  begin_takes(3);
  ASSERT_TRUE(world_.run_until([&] { return requests_.size() == 2; }, kSecondUs));
  callers_.clear();
  EXPECT_EQ(under_way_, 0u);
  begin_takes(1);
  EXPECT_EQ(requests_.size(), 3u) << "the next take waits for nothing";
}

}  // namespace
}  // namespace kontiki::kafka_client
