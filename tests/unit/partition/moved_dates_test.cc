// The date of a moved batch. A mirror dates the batch anew unless that date is later than all its records.
#include "replica.h"

#include <gtest/gtest.h>

#include <cstdint>

namespace kontiki::partition {
namespace {

constexpr std::int64_t kArrivalMs = 5000;

std::int64_t date_of_moved(std::int64_t record_ms) {
  Replica replica;
  replica.elect(Term(1));
  const Slice moved = bytes_of({.timestamp = record_ms});
  return replica.partition.admit_moved(*RecordBatchView::parse(moved.bytes()), kArrivalMs).max_timestamp;
}

TEST(MovedDates, AnOlderBatchHasTheTimeOfItsArrival) {
  EXPECT_EQ(date_of_moved(1000), kArrivalMs);
  EXPECT_EQ(date_of_moved(kArrivalMs - 1), kArrivalMs);
}

TEST(MovedDates, TheDateFollowsARecordOfTheSameMillisecondOrOfAFasterClock) {
  EXPECT_EQ(date_of_moved(kArrivalMs), kArrivalMs + 1);
  EXPECT_EQ(date_of_moved(kArrivalMs + 200), kArrivalMs + 201);
}

TEST(MovedDates, TheLastTimestampDoesNotOverflow) {
  EXPECT_EQ(date_of_moved(INT64_MAX), INT64_MAX);
}

}  // namespace
}  // namespace kontiki::partition
