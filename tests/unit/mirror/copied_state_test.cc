#include "base/prng.h"
#include "kafka_client/mirrors/source_access.h"
#include "mirror/keepers/group_keeper.h"
#include "mirror/keepers/job_pages.h"

#include <gtest/gtest.h>

#include <set>

namespace kontiki::mirror {
namespace {

TEST(CopiedOffsets, NoneLiesBeyondTheEndOfTheCopy) {
  const TopicPartition at{"t", 0};
  const kafka_client::GroupOffsets wanted{{at, {50, "note"}}};
  EXPECT_EQ(offsets_to_commit(wanted, {}, {{at, 20}}).at(at).offset, 20);
  EXPECT_EQ(offsets_to_commit(wanted, {}, {{at, 20}}).at(at).metadata, "note");
  EXPECT_TRUE(offsets_to_commit(wanted, {{at, {20, "note"}}}, {{at, 20}}).empty());
  EXPECT_TRUE(offsets_to_commit(wanted, {}, {}).empty());
}

TEST(CopiedOffsets, ARewindIsFollowed) {
  const TopicPartition at{"t", 0};
  EXPECT_EQ(offsets_to_commit({{at, {5}}}, {{at, {20}}}, {{at, 20}}).at(at).offset, 5);
}

TEST(CopiedSettings, ARefusedValueIsSentOnlyOnce) {
  const SettingValues present{{"gone", "1"}, {"same", "1"}};
  const SettingValues refused{{"bad", "1"}, {"mended", "1"}};
  EXPECT_EQ(changes_towards({{"bad", "1"}, {"mended", "2"}, {"same", "1"}}, present, refused),
            (kafka_client::SettingChanges{{"gone", std::nullopt}, {"mended", "2"}}));
}

TEST(CopiedJobs, PagesHaveExactlyTheListedJobsAndThoseAside) {
  for (std::uint64_t seed = 0; seed < 10; ++seed) {
    Prng prng(seed);
    kafka::ListUnfinishedResponse listed;
    listed.end_offset = 12'000;
    kafka_client::DueTimes aside;
    std::set<std::int64_t> wanted;
    for (std::int64_t offset = 100; offset < listed.end_offset; offset += 3) {
      if (prng.below(3) == 0) listed.runs.push_back({offset, offset + 1});
      if (!listed.runs.empty() && listed.runs.back().first_offset == offset)
        wanted.insert({offset, offset + 1});
      if (prng.below(2) == 0) aside.emplace_back(offset + static_cast<std::int64_t>(prng.below(2)), 99);
    }
    for (const auto& one : aside) wanted.insert(one.first);
    std::vector<std::int64_t> found;
    std::int64_t next = 50;
    for (const kafka::CopyJobsRequest& page : unfinished_pages(50, listed, aside)) {
      EXPECT_EQ(std::exchange(next, page.end_offset), page.from_offset);
      EXPECT_LE(page.runs.size(), kafka::kUnfinishedRunsMax);
      for (const kafka::UnfinishedRun& run : page.runs) {
        EXPECT_TRUE(page.from_offset <= run.first_offset && run.last_offset < page.end_offset);
        for (std::int64_t offset = run.first_offset; offset <= run.last_offset; ++offset)
          found.push_back(offset);
      }
    }
    EXPECT_EQ(next, listed.end_offset);
    EXPECT_EQ(found, std::vector(wanted.begin(), wanted.end()));
  }
}

TEST(CopiedJobs, AMovingRecordWaitsOnItsOwnPage) {
  kafka::ListDelayedRequest asked;
  asked.after_due_ms = 10;
  kafka::ListDelayedResponse page;
  page.records = {{5, 30, 1, {}}};
  page.moving = {{1, 5, 1, {}}, {2, 20, 1, {}}, {3, 40, 1, {}}};
  page.has_more = true;
  using Waiting = std::vector<kafka::CopyJobsRequest::Waiting>;
  EXPECT_EQ(waiting_page(asked, page, 9).waiting, (Waiting{{2, 20, 1}, {5, 30, 1}}));
  EXPECT_EQ(waiting_page(asked, page, 9).scheduled_end, -1);
  page.has_more = false;
  EXPECT_EQ(waiting_page(asked, page, 9).waiting, (Waiting{{2, 20, 1}, {5, 30, 1}, {3, 40, 1}}));
  EXPECT_EQ(waiting_page(asked, page, 9).scheduled_end, 9);
}

TEST(SourceSecret, ADamagedOneIsRefusedWithoutItsValuesOrReadWhole) {
  const kafka_client::AccessSettings settings{{"security.protocol", "SASL_SSL"},
                                              {"sasl.mechanism", "PLAIN"},
                                              {"sasl.username", "user"},
                                              {"sasl.password", "pa55\"word"},
                                              {"ssl.endpoint.identification.algorithm", "none"},
                                              {"ssl.ca.pem", "text\n"}};
  const std::string secret = kafka_client::secret_of(settings).value();
  EXPECT_EQ(kafka_client::settings_of(kafka_client::source_access_in(secret).value()), settings);
  Prng prng(1);
  for (int round = 0; round < 3000; ++round) {
    std::string damaged = secret;
    damaged[prng.below(damaged.size())] = static_cast<char>(prng.below(256));
    const auto access = kafka_client::source_access_in(damaged);
    if (access)
      EXPECT_TRUE(access->tls && access->tls->has_contents && access->login) << damaged;
    else
      EXPECT_FALSE(access.error().message.contains("pa55")) << damaged;
  }
}

}  // namespace
}  // namespace kontiki::mirror
