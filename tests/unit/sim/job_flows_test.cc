// The checker of flows accepts a right history, and names each wrong one.

#include "sim/check/job_flows.h"

#include "model/job_batch_headers.h"
#include "partition/command.h"

#include <gmock/gmock.h>

namespace kontiki::sim {
namespace {

// The log has a member at offset 0, and its follower.
std::string verdict_on_flow(const std::vector<share::Change>& changes, const std::set<std::int64_t>& accepted,
                            const std::vector<ListedResults>& lists = {}) {
  std::vector<NewRecord> jobs{{0, std::nullopt, as_bytes("member")}, {0, std::nullopt, as_bytes("follower")}};
  jobs[0].add({kBatchHeader, as_bytes("a")});
  jobs[1].add({kAfterHeader, as_bytes("a")});
  FoundLog log;
  Entry& records = log.entries.emplace_back();
  records.header.kind = EntryKind::kData;
  records.header.base_offset = Offset(0);
  records.payload = batch_from(jobs);
  for (const share::Change& change : changes) {
    Entry& command = log.entries.emplace_back();
    command.header.kind = EntryKind::kCommand;
    command.payload = partition::encode(change);
  }
  return judge_job_flows(log, accepted, lists);
}

TEST(JobFlows, AFollowerNeedsItsBatchAndItsWhen) {
  using testing::HasSubstr;
  const auto with = [](const share::Part& part) {
    return share::Change{"q", share::Change::Kind::kParts, {}, {}, {part}};
  };
  const share::Change ends = with({Offset(0), Offset(0), share::State::kFinished});
  const share::Change starts = with({Offset(1), Offset(1), share::State::kAcquired, 1});
  const share::Change dies =
      with({Offset(1), Offset(1), share::State::kArchiving, 0, share::Cause::kRejected});
  share::Change releases = with({Offset(1), Offset(1)});
  releases.ranks = {{Offset(1), {Offset(1), 0}}};
  EXPECT_EQ(verdict_on_flow({ends, releases, starts}, {0}), "");
  EXPECT_EQ(verdict_on_flow({ends, dies}, {}), "");
  EXPECT_THAT(verdict_on_flow({ends, starts}, {0}), HasSubstr("is not released"));
  EXPECT_THAT(verdict_on_flow({releases}, {0}), HasSubstr("1 unfinished"));
  EXPECT_THAT(verdict_on_flow({ends, releases}, {}), HasSubstr("1 failed"));
  EXPECT_THAT(verdict_on_flow({ends, dies}, {0}), HasSubstr("dies"));
  EXPECT_THAT(verdict_on_flow({ends, releases, releases}, {0}), HasSubstr("twice"));
  EXPECT_EQ(verdict_on_flow({ends}, {0}, {{"a", 1, {0}}}), "");
  EXPECT_THAT(verdict_on_flow({ends}, {0}, {{"a", 1, {}}}), HasSubstr("lists the results"));
  EXPECT_THAT(verdict_on_flow({ends}, {0}, {{"a", 2, {0, 0}}}), HasSubstr("lists the results"));
}

}  // namespace
}  // namespace kontiki::sim
