// The checker of held segments finds a needed record that is dropped, and a held entry that is not the log's.
#include "sim/check/held_jobs.h"

#include "unit/partition/replica.h"

#include <gmock/gmock.h>

#include <string>
#include <vector>

namespace kontiki::sim {
namespace {

class HeldJobsTest : public testing::Test {
 protected:
  HeldJobsTest() {
    replica.elect(Term(1));
    begin("g");
    replica.produce(partition::Batch{.count = 2});
    first = replica.log.back();
    replica.produce(partition::Batch{.count = 2});
    second = replica.log.back();
    replica.propose(share::Change{
        .group = "g", .start = {}, .lock = {}, .parts = {{Offset(0), Offset(2), share::State::kFinished}}});
  }
  void begin(const std::string& group) {
    replica.propose(share::Change{
        .group = group, .kind = share::Change::Kind::kBegin, .start = Offset(0), .lock = {}, .parts = {}});
  }
  std::string judge(const std::vector<Entry>& held) {
    FoundLog log;
    log.entries = replica.log;
    return checker.judge({}, log, second.header.index, held);
  }

  partition::Replica replica;
  Entry first, second;
  HeldJobs checker;
};

TEST_F(HeldJobsTest, FinishedRecordsMayGoAndUnfinishedOnesMayNot) {
  EXPECT_EQ(judge({second}), "");
  EXPECT_THAT(judge({first}), testing::HasSubstr("offset 3 is dropped"));
}

TEST_F(HeldJobsTest, ALaterGroupMayMissOlderRecords) {
  begin("h");
  EXPECT_EQ(judge({second}), "");
}

TEST_F(HeldJobsTest, AHeldEntryIsAPartOfTheLogs) {
  Entry other = second;
  other.header.term = Term(2);
  EXPECT_THAT(judge({other}), testing::HasSubstr("is not that of the log"));
}

}  // namespace
}  // namespace kontiki::sim
