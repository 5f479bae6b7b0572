#include "records/fetched_records.h"

#include "kafka/compression.h"
#include "model/record_headers.h"
#include "records/json_record.h"

#include <gtest/gtest.h>

#include <string>
#include <vector>

namespace kontiki::records {
namespace {

constexpr std::size_t kMemoryBytes = 100'000;

Slice compressed_batch(std::size_t count, const std::string& value, std::size_t headers = 0) {
  NewRecord record(0, std::nullopt, as_bytes(value));
  for (std::size_t i = 0; i < headers; ++i) record.add({"", std::nullopt});
  const Slice plain = batch_from(std::vector(count, record));
  const RecordBatchView batch = *RecordBatchView::parse(plain.bytes());
  return with_records(batch, kafka::compress(Codec::kZstd, batch.records())->bytes(), batch.record_count(),
                      Codec::kZstd);
}

Result<FetchedRecords, Unreadable> unpack_from(const Slice& batches, std::int64_t first) {
  return unpack(
      "t", 0, batches,
      {.wanted = [first](std::int64_t offset) { return offset >= first; }, .memory_bytes = kMemoryBytes});
}

TEST(Unpack, GivesEachRecordOnceInPiecesWhoseJsonFits) {
  const Slice batch = compressed_batch(500, std::string(100, '\1'), 2);
  std::int64_t next = 0;
  while (next < 500) {
    const auto fetched = unpack_from(batch, next);
    ASSERT_TRUE(fetched && !fetched->records.empty());
    std::size_t bytes = 0;
    for (const RecordView& record : fetched->records) {
      EXPECT_EQ(record.offset, next++);
      bytes += to_json_line(record).size();
    }
    EXPECT_LE(bytes, kMemoryBytes);
    EXPECT_EQ(fetched->next_offset, next);
  }
}

TEST(Unpack, RefusesABatchThatExceedsTheMemory) {
  const auto fetched = unpack_from(compressed_batch(200, std::string(1000, 'x')), 0);
  ASSERT_FALSE(fetched);
  EXPECT_TRUE(fetched.error().is_too_large);
  EXPECT_EQ(fetched.error().last_offset, 199);
}

TEST(Unpack, RefusesARecordOnlyIfItsJsonExceedsTheMemory) {
  EXPECT_TRUE(unpack_from(compressed_batch(1, std::string(50'000, 'x')), 0));
  for (const Slice& batch :
       {compressed_batch(2, std::string(20'000, '\1')), compressed_batch(2, "", 10'000)}) {
    const auto fetched = unpack_from(batch, 0);
    ASSERT_FALSE(fetched);
    EXPECT_TRUE(fetched.error().is_too_large);
    EXPECT_EQ(fetched.error().last_offset, 0);
  }
}

}  // namespace
}  // namespace kontiki::records
