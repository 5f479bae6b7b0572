// The checker of tokens and of queue.unique.until finds the mistakes in histories that are broken on purpose.

#include "sim/check/added_jobs.h"

#include "kafka/job_headers.h"
#include "partition/command.h"

#include <gmock/gmock.h>

namespace kontiki::sim {
namespace {

// Two jobs have the id "u". The first has the token "a", and gets the state before the second is stored.
std::string judge_twins(share::State state, const char* second_token, const AddedJobs& added) {
  FoundLog log;
  for (const std::string_view token : {"a", second_token}) {
    NewRecord record(0, std::nullopt, as_bytes(token));
    record.add({kafka::kUniqueIdHeader, as_bytes("u")});
    Entry job, change;
    job.header.kind = EntryKind::kData;
    job.header.base_offset = Offset(log.entries.empty() ? 0 : 1);
    job.payload = batch_from({&record, 1});
    change.header.kind = EntryKind::kCommand;
    change.payload = partition::encode(
        share::Change{"q", share::Change::Kind::kParts, {}, {"m", 30}, {{Offset(0), Offset(0), state, 1}}});
    log.entries.insert(log.entries.end(), {job, change});
  }
  return judge_added_jobs(log, added, true);
}

TEST(AddedJobsTest, TwinsAndWrongAnswersAreFound) {
  using enum share::State;
  EXPECT_EQ(judge_twins(kAcquired, "b", {true, {{"u", "b", 1}}}), "");
  EXPECT_THAT(judge_twins(kAcquired, "b", {}), testing::HasSubstr("is taken"));
  EXPECT_THAT(judge_twins(kFinished, "a", {false, {{"u", "a", 0}}}), testing::HasSubstr("stored twice"));
  EXPECT_THAT(judge_twins(kFinished, "b", {false, {{"u", "b", 0}}}), testing::HasSubstr("another job"));
}

}  // namespace
}  // namespace kontiki::sim
