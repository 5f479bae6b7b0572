// The checker of order by key and delays, shown right and broken logs.

#include "sim/check/job_order.h"

#include "model/record_headers.h"
#include "partition/command.h"
#include "partition/moves.h"

#include <gmock/gmock.h>

namespace kontiki::sim {
namespace {

using share::State;
using testing::HasSubstr;

class JobOrderCheckTest : public testing::Test {
 protected:
  static constexpr std::int64_t kNowMs = 1'700'000'000'000;

  void add(EntryKind kind, Slice payload) {
    Entry& entry = log.entries.emplace_back();
    entry.header.kind = kind;
    entry.header.index = Index(log.entries.size());
    entry.header.base_offset = end;
    entry.payload = std::move(payload);
    losses.committed_ms.push_back(kNowMs);
  }
  void job(std::int64_t due_ms = 0, std::int64_t timestamp_ms = kNowMs, ProducerStamp producer = {}) {
    NewRecord record(timestamp_ms, as_bytes("key"), as_bytes("value"));
    if (due_ms > 0) record.add({"x-opt-delivery-time", as_bytes(std::to_string(due_ms))});
    add(EntryKind::kData, batch_from({&record, 1}, producer));
    ++end;
  }
  void copy() { job(kNowMs, kNowMs, partition::move_stamp(LogId(1), 1)); }
  void change(std::int64_t offset, State state) {
    const share::Part part{.first = Offset(offset), .last = Offset(offset), .state = state};
    add(EntryKind::kCommand,
        partition::encode(share::Change{.group = "g", .start = {}, .lock = {}, .parts = {part}}));
  }
  std::string verdict() const { return judge_job_order({}, log, losses); }

  FoundLog log;
  Losses losses;
  Offset end{0};
};

TEST_F(JobOrderCheckTest, AJobWaitsForTheFinishOfItsKey) {
  for (int i = 0; i < 3; ++i) job();
  change(0, State::kFinished);
  change(1, State::kAcquired);
  change(1, State::kArchiving);
  EXPECT_EQ(verdict(), "");
  change(2, State::kAcquired);
  EXPECT_THAT(verdict(), HasSubstr("while offset 1 of its key is not finished"));
}

TEST_F(JobOrderCheckTest, ALaterOrderCountsTheEarlierJobs) {
  for (int i = 0; i < 3; ++i) job();
  change(1, State::kAcquired);
  change(1, State::kAcquired);  // an extension
  EXPECT_EQ(judge_job_order({}, log, losses, Index(5)), "");
  change(2, State::kAcquired);
  EXPECT_THAT(judge_job_order({}, log, losses, Index(5)), HasSubstr("while offset 0 of its key"));
}

TEST_F(JobOrderCheckTest, AJobIsNotEarly) {
  job(kNowMs + 5'000);
  change(0, State::kAcquired);
  EXPECT_THAT(verdict(), HasSubstr("before it is due"));
}

TEST_F(JobOrderCheckTest, AJobThatIsSetAsideComesBackOnce) {
  job(kNowMs, kNowMs - kSetAsideAgeMs);
  EXPECT_THAT(verdict(), HasSubstr("never came back"));
  copy();
  EXPECT_EQ(verdict(), "");
  copy();
  EXPECT_THAT(verdict(), HasSubstr("second copy"));
}

}  // namespace
}  // namespace kontiki::sim
