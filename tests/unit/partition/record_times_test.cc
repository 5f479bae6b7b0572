// Each record's timestamp counts, wherever the record stands in its batch.
#include "replica.h"

#include <gtest/gtest.h>

namespace kontiki::partition {
namespace {

// The topic takes the times from 900 to 1010.
Admission admission_of_times(std::initializer_list<std::int64_t> times) {
  Replica replica;
  replica.elect(Term(1));
  PartitionConfig config;
  config.message_timestamp_after_max_ms = 10;
  config.message_timestamp_before_max_ms = 100;
  replica.partition.set_config(config);
  std::vector<RecordToBuild> records;
  for (const std::int64_t time : times) records.push_back({std::nullopt, "v", time});
  return replica.partition.admit(build_batch(records), 1000);
}

TEST(RecordTimes, TheNewestRecordDatesTheBatch) {
  EXPECT_EQ(admission_of_times({900, 1010, 950}).max_timestamp, 1010);
}

TEST(RecordTimes, ARecordWithoutATimestampPasses) {
  const Admission mixed = admission_of_times({950, -1, 940});
  EXPECT_EQ(mixed.error, AdmitError::kNone);
  EXPECT_EQ(mixed.max_timestamp, 950);
  const Admission none = admission_of_times({-1, -1});
  EXPECT_EQ(none.error, AdmitError::kNone);
  EXPECT_EQ(none.max_timestamp, -1);
}

TEST(RecordTimes, OneRecordOutOfTimeIsRefused) {
  for (const std::int64_t time : {-2, 899, 1011}) {
    const Admission admission = admission_of_times({950, -1, time, 1000});
    EXPECT_EQ(admission.error, AdmitError::kInvalidTimestamp) << time;
  }
}

}  // namespace
}  // namespace kontiki::partition
