// A message goes at most retention.ms and segment.ms after its time, whatever else the brokers do.

#include "broker/queue/share_host.h"
#include "unit/broker/aging_topic.h"

namespace kontiki::broker {
namespace {

class OverdueTest : public AgingTopic {
 protected:
  static constexpr std::int64_t kRetentionS = 300;
  static constexpr std::int64_t kSegmentS = 60;
  static metadata::Configs short_retention() { return {{"retention.ms", "300000"}, {"segment.ms", "60000"}}; }

  OverdueTest() { world.create_topic("busy", 1, 3, {{"retention.bytes", "1048576"}}); }
  // With `is_busy`, another topic turns the write-ahead log over, so the messages of "t" reach a segment.
  void write_for(std::int64_t seconds, bool is_busy) {
    for (; seconds > 0; seconds -= 10) {
      const std::int64_t made_ms = now_ms();
      made[put("k", "message " + std::to_string(made.size()) + ".")] = made_ms;
      for (int i = 0; is_busy && i < 8; ++i) send(batch("k", std::string(7000, 'x')), "busy");
      run(10);
    }
  }
  void expect_only_overdue_gone(std::int64_t check_s = kCheckS) {
    for (std::size_t i = 0; i < world.size(); ++i) {
      const std::int64_t start = host(i).log_start().value;
      for (const auto& [offset, ms] : made) {
        const std::int64_t age_s = (now_ms() - ms) / 1000;
        EXPECT_TRUE(offset < start || age_s <= kRetentionS + kSegmentS + check_s)
            << offset << " stays on n" << i;
        EXPECT_TRUE(offset >= start || age_s >= kRetentionS) << offset << " is gone too early on n" << i;
      }
    }
    const std::size_t at = leader();
    EXPECT_EQ(std::ssize(values_on(at)), std::ssize(made) - host(at).log_start().value);
  }

  std::map<std::int64_t, std::int64_t> made;
};

TEST_F(OverdueTest, AQuietTopicOnABusyBrokerNeedsNoRewrite) {
  world.create_topic("t", 1, 3, short_retention());
  for (int minute = 0; minute < 12 && !HasFailure(); ++minute) {
    write_for(60, true);
    expect_only_overdue_gone(5);
    EXPECT_FALSE(host(0).replica()->has_held());
  }
  EXPECT_FALSE(any_segment_has("message 0."));
}

TEST_F(OverdueTest, AFewOldMessagesLeaveTheWriteAheadLogBeforeManyNewOnes) {
  world.create_topic("t", 1, 3, short_retention());
  write_for(20, false);
  run(200);
  write_for(200, false);
  expect_only_overdue_gone(5);
}

TEST_F(OverdueTest, ALoweredRetentionCutsASegment) {
  world.create_topic("t", 1, 3);
  write_for(900, true);
  ASSERT_TRUE(any_segment_has("message 0."));
  configure(short_retention());
  write_for(40, true);
  EXPECT_FALSE(any_segment_has("message 0."));
  for (int minute = 0; minute < 7 && !HasFailure(); ++minute) {
    expect_only_overdue_gone(30);
    if (minute == 2) restart_all();
    write_for(60, true);
  }
  EXPECT_FALSE(host(0).replica()->has_held());
}

// The brokers count only the time for which they have run, until one run lasts five minutes.
TEST_F(OverdueTest, KillsEveryHalfMinuteDoNotPostponeIt) {
  world.create_topic("t", 1, 3, short_retention());
  for (int kills = 0; kills < 22; ++kills) {
    write_for(30, false);
    restart_all();
  }
  run(15);
  expect_only_overdue_gone();
}

// A rewrite would not be worth the few bytes of the finished job.
TEST_F(OverdueTest, AFinishedJobGoesBetweenJobsThatNeverEnd) {
  world.create_topic(
      "t", 1, 3, {{"queue.enable", "true"}, {"retention.finished.ms", "300000"}, {"segment.ms", "300000"}});
  for (const std::string& value :
       {std::string(5000, 'a'), std::string("her address"), std::string(5000, 'b')})
    put("k", value);
  std::int64_t taken = 0;
  for (int round = 0; round < 20 && taken < 3; ++round, run(1))
    host(leader()).share()->take(
        {.group = "t", .member = "w", .records_max = 10, .bytes_max = 1u << 20, .lock_ms = 3'600'000},
        [&](kafka::ErrorCode, const ShareAnswer& answer) { taken += share::records_in(answer.acquired); });
  ASSERT_EQ(taken, 3);
  share::Verdicts verdicts{.member = "w", .kind = share::VerdictKind::kAccept};
  verdicts.records.push_back({Offset(1), 1, {}});
  host(leader()).share()->rule("t", verdicts, [](kafka::ErrorCode, const auto&) {});
  run(kRetentionS - 5);
  EXPECT_EQ(values_on(leader()).size(), 3u);
  run(kRetentionS + 30);
  EXPECT_EQ(values_on(leader()), (Values{{0, std::string(5000, 'a')}, {2, std::string(5000, 'b')}}));
  EXPECT_FALSE(any_segment_has("her address"));

  const std::vector<std::string> files = files_of_topic(0);
  run(2 * kRetentionS);
  EXPECT_EQ(files_of_topic(0), files) << "nothing more is to be erased";
}

TEST_F(OverdueTest, RestartsDoNotPostponeCompaction) {
  world.create_topic("t", 1, 3, {{"cleanup.policy", "compact"}, {"max.compaction.lag.ms", "60000"}});
  put("ada", "her address");
  put("ada", std::nullopt);
  for (int kills = 0; kills < 3; ++kills) {
    put("bob", "his address");
    run(20);
    restart_all();
  }
  EXPECT_FALSE(values_on(leader()).contains(0));
  EXPECT_FALSE(any_segment_has("her address"));
}

}  // namespace
}  // namespace kontiki::broker
