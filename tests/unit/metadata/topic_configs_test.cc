#include "metadata/settings/topic_configs.h"

#include <gtest/gtest.h>

namespace kontiki::metadata {
namespace {

TEST(TopicConfigsTest, TheTableIsSortedDocumentedAndItsDefaultsAreAllowed) {
  std::string_view previous;
  for (const TopicConfig& config : topic_configs()) {
    EXPECT_LT(previous, config.name);
    previous = config.name;
    EXPECT_FALSE(config.documentation.empty()) << config.name;
    EXPECT_EQ(check_topic_config(config.name, config.default_value), std::nullopt) << config.name;
    EXPECT_EQ(find_topic_config(config.name), &config);
  }
}

TEST(TopicConfigsTest, WhatToolsAskForIsThere) {
  for (const char* name :
       {"min.insync.replicas", "cleanup.policy", "retention.ms", "retention.bytes", "max.message.bytes",
        "compression.type", "message.timestamp.type", "segment.bytes"})
    EXPECT_NE(find_topic_config(name), nullptr) << name;
}

TEST(TopicConfigsTest, BadValuesAreRefusedWithASentence) {
  const auto message = [](std::string_view name, std::string_view value) {
    return check_topic_config(name, value).value_or("accepted");
  };
  EXPECT_EQ(message("retention.ms", "-1"), "accepted");
  EXPECT_EQ(message("retention.ms", "-2"),
            "retention.ms must be a whole number from -1 to 9223372036854775807, not \"-2\"");
  for (const char* bad : {"", "1x", " 1", "9223372036854775808", "1.5"})
    EXPECT_NE(message("retention.ms", bad), "accepted") << bad;
  EXPECT_NE(message("segment.bytes", "10"), "accepted");
  EXPECT_EQ(message("message.timestamp.type", "LogAppendTime"), "accepted");
  EXPECT_NE(message("message.timestamp.type", "logappendtime"), "accepted");
  for (const char* good : {"", "delete", "compact", "compact,delete", "delete,compact"})
    EXPECT_EQ(message("cleanup.policy", good), "accepted") << good;
  for (const char* bad : {"x", "compact,", "compact,x"})
    EXPECT_NE(message("cleanup.policy", bad).find("must be compact or delete"), std::string::npos) << bad;
  EXPECT_EQ(message("min.cleanable.dirty.ratio", "0.01"), "accepted");
  for (const char* bad : {"", "1.5", "0.5x", "nan", "-0.1"})
    EXPECT_NE(message("min.cleanable.dirty.ratio", bad), "accepted") << bad;
  EXPECT_EQ(message("no.such", "1"), "there is no topic setting \"no.such\"");
  EXPECT_TRUE(check_topic_configs({{"retention.ms", "1"}, {"segment.bytes", "x"}}));
  EXPECT_FALSE(check_topic_configs({{"retention.ms", "1"}}));
}

// A tool in Python says "False", and people write blanks behind commas.
TEST(TopicConfigsTest, ValuesAreReadAsKafkaReadsThem) {
  EXPECT_EQ(tidy_topic_config("preallocate", " False"), "false");
  EXPECT_EQ(tidy_topic_config("cleanup.policy", "compact , delete "), "compact,delete");
  EXPECT_EQ(tidy_topic_config("retention.ms", " 5\n"), "5");
  EXPECT_EQ(tidy_topic_config("message.timestamp.type", "LogAppendTime "), "LogAppendTime");
  for (const char* nothing : {"", " "}) EXPECT_EQ(tidy_topic_config("retention.ms", nothing), "");
}

// Who copies all settings of a topic sends these, too.
TEST(TopicConfigsTest, WhatKafkaHasOnlyForItselfMayHaveItsDefault) {
  EXPECT_FALSE(check_topic_configs({{"compression.zstd.level", "3"},
                                    {"local.retention.bytes", "-2"},
                                    {"local.retention.ms", "-2"},
                                    {"remote.storage.enable", "false"}}));
  EXPECT_NE(check_topic_config("remote.log.copy.disable", "true"), std::nullopt);
}

TEST(TopicConfigsTest, SettingsOfATopicAreItsOwnOrTheDefaults) {
  EXPECT_EQ(topic_settings({}), TopicSettings{}) << "the struct and the table agree";
  const Configs configs{{"retention.ms", "5"}, {"message.timestamp.type", "LogAppendTime"}};
  const TopicSettings settings = topic_settings(configs);
  EXPECT_EQ(settings.retention_ms, 5);
  EXPECT_TRUE(settings.log_append_time);
  EXPECT_EQ(settings.retention_bytes, -1);
  EXPECT_EQ(topic_config_value(configs, "retention.ms"), "5");
  EXPECT_EQ(topic_config_value(configs, "cleanup.policy"), "delete");
}

TEST(TopicConfigsTest, OnlyDeletionMakesRecordsExpire) {
  const auto settings = [](const char* policy) {
    return topic_settings({{"cleanup.policy", policy}, {"retention.ms", "5"}, {"retention.bytes", "6"}});
  };
  EXPECT_EQ(settings("compact").retention_ms, -1);
  EXPECT_EQ(settings("compact").retention_bytes, -1);
  EXPECT_EQ(settings("compact,delete").retention_ms, 5);
  EXPECT_EQ(settings("compact,delete").retention_bytes, 6);
}

TEST(TopicConfigsTest, AValueOfANewerVersionCountsAsTheDefault) {
  EXPECT_EQ(topic_settings({{"retention.ms", "forever"}, {"new.setting", "1"}}), TopicSettings{});
}

}  // namespace
}  // namespace kontiki::metadata
