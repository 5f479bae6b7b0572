#include "sim/check/one_folder.h"

#include <gtest/gtest.h>

namespace kontiki::sim {
namespace {

TEST(OneFolder, RefusesAnOldFolderThatGoesOnBesideTheNewOne) {
  OneFolder checker;
  EXPECT_EQ(checker.old_one_has_committed(LogId(1), Index(9)), "");
  checker.new_one_votes(LogId(1), Index(10));
  checker.new_one_votes(LogId(1), Index(20));
  EXPECT_EQ(checker.old_one_has_committed(LogId(1), Index(10)), "");
  EXPECT_NE(checker.old_one_has_committed(LogId(1), Index(11)), "");
  EXPECT_EQ(checker.old_one_has_committed(LogId(2), Index(11)), "");
}

}  // namespace
}  // namespace kontiki::sim
