// One outage is one group, two causes stay two, and the filters of 0.5.0 find their errors.
#include "kafka_client/jobs/error_counts.h"
#include "kafka_client/jobs/job_tries.h"
#include "kafka_client/jobs/text_filter.h"
#include "kafka_client/jobs/traces.h"

#include <fmt/format.h>
#include <gtest/gtest.h>

#include <algorithm>

namespace kontiki::kafka_client {
namespace {

std::string made_up_name(std::size_t number) {
  return std::string(2 + number / 10, static_cast<char>('k' + number % 10));
}

TEST(ErrorFolding, EachCauseIsOneGroupWhosePatternChoosesOnlyItsJobs) {
  const std::string pool =
      "ConnectionError: HTTPSConnectionPool(host='{}.example', port=443): Max retries exceeded with url: /hook "
      "(Caused by NewConnectionError('<urllib3.connection.HTTPSConnection object at 0x7f3a2c1d9e50>: "
      "Failed to establish a new connection: ";
  const std::vector<std::pair<std::string, std::size_t>> causes{
      {pool + "[Errno 111] Connection refused'))", 150},
      {pool + "[Errno -2] Name or service not known'))", 60},
      {"HTTPError: status 503 from {}.example", 50},
      {"OSError: cannot write /srv/{}.pdf: disk is full", 40},
      {"HTTPError: status 404 from {}.example", 9},
      {"OSError: cannot write /srv/{}.pdf: Permission denied", 1}};
  std::vector<std::string> errors;
  for (const auto& [form, jobs] : causes)
    for (std::size_t i = 0; i < jobs; ++i)
      errors.push_back(short_error_line(fmt::format(fmt::runtime(form), made_up_name(i))));
  ErrorCounts counts(ErrorCounts::By::kPattern);
  for (const std::string& error : errors) counts.add(error, 1);
  const auto rows = counts.most_frequent();
  ASSERT_EQ(rows.size(), causes.size());
  for (std::size_t i = 0; i < rows.size(); ++i) {
    const TextFilter filter{.error_like = rows[i].pattern};
    EXPECT_EQ(static_cast<std::size_t>(rows[i].count), causes[i].second) << rows[i].pattern;
    EXPECT_EQ(std::ranges::count_if(errors, [&](const auto& one) { return filter.takes_error(one); }),
              rows[i].count);
  }
}

TEST(ErrorFolding, AClassAloneIsAGroupOnlyAtOnePlace) {
  ErrorCounts one_place(ErrorCounts::By::kPattern), two_places(ErrorCounts::By::kPattern);
  for (std::size_t i = 0; i < 10; ++i) {
    one_place.add("Error: " + made_up_name(i), 1, {}, std::nullopt, i < 5 ? "" : "a.js");
    two_places.add("Error: " + made_up_name(i), 1, {}, std::nullopt, i < 5 ? "b.js" : "a.js");
  }
  EXPECT_EQ(one_place.most_frequent().size(), 1u);
  EXPECT_EQ(two_places.most_frequent().size(), 10u);
}

TEST(ErrorFolding, OlderFiltersMatch) {
  const std::string message = "cannot get " + std::string(300, 'x') + ": denied";
  EXPECT_TRUE(is_same_error("'to' (KeyError)", "KeyError: 'to'"));
  EXPECT_TRUE(is_same_error(short_error_line(message), short_error_line("OSError: " + message)));
  EXPECT_TRUE(is_same_error(message.substr(0, 200), short_error_line(message)));
  EXPECT_TRUE(TextFilter{.error_like = "no order *"}.takes_error("Oops: no order 17 | DETAIL: gone"));
  EXPECT_FALSE(is_same_error(short_error_line(message), short_error_line(message + " again")));
  EXPECT_FALSE(is_same_error("", "Oops: "));
  EXPECT_FALSE(TextFilter{.error_like = "CardDeclined: *"}.takes_error("BankUnreachable: 5003"));
}

TEST(JobTries, AForeignHeaderGivesAnUnknownHistory) {
  for (const char* text : {"", "[]", R"({"history":[1]})", R"({"history":[{"attempt":1,"outcome":"odd"}]})"})
    EXPECT_EQ(history_of({.delivery_count = 1, .history = text}), (JobHistory{{}, true}));
}

}  // namespace
}  // namespace kontiki::kafka_client
