// The ids of unique jobs stand in a partition's state, so they keep no finished job in its log.
#include "metadata/settings/topic_configs.h"

#include <gtest/gtest.h>

namespace kontiki::metadata {
namespace {

TEST(KeptJobs, UniqueIdsDoNotLengthenRetention) {
  const TopicSettings settings = topic_settings({{"queue.enable", "true"},
                                                 {"queue.unique.ms", "3600000"},
                                                 {"retention.finished.ms", "1000"},
                                                 {"retention.ms", "2000"}});
  ASSERT_EQ(settings.queue.rules.value().unique_ms, 3'600'000);
  EXPECT_EQ(settings.queue.retention_finished_ms, 1000);
  EXPECT_EQ(settings.retention_ms, 2000);
}

}  // namespace
}  // namespace kontiki::metadata
