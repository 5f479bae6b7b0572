// A slow broker stays sick while its links break and come back.
#include "broker/cluster/links/link_picture.h"

#include <gtest/gtest.h>

#include <cstdint>

namespace kontiki::broker {
namespace {

class LastingComplaint : public testing::Test {
 protected:
  using enum LinkState;
  static constexpr NodeId kSelf{1}, kTwo{2}, kThird{3};

  LastingComplaint() {
    is_sick_at(0, kGood, kGood);
    for (const NodeId other : {kTwo, kThird}) picture.told(other, {.links = {{kSelf, kSlow}}}, 0);
  }
  bool is_sick_at(std::int64_t second, LinkState to_two, LinkState to_third) {
    picture.update({{kTwo, to_two}, {kThird, to_third}}, second * 1'000'000);
    return picture.is_sick();
  }

  LinkPicture picture{kSelf};
};

TEST_F(LastingComplaint, OutlastsABreakOfItsLinkUntilANewViewComes) {
  EXPECT_TRUE(is_sick_at(5, kGood, kDown));
  EXPECT_TRUE(is_sick_at(6, kGood, kGood));
  EXPECT_TRUE(is_sick_at(7, kDown, kDown));
  EXPECT_TRUE(is_sick_at(8, kGood, kGood));
  picture.told(kTwo, {}, 9'000'000);
  EXPECT_FALSE(is_sick_at(9, kGood, kGood));
}

TEST_F(LastingComplaint, EndsWhenItsLinkStaysDown) {
  EXPECT_FALSE(is_sick_at(30, kDown, kDown));
  EXPECT_FALSE(is_sick_at(31, kGood, kGood));
}

}  // namespace
}  // namespace kontiki::broker
