// One outage is one group, two causes stay two, and the filter of a group takes exactly the errors that it counts.
#include "kafka_client/jobs/error_counts.h"
#include "kafka_client/jobs/job_tries.h"
#include "kafka_client/jobs/letters.h"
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

TEST(ErrorFolding, TheFilterOfARowTakesExactlyItsLetters) {
  const std::string message = "cannot get " + std::string(300, 'x') + ": denied";
  // The cut keeps the code, and loses the word before it.
  const auto cut_before = [](std::string_view code) {
    return short_error_line(fmt::format("{} {} {}", std::string(200, 'x'), code, std::string(36, 'y')));
  };
  const std::vector<std::string> reasons{"card declined",
                                         "ValueError: card declined",
                                         "ValueError: card declined | try later",
                                         "'to' (KeyError)",
                                         "KeyError: 'to'",
                                         "no order 17",
                                         "no order 18",
                                         "Oops: no order 17 | DETAIL: gone",
                                         short_error_line(message),
                                         short_error_line("OSError: " + message),
                                         "bad value <...> in 17",
                                         "bad value <...> in 18",
                                         "bad value 'x' in 17",
                                         cut_before("status 503"),
                                         cut_before("number 503"),
                                         "Oops: ",
                                         ""};
  for (const auto by : {ErrorCounts::By::kPattern, ErrorCounts::By::kError}) {
    ErrorCounts counts(by);
    for (const std::string& reason : reasons) counts.add(reason, 1);
    for (const ErrorCounts::Row& row : counts.most_frequent()) {
      const auto taken_by = [&reasons](const LetterChoice& choice) {
        return std::ranges::count_if(reasons, [&choice](const std::string& reason) {
          kafka::DeadLetter letter;
          letter.reason = reason;
          return choice.takes(letter);
        });
      };
      if (by == ErrorCounts::By::kError)
        EXPECT_EQ(taken_by({.reason = row.text}), row.count) << row.text;
      else
        EXPECT_EQ(taken_by({.text = {.error_like = row.pattern}}), row.count) << row.pattern;
    }
  }
}

TEST(ErrorFolding, AnErrorWithAStarIsAnExampleToo) {
  const TextFilter filter{.error_like = "SELECT * FROM orders WHERE id = 17 has failed"};
  EXPECT_TRUE(filter.takes_error("SELECT * FROM orders WHERE id = 4711 has failed"));
  EXPECT_FALSE(filter.takes_error("SELECT * FROM users WHERE id = 17 has failed"));
}

TEST(ErrorFolding, AFilterFindsOnlyTextThatTheErrorHas) {
  EXPECT_FALSE(TextFilter{.error_contains = "(KeyError)"}.takes_error("KeyError: 'to'"));
}

TEST(JobTries, AForeignHeaderGivesAnUnknownHistory) {
  for (const char* text : {"", "[]", R"({"history":[1]})", R"({"history":[{"attempt":1,"outcome":"odd"}]})"})
    EXPECT_EQ(history_of({.delivery_count = 1, .history = text}), (JobHistory{{}, true}));
}

}  // namespace
}  // namespace kontiki::kafka_client
