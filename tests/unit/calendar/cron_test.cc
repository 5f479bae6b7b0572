// Cron expressions: what they match, and how mistakes are named.
#include "calendar/cron.h"

#include "base/prng.h"

#include <fmt/format.h>
#include <gmock/gmock.h>

#include <array>
#include <chrono>
#include <string>

namespace kontiki::calendar {
namespace {

using testing::HasSubstr;

constexpr LocalSeconds kNewYear2027 = 1'798'761'600;  // a Friday

std::string matches_of(std::string_view expression, int count, LocalSeconds at = kNewYear2027) {
  const auto cron = Cron::parse(expression);
  if (!cron) return cron.error();
  std::string text;
  for (; count > 0; --count) {
    at = cron->next(at);
    const std::chrono::year_month_day date(std::chrono::sys_days(std::chrono::days(at / 86'400)));
    text += fmt::format("{}{}-{}-{} {}:{:02}", text.empty() ? "" : ", ", static_cast<int>(date.year()),
                        static_cast<unsigned>(date.month()), static_cast<unsigned>(date.day()),
                        at % 86'400 / 3600, at % 3600 / 60);
  }
  return text;
}

TEST(CronTest, ListsRangesStepsAndNames) {
  EXPECT_EQ(matches_of("* * * * *", 2), "2027-1-1 0:01, 2027-1-1 0:02");
  EXPECT_EQ(matches_of("* * * * *", 1, kNewYear2027 - 1), "2027-1-1 0:00");
  EXPECT_EQ(matches_of("*/25 1,23 * * *", 4), "2027-1-1 1:00, 2027-1-1 1:25, 2027-1-1 1:50, 2027-1-1 23:00");
  EXPECT_EQ(matches_of("50/5 3-7/4 * * *", 3), "2027-1-1 3:50, 2027-1-1 3:55, 2027-1-1 7:50");
  EXPECT_EQ(matches_of(" 0\t9  * FEB mon-Tue ", 3), "2027-2-1 9:00, 2027-2-2 9:00, 2027-2-8 9:00");
  EXPECT_EQ(matches_of("0 0 31 * *", 2), "2027-1-31 0:00, 2027-3-31 0:00");
  EXPECT_EQ(matches_of("0 0 29 2 *", 2), "2028-2-29 0:00, 2032-2-29 0:00");
  EXPECT_EQ(Cron::parse("@daily"), Cron::parse("0 0 * * *"));
}

TEST(CronTest, SundayHasTwoNumbers) {
  EXPECT_EQ(Cron::parse("0 0 * * 7"), Cron::parse("0 0 * * sun"));
  EXPECT_EQ(Cron::parse("0 0 * * fri-sun"), Cron::parse("0 0 * * 0,5,6"));
  EXPECT_EQ(Cron::parse("0 0 * * 0-7"), Cron::parse("0 0 * * *"));
  EXPECT_EQ(Cron::parse("0 0 * * 1/2"), Cron::parse("0 0 * * 1,3,5"));
}

TEST(CronTest, IfDayAndWeekdayAreBothGivenEitherMatches) {
  EXPECT_EQ(matches_of("0 0 5 * mon", 3), "2027-1-4 0:00, 2027-1-5 0:00, 2027-1-11 0:00");
  EXPECT_EQ(matches_of("0 0 5 * *", 2), "2027-1-5 0:00, 2027-2-5 0:00");
  EXPECT_EQ(matches_of("0 0 1-31/10 * sun", 3), "2027-1-3 0:00, 2027-1-10 0:00, 2027-1-11 0:00");
}

TEST(CronTest, IfDayOrWeekdayBeginsWithAStarBothMustMatch) {
  EXPECT_EQ(matches_of("0 0 */1 * mon", 2), "2027-1-4 0:00, 2027-1-11 0:00");
  EXPECT_EQ(matches_of("0 0 */10 * sun", 2), "2027-1-31 0:00, 2027-2-21 0:00");
  EXPECT_EQ(matches_of("0 0 29 2 */7", 2), "2032-2-29 0:00, 2060-2-29 0:00");
}

TEST(CronTest, AnErrorNamesTheField) {
  for (const auto& [expression, error] : std::initializer_list<std::pair<const char*, const char*>>{
           {"60 * * * *", "the minute must be 0 to 59, not '60'"},
           {"-1 * * * *", "the minute must be 0 to 59, not '-1'"},
           {"1,,2 * * * *", "the minute must be 0 to 59, not ''"},
           {"4294967296 * * * *", "the minute must be"},
           {"* 24 * * *", "the hour must be 0 to 23"},
           {"* * 0 * *", "the day must be 1 to 31"},
           {"* * LW * *", "the day must be 1 to 31"},
           {"* * * 13 *", "the month must be 1 to 12 or jan to dec"},
           {"* * * * 8", "the weekday must be 0 to 7 or sun to sat"},
           {"*/0 * * * *", "the step of the minute must be 1 to 60, not '0'"},
           {"*/90 * * * *", "the step of the minute must be 1 to 60"},
           {"* 22-2 * * *", "the range '22-2' of the hour runs backwards"},
           {"0 0 30 2 *", "the day '30' never comes in the month '2'"},
           {"0 0 31 4,6 mon", "the day '31' never comes"},
           {"* * * *", "five fields"},
           {"0 * * * * *", "and has 6"},
           {"@reboot", "when your program starts"},
           {"@every 5m", "--every 5m"},
           {"@dayly", "@daily"},
           {"0\u00a00 * * *", "non-breaking space"},
           {"", "and has 0"}})
    EXPECT_THAT(matches_of(expression, 1), HasSubstr(error)) << expression;
}

// The expected values come from the drawing, and the expected time from a walk over all minutes.
TEST(CronTest, RandomExpressionsMatchWhatTheyName) {
  constexpr std::array<std::pair<unsigned, unsigned>, 5> kBounds{
      {{0, 59}, {0, 23}, {1, 28}, {1, 12}, {0, 6}}};
  Prng prng(1);
  for (int round = 0; round < 200; ++round) {
    std::string expression;
    std::array<std::uint64_t, 5> values{};
    for (std::size_t i = 0; i < values.size(); ++i) {
      const auto [low, high] = kBounds.at(i);
      std::string field;
      for (std::uint64_t parts = prng.below(3); parts > 0; --parts) {
        const std::uint64_t first = low + prng.below(high - low + 1);
        const std::uint64_t last = first + prng.below(high - first + 1), step = 1 + prng.below(5);
        field += fmt::format("{}{}-{}/{}", field.empty() ? "" : ",", first, last, step);
        for (std::uint64_t value = first; value <= last; value += step) values.at(i) |= 1ULL << value;
      }
      expression += (field.empty() ? "*" : field) + " ";
    }
    const auto has = [&](std::size_t i, std::int64_t value) {
      return values.at(i) == 0 || (values.at(i) >> value & 1) != 0;
    };
    const auto is_its_day = [&](LocalSeconds at) {
      const std::chrono::sys_days day(std::chrono::days(at / 86'400));
      const std::chrono::year_month_day date(day);
      const bool is_day = has(2, static_cast<unsigned>(date.day()));
      const bool is_weekday = has(4, std::chrono::weekday(day).c_encoding());
      return has(3, static_cast<unsigned>(date.month())) &&
             (values[2] != 0 && values[4] != 0 ? is_day || is_weekday : is_day && is_weekday);
    };
    const LocalSeconds after = kNewYear2027 + static_cast<LocalSeconds>(prng.below(40'000'000));
    LocalSeconds expected = after / 60 * 60 + 60;
    while (!is_its_day(expected) || !has(1, expected % 86'400 / 3600) || !has(0, expected % 3600 / 60))
      expected = is_its_day(expected) ? expected + 60 : (expected / 86'400 + 1) * 86'400;
    const auto cron = Cron::parse(expression);
    ASSERT_TRUE(cron) << expression << cron.error();
    EXPECT_EQ(cron->next(after), expected) << expression << "after " << after;
  }
}

TEST(CronTest, MangledExpressionsAreRefusedOrHaveANextTime) {
  constexpr std::string_view kBytes = "0123456789**--//,, \t@sunfeb?\xff\n";
  constexpr LocalSeconds kFortyYears = std::int64_t{40} * 366 * 86'400;
  Prng prng(2);
  int taken = 0;
  for (int round = 0; round < 20'000; ++round) {
    std::string text = round % 2 == 0 ? "1-5/2,30 */3 29,31 feb,4 *" : "* * * * fri-sun";
    for (std::uint64_t edits = 1 + prng.below(3); edits > 0; --edits)
      text.replace(prng.below(text.size()), prng.below(2), prng.below(2), kBytes[prng.below(kBytes.size())]);
    const auto cron = Cron::parse(text);
    if (!cron) {
      ASSERT_THAT(cron.error(),
                  testing::Not(testing::AnyOf(testing::IsEmpty(), HasSubstr("\n"), HasSubstr("\xff"))));
      continue;
    }
    ++taken;
    const LocalSeconds next = cron->next(kNewYear2027);
    ASSERT_TRUE(next > kNewYear2027 && next < kNewYear2027 + kFortyYears && next % 60 == 0) << text;
  }
  EXPECT_GT(taken, 1000);
}

}  // namespace
}  // namespace kontiki::calendar
