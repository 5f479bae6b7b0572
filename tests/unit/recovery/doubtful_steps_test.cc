// A recovery marks each job whose steps may have stood in the lost entries, and no other.

#include "recovery/doubtful_steps.h"

#include "unit/partition/replica.h"

#include <gmock/gmock.h>

namespace kontiki::recovery {
namespace {

// Jobs 0 to 4 are locked, and no worker has had the others.
class DoubtfulSteps : public testing::Test {
 protected:
  DoubtfulSteps() {
    replica.elect(Term(1));
    replica.produce(partition::Batch{.count = 10});
    commit(share::Change{"q", share::Change::Kind::kBegin, Offset(0), {}, {}});
    commit(share::Change{"q",
                         share::Change::Kind::kParts,
                         {},
                         {"m", 30},
                         {{Offset(0), Offset(4), share::State::kAcquired, 1}}});
  }
  void commit(const partition::Command& command) {
    replica.propose(command);
    replica.commit();
  }
  void save(std::int64_t job, StepKind kind, StepState state = StepState::kDone) {
    commit(partition::SaveSteps{
        "q", Offset(job), {{kind, state, "s" + std::to_string(replica.partition.applied().value)}}});
  }
  std::vector<std::int64_t> marked(const Forced& forced, std::vector<Hole> holes = {}) {
    PartitionCopy copy{.source = {}, .scan = {.holes = std::move(holes), .last = {}, .members = {}}};
    EXPECT_TRUE(copy.state.restore(replica.partition.snapshot().bytes()));
    std::vector<std::int64_t> jobs;
    for (const partition::Command& command : mark_doubtful_steps(copy, forced))
      jobs.push_back(std::get<partition::SaveSteps>(command).job.value);
    return jobs;
  }

  partition::Replica replica;
};

TEST_F(DoubtfulSteps, ALostEndConcernsAllBegunJobsOfAQueueWithSteps) {
  const Forced forced{.is_end_lost = true, .skipped = 100, .skipped_from = Offset(4)};
  EXPECT_THAT(marked(forced), testing::IsEmpty());
  save(0, StepKind::kValue);
  EXPECT_THAT(marked(forced), testing::ElementsAre(0, 1, 2, 3, 104));
}

TEST_F(DoubtfulSteps, ASaveBehindTheHoleClearsItsJobUnlessAWaitIsOpen) {
  save(0, StepKind::kValue);
  save(1, StepKind::kValue);
  save(2, StepKind::kSignal, StepState::kOpen);
  const LogStart last{replica.partition.applied(), Term(1), Offset(4)};
  save(1, StepKind::kValue);
  save(2, StepKind::kValue);
  EXPECT_THAT(marked({}), testing::IsEmpty());
  EXPECT_THAT(marked({}, {{last, last}}), testing::ElementsAre(0, 2, 3));
}

}  // namespace
}  // namespace kontiki::recovery
