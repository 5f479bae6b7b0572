// The rules of level 12 for batches: the order of results, names that begin anew, and how long a batch stays.

#include "partition/job_batches/job_batch_queries.h"
#include "replica.h"
#include "support/pinned_bytes.h"

#include <gtest/gtest.h>

namespace kontiki::partition {
namespace {

class JobBatchRulesTest : public testing::Test {
 protected:
  using enum share::State;
  using Jobs = std::vector<std::int64_t>;
  static constexpr std::int64_t kDay = JobBatches::kKeptMs;

  JobBatchRulesTest() {
    replica_.elect(Term(1));
    apply(share::Change{"q", share::Change::Kind::kBegin, Offset(0), {}, {}});
  }
  const JobBatches& batches() const { return replica_.partition.batches(); }
  const Partition& state() const { return replica_.partition; }
  // Each entry also passes through a snapshot.
  void commit() {
    while (replica_.partition.applied().value < replica_.log.size()) {
      replica_.commit(1);
      Partition restored;
      ASSERT_TRUE(restored.restore(replica_.partition.snapshot().bytes()));
      ASSERT_TRUE(restored.same_state(replica_.partition));
      ASSERT_EQ(batches().broken_invariant(), "");
    }
  }
  void apply(const Command& command) {
    replica_.propose(command);
    commit();
  }
  void add(std::int32_t count, JoinJobBatches::Jobs jobs, const std::vector<std::string>& flows = {},
           bool has_level12_rules = true) {
    jobs.first = replica_.partition.log_end_offset();
    jobs.last = jobs.first + std::int64_t{count - 1};
    replica_.propose(JoinJobBatches{"q", now_ms_, jobs.first, {jobs}, false, has_level12_rules, flows});
    replica_.produce(Batch{.count = count});
    commit();
  }
  void end(const Jobs& jobs, bool is_accepted) {
    for (const std::int64_t job : jobs)
      apply(share::Change{"q",
                          share::Change::Kind::kParts,
                          {},
                          {},
                          {{Offset(job), Offset(job), kFinished, 0, {}, 0, {}, is_accepted}}});
  }
  void forget_at(std::int64_t ms, ForgetJobBatches::Needs needs, bool lacks_memory = false) {
    now_ms_ = ms;
    apply(ForgetJobBatches{ms, ms, lacks_memory, needs});
  }
  Jobs results(std::string_view name, std::int64_t from = 0, std::size_t count_max = 100) const {
    Jobs jobs;
    for (const auto& [first_add, job] :
         accepted_by_first_add(batches().members(), batches().find(name).value(), Offset(from), count_max))
      jobs.push_back(job.value);
    return jobs;
  }
  bool is_early(std::string_view name) const {
    std::int64_t work = 0;
    return has_unfinished_earlier_step(batches(), {}, batches().find(name).value(), work);
  }

 private:
  Replica replica_;
  std::int64_t now_ms_ = 1000;
};

TEST_F(JobBatchRulesTest, ResultsKeepTheOrderOfTheFirstAddsThroughTwoRedrives) {
  add(5, {.batch = "a"});
  end({0, 3, 4}, true);
  end({1, 2}, false);
  add(2, {.batch = "a", .earlier = Offset(1)});
  end({5}, false);
  add(1, {.batch = "a", .earlier = Offset(5)});
  end({6, 7}, true);
  EXPECT_EQ(results("a"), Jobs({0, 7, 6, 3, 4}));
  EXPECT_EQ(results("a", 0, 2), Jobs({0, 7}));
  EXPECT_EQ(results("a", 2, 2), Jobs({6, 3}));
}

TEST_F(JobBatchRulesTest, AJobThatReturnsSeveralTimesHasOneResult) {
  add(3, {.batch = "a"});
  end({0, 2}, true);
  end({1}, false);
  add(2, {.batch = "a", .earlier = Offset(0)});
  add(2, {.batch = "a", .earlier = Offset(0)});
  end({3, 4, 5, 6}, true);
  EXPECT_EQ(results("a"), Jobs({5, 6, 2}));
  EXPECT_EQ(batches().members().tally().succeeded - accepted_repeats(batches().members(), JobBatchNumber(1)),
            3);
}

TEST_F(JobBatchRulesTest, BelowLevel12TheStateStaysThatOfTheRelease) {
  add(1, {.batch = "a"}, {}, false);
  end({0}, false);
  add(1, {.batch = "a", .earlier = Offset(0)}, {}, false);
  EXPECT_EQ(state().snapshot().text()[4], 15);
}

TEST_F(JobBatchRulesTest, AFlowBeginsAnewOnlyAfterItsEnd) {
  add(1, {.batch = "f/1"}, {"f"});
  add(1, {.batch = "f/2", .after = "f/1"});
  add(1, {.batch = "f/2x"});
  end({0}, true);
  add(1, {.batch = "f/1"}, {"f"});
  end({3, 1}, true);
  EXPECT_EQ(results("f/1"), Jobs({0, 3}));
  add(1, {.batch = "f/1"}, {"f"});
  end({4, 2}, true);
  EXPECT_EQ(results("f/1"), Jobs({4}));
  EXPECT_FALSE(batches().find("f/2"));
  EXPECT_EQ(results("f/2x"), Jobs({2}));
}

TEST_F(JobBatchRulesTest, AFlowThatWasTheOnlyOneBeginsAnew) {
  add(1, {.batch = "f/1"}, {"f"});
  end({0}, false);
  add(1, {.batch = "f/1"}, {"f"});
  end({1}, true);
  EXPECT_EQ(results("f/1"), Jobs({1}));
  EXPECT_EQ(batches().members().tally().failed, 0);
}

TEST_F(JobBatchRulesTest, ABatchStaysForItsResultsAndItsLetters) {
  const ForgetJobBatches::Needs needs{.results_ms = 5 * kDay, .letters_ms = 90 * kDay};
  for (const char* name : {"good", "bad"}) add(1, {.batch = name});
  end({0}, true);
  end({1}, false);
  forget_at(5000, needs);
  forget_at(4999 + 5 * kDay, needs);
  EXPECT_TRUE(batches().find("good"));
  forget_at(4999 + 90 * kDay, needs);
  EXPECT_FALSE(batches().find("good"));
  EXPECT_TRUE(batches().find("bad"));
  forget_at(5000 + 90 * kDay, needs);
  EXPECT_TRUE(batches().is_empty());
}

TEST_F(JobBatchRulesTest, AfterADayAMemberBeginsAFollowedBatchAnewAndJoinsAnyOther) {
  const ForgetJobBatches::Needs needs{.results_ms = 30 * kDay};
  add(1, {.batch = "weekly"});
  add(1, {.after = "weekly"});
  add(1, {.batch = "invoice"});
  end({0, 1, 2}, true);
  forget_at(5000, needs);
  forget_at(5000 + kDay, needs);
  for (const char* name : {"weekly", "invoice"}) add(1, {.batch = name});
  end({3, 4}, true);
  EXPECT_EQ(results("weekly"), Jobs({3}));
  EXPECT_EQ(results("invoice"), Jobs({2, 4}));
}

TEST_F(JobBatchRulesTest, ABatchThatGoesForRoomLeavesItsNameAsLongAsItsResults) {
  const ForgetJobBatches::Needs needs{.results_ms = 5 * kDay};
  for (const char* name : {"old", "new"}) add(1, {.batch = name});
  end({0}, true);
  forget_at(5000, needs);
  end({1}, true);
  forget_at(kDay, needs);
  forget_at(kDay + JobBatches::kLeastKeptMs, needs, true);
  EXPECT_TRUE(batches().lacks_members("old"));
  EXPECT_TRUE(batches().find("new"));
  forget_at(kDay + JobBatches::kLeastKeptMs, needs, true);
  EXPECT_TRUE(batches().lacks_members("new"));
  forget_at(5000 + 5 * kDay, needs);
  EXPECT_FALSE(batches().lacks_members("old"));
  forget_at(6 * kDay, needs);
  EXPECT_TRUE(batches().is_empty());
}

TEST_F(JobBatchRulesTest, ACancelledLaterStepWaitsForAllEarlierOnes) {
  add(1, {.batch = "1"});
  add(1, {.batch = "2", .after = "1"});
  add(1, {.batch = "3", .after = "2"});
  end({2}, false);
  EXPECT_TRUE(is_early("3"));
  end({1}, false);
  EXPECT_TRUE(is_early("3"));
  end({0}, true);
  EXPECT_FALSE(is_early("3"));
}

TEST_F(JobBatchRulesTest, TheStoredBytesStay) {
  const JoinJobBatches join{"q", 2, Offset(3), {{Offset(4), Offset(5), "f/1"}}, false, true, {"f"}};
  const JobRun run{Offset(4), Offset(5), {.batch = JobBatchNumber(6), .moved_by = 3}};
  support::PinnedBytes pins;
  for (const Command& command :
       std::vector<Command>{join, JobBatchPage{"q", false, Offset(3), Offset(9), {{run, "a"}}},
                            ForgetJobBatches{2, 3, true, ForgetJobBatches::Needs{4, 5}}})
    pins.add_command(command, decode);
  for (const char* name : {"gone", "a"}) add(1, {.batch = name});
  end({0, 1}, false);
  add(1, {.batch = "a", .earlier = Offset(1)});
  forget_at(kDay, {.results_ms = kDay}, true);
  EXPECT_TRUE(batches().lacks_members("gone"));
  EXPECT_EQ(state().snapshot().text()[4], 17);
  pins.add_snapshot(state());
  pins.check("partition-job-batch-rules.hex");
}

}  // namespace
}  // namespace kontiki::partition
