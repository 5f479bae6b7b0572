#include "broker/queue/moves/letter_origins.h"

#include "share/window.h"

#include <gtest/gtest.h>

#include <string>
#include <string_view>

namespace kontiki::broker {
namespace {

// Each character is the queue of one letter.
LetterOrigins origins_of_letters(std::string_view queues) {
  LetterOrigins origins(Offset(0));
  for (const char queue : queues) origins.add(origins.end(), {std::string(1, queue), std::string(1, queue)});
  return origins;
}

TEST(LetterOrigins, EachQueueCountsOnlyItsOwnLetters) {
  const LetterOrigins origins = origins_of_letters("aabbbacab");
  EXPECT_EQ(origins.count({"a"}, nullptr), 4);
  EXPECT_EQ(origins.count({"b"}, nullptr), 4);
  EXPECT_EQ(origins.count({"c"}, nullptr), 1);
  EXPECT_EQ(origins.count({"d"}, nullptr), 0);
}

TEST(LetterOrigins, ASubscriptionCountsOnlyTheLettersOfItsGroup) {
  LetterOrigins origins(Offset(0));
  for (const char* group : {"t.one", "t.two", "t.two"}) origins.add(origins.end(), {"t", group});
  EXPECT_EQ(origins.count({"t", "t.one"}, nullptr), 1);
  EXPECT_EQ(origins.count({"t", "t.two"}, nullptr), 2);
  EXPECT_EQ(origins.count({"t", "t.none"}, nullptr), 0);
  EXPECT_EQ(origins.count({"t"}, nullptr), 3);
}

TEST(LetterOrigins, LettersThatAreDoneDoNotCount) {
  LetterOrigins origins = origins_of_letters("aabbbacab");
  const share::Window window(Offset(3));
  EXPECT_EQ(origins.count({"b"}, &window), 3);
  origins.forget_below(Offset(4));
  EXPECT_EQ(origins.count({"a"}, nullptr), 2);
  EXPECT_EQ(origins.count({"b"}, nullptr), 2);
  origins.forget_below(Offset(20));
  EXPECT_EQ(origins.count({"b"}, nullptr), 0);
  EXPECT_EQ(origins.end(), Offset(20));
}

TEST(LetterOrigins, AFullTableHasRoomAgainOnceItsFirstLettersAreDone) {
  LetterOrigins origins(Offset(0));
  while (!origins.is_full()) origins.add(origins.end(), {std::to_string(origins.end().value)});
  EXPECT_EQ(origins.end(), Offset(LetterOrigins::kOriginsMax));
  origins.forget_below(Offset(1));
  EXPECT_FALSE(origins.is_full());
}

}  // namespace
}  // namespace kontiki::broker
