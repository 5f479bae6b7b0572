// Cron's L, # and ?, and zones in any letter case.
#include "calendar/zone.h"

#include <gtest/gtest.h>

namespace kontiki::calendar {
namespace {

TEST(MonthDaysTest, CountsFromBothEndsOfAMonth) {
  const Zone utc = Zone::find(kUtc).value();
  for (const auto& [days, expected] : {std::pair("L * *", "2027-01-31 2027-02-28"),
                                       {"l feb ?", "2027-02-28 2028-02-29"},
                                       {"15,L * *", "2027-01-15 2027-01-31"},
                                       {"? * mon#1", "2027-01-04 2027-02-01"},
                                       {"* * 7#1,thu#1", "2027-01-03 2027-01-07"},
                                       {"* 2 1#5", "2044-02-29 2072-02-29"},
                                       {"* * sunL", "2027-01-31 2027-02-28"},
                                       {"? * 1L", "2027-01-25 2027-02-22"},
                                       {"L * sat#2", "2027-01-09 2027-01-31"},
                                       {"? * mon", "2027-01-04 2027-01-11"}}) {
    const std::string text = std::string("0 0 ") + days;
    const Cron cron = Cron::parse(text).value();
    const LocalSeconds first = cron.next(1'798'761'600);
    EXPECT_EQ(
        utc.text_at(first * 1000).substr(0, 10) + " " + utc.text_at(cron.next(first) * 1000).substr(0, 10),
        expected)
        << days;
  }
  for (const char* days :
       {"* * L", "* * 1#0", "* * 1#6", "* * #1", "* * 1-2#1", "* ? *", "L-1 * *", "*/31 * 1#2", "*/31 * 1L"})
    EXPECT_FALSE(Cron::parse(std::string("0 0 ") + days)) << days;
}

TEST(ZoneSpellingTest, OnlyTheLetterCaseChanges) {
  EXPECT_EQ(Zone::spelling_of("utc"), "UTC");
  EXPECT_EQ(Zone::spelling_of("AMERICA/port-au-prince"), "America/Port-au-Prince");
  for (const char* name :
       {"", "europe", "europe//berlin", "europe/berlin/", "europe/../utc", "LOCALTIME", "Right/UTC"})
    EXPECT_FALSE(Zone::find(Zone::spelling_of(name))) << name;
}

}  // namespace
}  // namespace kontiki::calendar
