#include "broker/intake/copied_batches.h"
#include "model/copied_batch.h"
#include "partition/moves.h"
#include "source_batches.h"

#include <gtest/gtest.h>

namespace kontiki::broker::intake {
namespace {

std::int64_t date_in_copy(const Slice& batch, std::int64_t header_ms) {
  const Slice told = with_max_timestamp(*RecordBatchView::parse(batch.bytes()), header_ms);
  return CopiedBatches(source::fetched(0, {told}), {.now_ms = 7000}).next().back().max_timestamp;
}

TEST(CopiedDates, TheRecordsCountUnlessABrokerHasDatedTheBatch) {
  constexpr std::int16_t kOfAppend = 8;
  EXPECT_EQ(date_in_copy(source::batch(0, 3), -1), 1002);
  EXPECT_EQ(date_in_copy(kafka::compressed(source::batch(0, 3), Codec::kLz4), 1000), 1002);
  EXPECT_EQ(date_in_copy(source::batch(0, 3, {}, kOfAppend), 500), 500);
  EXPECT_EQ(date_in_copy(source::batch(0, 3, partition::copied_move_stamp()), 4000), 4000);
}

}  // namespace
}  // namespace kontiki::broker::intake
