// The descriptions of Kafka's settings agree with what the brokers do.
#include "metadata/settings/inert_names.h"

#include "metadata/settings/topic_configs.h"

#include <gtest/gtest.h>

namespace kontiki::metadata {
namespace {

TEST(InertNames, AreThoseWhoseDescriptionSaysSo) {
  EXPECT_TRUE(is_inert_topic_config("flush.ms"));
  for (const TopicConfig& config : topic_configs()) {
    const bool says_so = !is_own_topic_config(config.name) && config.documentation.starts_with("No effect");
    EXPECT_EQ(is_inert_topic_config(config.name), says_so) << config.name;
  }
}

}  // namespace
}  // namespace kontiki::metadata
