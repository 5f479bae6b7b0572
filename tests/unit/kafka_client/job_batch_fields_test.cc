#include "kafka_client/jobs/job_batch_fields.h"

#include "kafka_client/jobs/text_filter.h"

#include <gtest/gtest.h>

namespace kontiki::kafka_client {
namespace {

TEST(JobBatchFieldsOfHeaders, TheLastHeaderOfANameCounts) {
  const JobBatchFields fields = batch_fields_in({{kBatchHeader, "a"}, {"other", "b"}, {kBatchHeader, "c"}});
  EXPECT_EQ(fields.batch, "c");
  EXPECT_FALSE(fields.after);
  EXPECT_EQ(batch_fields_in({{kAfterHeader, std::nullopt}}).after, "");
}

TEST(JobBatchFieldsOfHeaders, ExactlyTheFollowersShowAWhen) {
  EXPECT_EQ(batch_fields_of_job({{kAfterHeader, "a"}}, "jobs").when, "accepted");
  EXPECT_EQ(batch_fields_of_job({{kAfterHeader, "a"}, {kWhenHeader, "ended"}}, "jobs").when, "ended");
  EXPECT_TRUE(batch_fields_of_job({{kWhenHeader, "ended"}}, "jobs").is_empty());
}

TEST(JobBatchFieldsOfHeaders, ALetterThatIsAJobJoinsNothing) {
  const kafka::HeaderTexts letter{{kBatchHeader, "a"}, {kafka::kLetterTopicHeader, "jobs"}};
  EXPECT_TRUE(batch_fields_of_job(letter, "letters").is_empty());
  EXPECT_EQ(batch_fields_of_job(letter, "jobs").batch, "a");
}

TEST(JobBatchFieldsOfHeaders, AFilterNeedsEachOfItsNames) {
  const kafka::HeaderTexts step{{kBatchHeader, "f/1"}, {kAfterHeader, "f/0"}};
  EXPECT_TRUE(TextFilter().takes_batch(step));
  EXPECT_TRUE((TextFilter{.batch = "f/1", .after = "f/0"}.takes_batch(step)));
  EXPECT_FALSE((TextFilter{.batch = "f/1", .after = "f/1"}.takes_batch(step)));
  EXPECT_FALSE(TextFilter{.batch = "f/0"}.takes_batch(step));
  EXPECT_FALSE(TextFilter{.batch = "f/1"}.takes_batch({}));
}

}  // namespace
}  // namespace kontiki::kafka_client
