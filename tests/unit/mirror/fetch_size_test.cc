#include "mirror/fetch_size.h"

#include <gtest/gtest.h>

namespace kontiki::mirror {
namespace {

TEST(FetchSize, ItFollowsTheLinkButNotAnIdleSource) {
  FetchSize size;
  size.note_answer(1'000'000, 10'000'000);
  EXPECT_EQ(size.bytes(), 200'000);
  for (int answers = 0; answers < 2; ++answers) size.note_answer(size.bytes(), 100'000);
  EXPECT_EQ(size.bytes(), FetchSize::kBytesMax);
  size.note_answer(0, 1'000'000);
  EXPECT_EQ(size.bytes(), FetchSize::kBytesMax);
}

}  // namespace
}  // namespace kontiki::mirror
