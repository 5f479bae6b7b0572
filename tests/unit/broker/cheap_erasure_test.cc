// Waiting jobs are not copied again and again, and trimmed messages leave the disk without a retention.

#include "broker/queue/share_host.h"
#include "kafka/messages/delete_records.h"
#include "unit/broker/aging_topic.h"

namespace kontiki::broker {
namespace {

class CheapErasure : public AgingTopic {
 protected:
  static constexpr std::int64_t kHourMs = 3'600'000;
  CheapErasure() : AgingTopic({.nodes = 1, .small_wal = true}) {}

  std::int64_t send_aged(std::int64_t age_ms, const std::vector<std::string>& values) {
    std::vector<RecordToBuild> records;
    for (const std::string& value : values) records.push_back({"k", value, now_ms() - age_ms});
    return send(build_batch(records));
  }
  // The queue gets four jobs of this age, and a worker takes them all.
  void take_four(std::int64_t age_ms) {
    world.create_topic("t", 1, 1, {{"queue.enable", "true"}, {"retention.finished.ms", "60000"}});
    send_aged(age_ms, {std::string(5000, 'a'), "her address", "his address", std::string(5000, 'b')});
    std::int64_t taken = 0;
    for (int round = 0; round < 20 && taken < 4; ++round, run(1))
      host(leader()).share()->take(
          {.group = "t", .member = "w", .records_max = 10, .bytes_max = 1u << 20, .lock_ms = kHourMs},
          [&](kafka::ErrorCode, const ShareAnswer& answer) { taken += share::records_in(answer.acquired); });
    ASSERT_EQ(taken, 4);
  }
  void finish_and_wait(std::int64_t offset) {
    share::Verdicts verdicts{.member = "w", .kind = share::VerdictKind::kAccept};
    verdicts.records.push_back({Offset(offset), 1, {}});
    host(leader()).share()->rule("t", verdicts, [](kafka::ErrorCode, const auto&) {});
    run(800);
  }
  void trim(std::int64_t offset) {
    kafka::DeleteRecordsRequest request;
    request.topics.push_back({"t", {{0, offset}}});
    request.timeout_ms = 5000;
    world.client(leader()).call(request, 2);
    ASSERT_EQ(host(0).log_start(), Offset(offset));
  }
};

TEST_F(CheapErasure, AYoungBacklogIsNotCopiedForAFinishedJob) {
  take_four(0);
  finish_and_wait(1);
  EXPECT_TRUE(any_segment_has("her address"));
}

TEST_F(CheapErasure, AnOldBacklogIsCopiedOnceADay) {
  take_four(21 * kHourMs);
  finish_and_wait(1);
  EXPECT_FALSE(any_segment_has("her address"));
  finish_and_wait(2);
  EXPECT_TRUE(any_segment_has("his address"));
}

TEST_F(CheapErasure, ATrimTakesTheBytesAfterSegmentMs) {
  world.create_topic("t", 1, 1, {{"retention.ms", "-1"}, {"segment.ms", "60000"}});
  send_aged(0, {"her address"});
  send_aged(0, {"his address", "stays"});
  send_aged(0, {"stays too"});
  trim(2);
  run(60 + kCheckS);
  EXPECT_TRUE(any_segment_has("stays too"));
  EXPECT_FALSE(any_segment_has("her address"));
  EXPECT_FALSE(any_segment_has("his address"));
  EXPECT_EQ(values_on(0), (Values{{2, "stays"}, {3, "stays too"}}));
  const std::vector<std::string> files = files_of_topic(0);
  run(300);
  EXPECT_EQ(files_of_topic(0), files) << "nothing more is to be erased";
}

TEST_F(CheapErasure, ALimitOfSizeKeepsNoTrimmedBytes) {
  world.create_topic("t", 1, 1,
                     {{"retention.ms", "-1"}, {"retention.bytes", "1000000000"}, {"segment.ms", "60000"}});
  send_aged(0, {"her address"});
  send_aged(0, {"stays"});
  trim(1);
  run(60 + kCheckS);
  EXPECT_FALSE(any_segment_has("her address"));
  EXPECT_TRUE(any_segment_has("stays"));
}

}  // namespace
}  // namespace kontiki::broker
