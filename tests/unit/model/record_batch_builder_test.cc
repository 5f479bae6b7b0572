#include "model/record_batch_builder.h"

#include <gtest/gtest.h>

#include <algorithm>
#include <cstdint>
#include <span>
#include <string>
#include <vector>

namespace kontiki {
namespace {

// The times go back and forth, and some differences overflow.
std::vector<NewRecord> mixed_records() {
  std::vector<NewRecord> records;
  for (std::size_t i = 0; i < 300; ++i) {
    const std::string value(i == 150 ? 100'000 : i * 3, static_cast<char>(i));
    const auto key = i % 3 == 0 ? std::nullopt : std::optional(as_bytes(value).first(value.size() / 9));
    const auto time_ms = i % 50 == 7 ? INT64_MIN : static_cast<std::int64_t>(1 + i * 7919 % 1000);
    records.emplace_back(time_ms, key, i % 11 == 0 ? std::nullopt : std::optional(as_bytes(value)));
    if (i % 4 == 0) records.back().add({"name", key});
  }
  return records;
}

TEST(RecordBatchBuilder, ABatchThatGrowsHoldsItsRecords) {
  const std::vector<NewRecord> records = mixed_records();
  for (const std::size_t bytes_expected : {0U, 5000U, 1U << 20}) {
    RecordBatchBuilder builder(bytes_expected);
    std::size_t bytes = 0;
    for (const NewRecord& record : records) {
      bytes = builder.bytes_with(record.timestamp_ms(), record.written_size());
      builder.add(record);
    }
    const Slice batch = builder.finish();
    EXPECT_EQ(batch.size(), bytes);
    EXPECT_TRUE(batch == batch_from(records));
    std::vector<std::int64_t> times_ms;
    const auto view = RecordBatchView::parse(batch.bytes());
    ASSERT_TRUE(view && view->for_each([&](const RecordBatchView::Record& record) {
      times_ms.push_back(record.timestamp);
      return true;
    }));
    EXPECT_TRUE(std::ranges::equal(times_ms, records, {}, {}, &NewRecord::timestamp_ms));
    EXPECT_EQ(view->max_timestamp(), std::ranges::max(times_ms));
  }
}

TEST(RecordBatchBuilder, ItsPartsAreTheBatchesOfTheirRecords) {
  const std::vector<NewRecord> records = mixed_records();
  RecordBatchBuilder whole;
  for (const NewRecord& record : records) whole.add(record);
  whole.finish({ProducerId(5), 1, 9});
  for (const std::size_t count_max : {1U, 7U, 150U, 299U, 1000U}) {
    std::span<const NewRecord> rest = records;
    for (RecordBatchBuilder& part : whole.split(count_max)) {
      ASSERT_EQ(part.count(), std::min(count_max, rest.size()));
      EXPECT_TRUE(part.finish() == batch_from(rest.first(part.count())));
      rest = rest.subspan(part.count());
    }
    EXPECT_TRUE(rest.empty());
  }
}

}  // namespace
}  // namespace kontiki
