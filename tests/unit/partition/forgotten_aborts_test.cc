// A state knows, also after a snapshot, where its knowledge of aborted records begins.
#include "partition/forgotten_aborts.h"

#include <gtest/gtest.h>

#include <cstdint>

namespace kontiki::partition {
namespace {

TEST(ForgottenAborts, EveryAbortedRecordIsKnownOrLiesBelowTheMark) {
  using enum TransactionEvent::Kind;
  Transactions all;
  for (std::int64_t number = 1; number <= 60; ++number) {
    TransactionEvent told{.kind = kBegin,
                          .producer = ProducerId(number % 3 == 0 ? 100 + number : 7),
                          .number = static_cast<std::uint64_t>(number)};
    all.begin(told);
    all.wrote(told.producer, Offset(number * 10));
    told.kind = number % 2 == 0 ? kAbort : kCommit;
    all.end(told, Offset(number * 10 + 5));
  }
  EXPECT_EQ(aborts_forgotten_below(all), Offset(0));
  Transactions less = all;
  for (const std::int64_t end : {40, 70, 300, 100, 700}) {
    const Offset before = aborts_forgotten_below(less);
    less.forget_below(Offset(end), 0);
    ByteWriter out;
    less.write(out);
    ByteReader in(out.bytes());
    Transactions restored;
    ASSERT_TRUE(restored.read(in));
    EXPECT_EQ(restored, less);
    const Offset mark = aborts_forgotten_below(restored);
    EXPECT_GE(mark, before);
    EXPECT_TRUE(mark == before || mark <= Offset(end));
    for (std::int64_t number = 2; number <= 60; number += 2) {
      const Offset last(number * 10 + 4);
      EXPECT_TRUE(last < mark || restored.is_aborted(ProducerId(number % 3 == 0 ? 100 + number : 7), last))
          << number;
    }
  }
  EXPECT_EQ(less.fates_bytes(), 0U);
}

}  // namespace
}  // namespace kontiki::partition
