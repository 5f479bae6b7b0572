// One row of a queue's rule yields the values of its flag, its line in `queue describe`, and its field in JSON.
#include "commands/queues/queue_rule_text.h"

#include "kafka_client/jobs/queue_json.h"

#include <boost/json/parse.hpp>
#include <fmt/format.h>
#include <gtest/gtest.h>

#include <string>
#include <string_view>

namespace kontiki::commands {
namespace {

std::string settings_text(const kafka_client::SettingChanges& settings) {
  std::string text;
  for (const auto& [name, value] : settings) text += fmt::format("{}={};", name, value.value_or("?"));
  return text;
}

std::string by_flag(const metadata::QueueRule& rule, const std::string& text) {
  const auto chosen = parse_rule(rule, text);
  return chosen ? settings_text(*chosen) : chosen.error();
}

std::string by_json(std::string_view text) {
  const auto body = boost::json::parse(text);
  std::string error;
  const auto chosen = kafka_client::queue_rules_in(body.get_object(), records::JsonFields(body, error));
  return error.empty() ? settings_text(chosen) : error;
}

std::string described(const metadata::QueueRules& rules) {
  std::string text;
  for (const metadata::QueueRule& rule : metadata::queue_rule_table())
    if (is_worth_showing(rule, rules))
      text += fmt::format("{}: {};", rule_label(rule), rule_text(rule, {"q", 1, rules}));
  return text;
}

TEST(QueueRuleText, TheFieldsHaveTheDefaultsOfTheirSettings) {
  EXPECT_EQ(metadata::queue_rules({{"queue.enable", "true"}}), metadata::QueueRules());
}

TEST(QueueRuleText, FlagsAreObeyedOrRefused) {
  struct Case {
    const char *setting, *text, *result;
  };
  for (const Case& one : {
           Case{"queue.tries", "1000", "queue.tries=1000;"},
           {"queue.tries", "unlimited", "queue.tries=-1;"},
           {"queue.tries", "0", "must be from 1 to 1000, or unlimited, not '0'"},
           {"queue.tries", "3x", "must be from 1 to 1000, or unlimited, not '3x'"},
           {"queue.backoff.ms", "2s..1m", "queue.backoff.max.ms=60000;queue.backoff.ms=2000;"},
           {"queue.backoff.ms", "0", "queue.backoff.max.ms=0;queue.backoff.ms=0;"},
           {"queue.backoff.ms", "0..1s", "must grow from a wait above 0, as in 1s..5m, not '0..1s'"},
           {"queue.lock.ms", "2", "queue.lock.ms=2000;"},
           {"queue.lock.ms", "999ms", "must be from 1s to 12h, not '999ms'"},
           {"retention.finished.ms", "forever", "retention.finished.ms=-1;"},
           {"retention.finished.ms", "-1", "must be from 0s to 36500d, not '-1'"},
           {"queue.dead.letters", "", "must not be empty; --no-dead-letters drops failed jobs"},
       })
    EXPECT_EQ(by_flag(metadata::queue_rule(one.setting), one.text), one.result);
}

TEST(QueueRuleText, ARateHasAUnit) {
  const metadata::QueueRule& rate = metadata::queue_rule("queue.rate");
  EXPECT_EQ(by_flag(rate, "100/m"), "queue.rate=100/m;");
  EXPECT_EQ(by_flag(rate, "unlimited"), "queue.rate=unlimited;");
  EXPECT_EQ(
      by_flag(rate, "100"),
      "must be N/s, N/m, N/h, N/d or such as 5/10s, with N from 1 to 10000000 and at most 31 days, or unlimited, not '100'");
  EXPECT_EQ(initial_text(rate), "unlimited");
  EXPECT_EQ(by_json(R"({"rate": null, "key_rate": "2/h"})"), "queue.key.rate=2/h;queue.rate=unlimited;");
  EXPECT_TRUE(by_json(R"({"key_rate": 5})").starts_with(R"("key_rate" must be a string of the form N/s)"));
}

TEST(QueueRuleText, DescribeLeavesOutRulesThatAreOff) {
  EXPECT_EQ(described({}), "tries: 5;backoff: 1s..5m;lock: 30s;dead letters: none: failed jobs are dropped;");
  EXPECT_EQ(described({.tries = -1,
                       .backoff_ms = 0,
                       .lock_ms = 0,
                       .is_ordered = true,
                       .unique_ms = 60'000,
                       .is_paused = true,
                       .dead_letter_topic = "d"}),
            "tries: unlimited;backoff: none;lock: 0s;dead letters: d;ordered: by key;unique for: 1m;"
            "paused: until `kontiki queue resume q`;");
}

TEST(QueueRuleText, JsonHasNullForNoLimitAndNoTopic) {
  EXPECT_EQ(
      boost::json::value(kafka_client::queue_json(kafka_client::Queue{"q", 2, {.tries = -1}})),
      boost::json::parse(R"({"name": "q", "partitions": 2, "paused": false, "tries": null, "backoff_ms": 1000,
              "results_ms": 0,
              "backoff_max_ms": 300000, "lock_ms": 30000, "ordered": false, "unique_ms": 0, "dead_letters": null,
              "rate": null, "concurrency": null, "key_rate": null, "key_concurrency": null, "fair": false,
              "priorities": false, "batches": false,
              "unset": ["batches", "unique_ms", "unique_until", "priorities"],
              "unique_until": null})"));
  EXPECT_EQ(
      by_json(R"({"tries": null, "keep_ms": null, "dead_letters": null, "lock_ms": 0, "paused": true})"),
      "queue.dead.letters=;queue.lock.ms=0;queue.paused=true;queue.tries=-1;retention.finished.ms=-1;");
  EXPECT_EQ(by_json(R"({"tries": 0})"), R"("tries" must be a whole number from 1 to 1000)");
  EXPECT_EQ(by_json(R"({"lock_ms": null})"), R"("lock_ms" must be a whole number from 0 to 43200000)");
  EXPECT_EQ(by_json(R"({"ordered": null})"), R"("ordered" must be true or false)");
}

}  // namespace
}  // namespace kontiki::commands
