// A lock knows its taker: from the member id that earlier releases stored, or from its own fields.
#include "share/lock.h"

#include "model/member_id.h"
#include "share/acknowledgement.h"
#include "share/verdict.h"

#include <gtest/gtest.h>

namespace kontiki::share {
namespace {

using enum Taker::Kind;

struct EncodedId {
  const char* member;
  const char* digits;
  TakeFields fields;
};

// Version 0.7.0 makes and reads these ids.
TEST(MemberIdTest, TheIdsOfReleasedVersionsHaveTheirFields) {
  constexpr QueueMarks kMarks{0xabcdef, 0x0123456789ab};
  for (const EncodedId& id : std::vector<EncodedId>{
           {"http-1fabcdef-0123456789ab", "1f", {{kHttp}, kMarks}},
           {"http-s1fabcdef-0123456789ab", "1f", {{kHttp, true}, kMarks}},
           {"http-1fnabcdef-0123456789ab", "1f", {{kHttp, false, true}, kMarks}},
           {"http-s1fnabcdef-0123456789ab~a-b~dc~ud~ce~af",
            "1f",
            {{kHttp, true, true, "a-b.c_d:e@f"}, kMarks}},
           {"http-~mail", "", {{kHttp, false, false, "mail"}}},
           {"work-77~2abcdef-0123456789ab", "2", {{kTethered, false, false, "work-77"}, kMarks}},
           {"work-77~2nabcdef-0123456789ab", "2", {{kTethered, false, true, "work-77"}, kMarks}}}) {
    EXPECT_EQ(decode_member_id(id.member), id.fields) << id.member;
    EXPECT_EQ(encode_member_id(id.digits, id.fields), id.member);
  }
}

TEST(MemberIdTest, AnotherIdHasNoFields) {
  for (const char* member : {"", "http", "work-77", "work--", "java-1fnabcdef-0123456789ab"})
    EXPECT_EQ(decode_member_id(member), TakeFields()) << member;
}

TEST(LockTest, StatesOnlyATakerThatItsIdDoesNotEncode) {
  for (const char* member : {"consumer", "http-s1~mail", "work-77~2"})
    EXPECT_EQ(Lock::of(member, decode_member_id(member).taker, 5), (Lock{member, 5}));
  EXPECT_EQ(Lock::of("http-s1~mail", Taker(), 5).taker(), Taker());
}

class HoldersTest : public testing::Test {
 protected:
  HoldersTest() {
    groups.apply({.group = "g", .kind = Change::Kind::kBegin, .start = {}, .lock = {}, .parts = {}});
  }
  void put(std::int64_t job, State state, Lock lock) {
    groups.apply({.group = "g",
                  .start = {},
                  .lock = std::move(lock),
                  .parts = {{Offset(job), Offset(job), state, 1}}});
  }
  const Window& window() const { return *groups.find("g"); }

  Groups groups;
};

TEST_F(HoldersTest, ATetherReleasesItsTakesAndNoConsumerWithASimilarId) {
  put(0, State::kAcquired, {"w~1", 5});
  put(1, State::kAcquired, Lock::of("w~2", Taker(), 5));
  put(2, State::kAcquired, Lock::of("x", {.kind = kTethered, .name = "w"}, 5));
  put(3, State::kAcquired, Lock::of("y", {.kind = kHttp, .name = "w"}, 5));
  std::vector<std::int64_t> released;
  for (const Part& part : give_up(window(), "w", Settings()))
    for (Offset job = part.first; job <= part.last; ++job) released.push_back(job.value);
  EXPECT_EQ(released, (std::vector<std::int64_t>{0, 2}));
}

TEST_F(HoldersTest, ALateExtensionHasTheTakerOfItsTake) {
  const Taker taker{kHttp, true, false, "mail"};
  put(0, State::kAcquired, Lock::of("http-1", taker, 5));
  put(0, State::kAvailable, {});
  const Verdicts extension{
      .member = "http-1", .kind = VerdictKind::kExtend, .records = {{Offset(0), 1}}, .taker = taker};
  const Ruled ruled = rule(groups, "g", extension, Settings(), Offset(0));
  ASSERT_EQ(ruled.rulings, std::vector{Ruling::kDoneLate});
  groups.apply(ruled.change);
  EXPECT_EQ(window().find(Offset(0))->second.holder->taker, taker);
}

}  // namespace
}  // namespace kontiki::share
