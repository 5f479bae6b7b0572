#include "share/spare_try.h"

#include <gtest/gtest.h>

namespace kontiki::share {
namespace {

TEST(ReportedFailuresTest, OnlyAReportedTryIsNotLost) {
  ReportedFailures failures;
  failures.add(Offset(3), Offset(6));
  failures.remove(Offset(4), Offset(5));
  const auto suspects =
      suspects_among({Part{Offset(2), Offset(7), State::kAcquired, 2}}, failures.may_be_lost(), 2);
  EXPECT_EQ(suspects, (std::vector<std::int64_t>{2, 4, 5, 7}));
}

TEST(ReportedFailuresTest, AForgottenTryMayBeLost) {
  ReportedFailures failures;
  failures.add(Offset(0), Offset(std::int64_t{JobNotes::kErrorsMax}));
  EXPECT_TRUE(failures.may_be_lost()(Offset(0)));
  EXPECT_FALSE(failures.may_be_lost()(Offset(1)));
}

}  // namespace
}  // namespace kontiki::share
