#include "model/direct_record.h"

#include "model/record_batch_builder.h"

#include <gtest/gtest.h>

#include <algorithm>
#include <string>
#include <vector>

namespace kontiki {
namespace {

// Before each record stands one that fails, with a later time and after it has written over its place.
Slice direct_batch(std::span<const RecordHeader> headers, std::size_t margin_bytes,
                   std::vector<NewRecord>& same) {
  RecordBatchBuilder builder(0, margin_bytes);
  std::string value;
  DirectRecord record(5, headers, [&](std::span<std::byte> out) {
    std::ranges::copy(as_bytes(value), out.begin());
    return true;
  });
  DirectRecord failing(99, headers, [](std::span<std::byte> out) {
    std::ranges::fill(out, std::byte{0xff});
    return false;
  });
  for (std::size_t i = 0; i < 200; ++i) {
    failing.assign(as_bytes("key"), i * 50);
    EXPECT_FALSE(builder.add(failing));
    value.assign(i * i, static_cast<char>(i));
    const auto key = i % 3 == 0 ? std::nullopt : std::optional(as_bytes(value).first(i - 1));
    record.assign(key, value.size());
    EXPECT_TRUE(builder.add(record));
    same.emplace_back(5, key, as_bytes(value));
    for (const RecordHeader& header : headers) same.back().add(header);
  }
  return builder.finish({ProducerId(7), 1, 3});
}

TEST(DirectRecord, ItsBatchIsThatOfTheSameNewRecords) {
  const std::vector<RecordHeader> two{{"null", std::nullopt}, {"delay", as_bytes("500")}};
  for (const std::size_t count : {0U, 2U}) {
    std::vector<NewRecord> same;
    const Slice batch = direct_batch(std::span(two).first(count), count * 100, same);
    EXPECT_TRUE(RecordBatchView::validate(batch.bytes()));
    EXPECT_TRUE(batch == batch_from(same, {ProducerId(7), 1, 3}));
  }
}

TEST(RecordBatchBuilder, TheCrcHoldsWhereverItsLastStepEnds) {
  const std::string value(1000, 'v');
  for (std::vector<NewRecord> records; records.size() < 60;) {
    records.emplace_back(1, std::nullopt, as_bytes(value));
    const Slice batch = batch_from(records, {ProducerId(7), 1, 3});
    EXPECT_TRUE(RecordBatchView::validate(batch.bytes())) << records.size();
    EXPECT_TRUE(RecordBatchView::validate(with_producer(batch.bytes(), {}).bytes())) << records.size();
  }
}

}  // namespace
}  // namespace kontiki
