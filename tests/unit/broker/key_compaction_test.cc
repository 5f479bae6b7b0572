// What compaction takes from batches, and what it leaves alone.

#include "broker/replicas/key_compaction.h"

#include "kafka/compression.h"

#include <gtest/gtest.h>

#include <string>
#include <vector>

namespace kontiki::broker {
namespace {

using Records = std::vector<RecordToBuild>;

RecordToBuild record(const std::optional<std::string>& key, const std::optional<std::string>& value) {
  return {key, value, 1000};
}

Entry entry_of(std::int64_t offset, const Records& records, Codec codec = Codec::kNone,
               std::int16_t attributes = 0) {
  Slice payload = build_batch(records, {ProducerId(7), 0, 5}, attributes);
  if (codec != Codec::kNone) {
    const auto plain = RecordBatchView::parse(payload.bytes());
    payload =
        with_records(*plain, kafka::compress(codec, plain->records())->bytes(), plain->record_count(), codec);
  }
  stamp(payload.writable(), Offset(offset), 1);
  return {{.index = Index(static_cast<std::uint64_t>(offset) + 1),
           .term = Term(1),
           .base_offset = Offset(offset),
           .offset_count = static_cast<std::uint32_t>(records.size()),
           .max_timestamp = 1000,
           .kind = EntryKind::kData},
          payload};
}

KeyCompaction::Options compaction_options(std::size_t keys_max = 1000) {
  return {.now_ms = 10'000,
          .delete_retention_ms = 100,
          .keys_max = keys_max,
          .decompressed_bytes_max = 1u << 20,
          .seed = 3,
          .transactions = {}};
}

// "offset key=value" of each record that is left.
std::vector<std::string> left_of(const Entry& entry, const std::optional<Slice>& reduced) {
  const auto batch = RecordBatchView::parse(reduced ? reduced->bytes() : entry.payload.bytes());
  EXPECT_TRUE(batch && batch->crc() == batch->computed_crc());
  const auto records = kafka::decompress(batch->codec(), batch->records(), 1u << 20);
  std::vector<std::string> out;
  if (batch->record_count() == 0) return out;
  EXPECT_TRUE(batch->for_each(records->bytes(), [&](const RecordBatchView::Record& r) {
    out.push_back(std::to_string(batch->base_offset().value + r.offset_delta) + " " +
                  std::string(r.key ? as_text(*r.key) : "-") + "=" +
                  std::string(r.value ? as_text(*r.value) : "deleted"));
    return true;
  }));
  return out;
}

TEST(KeyCompaction, OnlyTheNewestRecordOfAKeyIsLeft) {
  for (const Codec codec : {Codec::kNone, Codec::kGzip, Codec::kSnappy, Codec::kLz4, Codec::kZstd}) {
    const Entry first = entry_of(
        0, {record("a", "1"), record("b", "1"), record("", "1"), record("a", "2"), record(std::nullopt, "1")},
        codec);
    const Entry second = entry_of(5, {record("b", "2"), record("", "2")}, codec);
    KeyCompaction compaction(compaction_options());
    (void)compaction.note(first);
    (void)compaction.note(second);
    EXPECT_EQ(left_of(first, compaction.reduce(first, std::nullopt)),
              (std::vector<std::string>{"3 a=2", "4 -=1"}));
    EXPECT_FALSE(compaction.reduce(second, std::nullopt)) << "nothing is replaced";
    EXPECT_TRUE(compaction.is_thorough());
  }
}

TEST(KeyCompaction, ABatchThatLostAllIsAHeaderAndStaysSo) {
  const Entry entry = entry_of(0, {record("a", "1"), record("b", "1")}, Codec::kZstd);
  KeyCompaction compaction(compaction_options());
  (void)compaction.note(entry_of(2, {record("a", "2"), record("b", "2")}));
  const auto reduced = compaction.reduce(entry, std::nullopt);
  ASSERT_TRUE(reduced);
  EXPECT_EQ(reduced->size(), RecordBatchView::kHeaderBytes);
  EXPECT_EQ(RecordBatchView::parse(reduced->bytes())->codec(), Codec::kNone) << "there is nothing to unpack";
  EXPECT_FALSE(compaction.reduce({entry.header, *reduced}, std::nullopt));
  EXPECT_TRUE(compaction.note({entry.header, *reduced}));
}

// Producer 7 aborted what stands at 1 and 2, and committed 4.
TEST(KeyCompaction, WhatWasAbortedGoesAndReplacesNothing) {
  using Kind = TransactionEvent::Kind;
  const auto event = [](Kind kind, std::uint64_t number) {
    return TransactionEvent{.kind = kind, .producer = ProducerId(7), .number = number};
  };
  const auto written = [](std::int64_t offset, const std::string& value) {
    return entry_of(offset, {record("a", value)}, Codec::kNone, kTransactionalBatch);
  };
  auto of = compaction_options();
  of.transactions.begin(event(Kind::kBegin, 1));
  of.transactions.wrote(ProducerId(7), Offset(1));
  of.transactions.end(event(Kind::kAbort, 1), Offset(3));
  of.transactions.begin(event(Kind::kBegin, 2));
  of.transactions.wrote(ProducerId(7), Offset(4));
  of.transactions.end(event(Kind::kCommit, 2), Offset(5));
  const Entry before = entry_of(0, {record("a", "1")});
  const Entry end = {entry_of(3, {record("a", "")}).header, build_end_marker(event(Kind::kAbort, 1), 1000)};

  KeyCompaction compaction(of);
  for (const Entry& entry : {before, written(1, "2"), written(2, "3"), end}) (void)compaction.note(entry);
  EXPECT_FALSE(compaction.reduce(before, std::nullopt)) << "it is the newest that was committed";
  EXPECT_EQ(left_of(written(2, "3"), compaction.reduce(written(2, "3"), std::nullopt)),
            std::vector<std::string>());
  EXPECT_FALSE(compaction.reduce(end, std::nullopt)) << "consumers need the end";
  (void)compaction.note(written(4, "4"));
  EXPECT_EQ(left_of(before, compaction.reduce(before, std::nullopt)), std::vector<std::string>());
}

TEST(KeyCompaction, ADeletionGoesAfterItsTime) {
  const Entry entry = entry_of(0, {record("a", std::nullopt), record("b", "1")});
  KeyCompaction compaction(compaction_options());
  (void)compaction.note(entry);
  EXPECT_FALSE(compaction.reduce(entry, std::nullopt));
  EXPECT_FALSE(compaction.reduce(entry, 9'900));
  EXPECT_EQ(left_of(entry, compaction.reduce(entry, 9'899)), std::vector<std::string>{"1 b=1"});
}

TEST(KeyCompaction, WhatDoesNotFitOrCannotBeReadIsLeftAndSaid) {
  const Entry older = entry_of(0, {record("a", "1"), record("b", "1"), record("c", "1")});
  const Entry newer = entry_of(3, {record("a", "2"), record("b", "2"), record("c", "2")});
  KeyCompaction small(compaction_options(2));
  EXPECT_TRUE(small.note(newer)) << "there will never be more room";
  EXPECT_FALSE(small.is_thorough());
  EXPECT_EQ(left_of(older, small.reduce(older, std::nullopt)), std::vector<std::string>{"2 c=1"});
  EXPECT_FALSE(small.note(entry_of(6, {record("c", "3")}))) << "the next round begins with it";
  small.next_round();
  EXPECT_TRUE(small.note(entry_of(6, {record("c", "3")})));
  EXPECT_EQ(left_of(older, small.reduce(older, std::nullopt)), (std::vector<std::string>{"0 a=1", "1 b=1"}));

  Entry garbled = entry_of(0, {record("a", "1")}, Codec::kZstd);
  garbled.payload.writable()[RecordBatchView::kHeaderBytes] ^= std::byte{0xff};
  KeyCompaction compaction(compaction_options());
  (void)compaction.note(newer);
  EXPECT_TRUE(compaction.is_thorough());
  EXPECT_FALSE(compaction.reduce(garbled, std::nullopt));
  EXPECT_FALSE(compaction.is_thorough());
}

TEST(KeyTable, HoldsTheNewestOffsetOfEachKey) {
  KeyTable table(100'000, 1);
  const auto key = [](int i) { return "key " + std::to_string(i); };
  for (int round = 0; round < 2; ++round)
    for (int i = 0; i < 100'000; ++i) ASSERT_TRUE(table.put(as_bytes(key(i)), Offset(100'000 * round + i)));
  EXPECT_FALSE(table.put(as_bytes("another"), Offset(1)));
  EXPECT_FALSE(table.find(as_bytes("another")));
  for (int i = 0; i < 100'000; ++i) ASSERT_EQ(table.find(as_bytes(key(i))), Offset(100'000 + i));
}

}  // namespace
}  // namespace kontiki::broker
