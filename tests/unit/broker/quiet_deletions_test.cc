// A compacted topic with a longest lag loses the keys of its deletions, also if nothing more is written.

#include "unit/broker/aging_topic.h"

namespace kontiki::broker {
namespace {

class QuietDeletions : public AgingTopic {
 protected:
  static constexpr std::int64_t kLagS = 60;
  static constexpr std::int64_t kStayS = 400;

  QuietDeletions() {
    world.create_topic("t", 1, 3,
                       {{"cleanup.policy", "compact"},
                        {"max.compaction.lag.ms", std::to_string(kLagS * 1000)},
                        {"delete.retention.ms", std::to_string(kStayS * 1000)}});
    put("bob", "1");
    put("ada@example.org", "1");
  }
  void delete_ada() {
    put("ada@example.org", std::nullopt);
    run(kStayS);
    EXPECT_EQ(values_on(leader()), (Values{{0, "1"}, {2, "deleted"}}));
  }
  void expect_key_goes() {
    run(kStayS / 4 + 2 * kLagS + kCheckS);
    for (std::size_t i = 0; i < world.size(); ++i) EXPECT_EQ(values_on(i), (Values{{0, "1"}}));
    EXPECT_FALSE(any_segment_has("ada@example.org"));
  }
};

TEST_F(QuietDeletions, TheKeyGoesAndAConsumerReachesTheEnd) {
  delete_ada();
  expect_key_goes();
  const auto answer = world.client(leader()).call(fetch_of("t", 0, 1), 12);
  const Slice bytes = only(answer).records.value_or(kafka::Pieces()).whole();
  const RecordBatchView marker = RecordBatchView::parse(bytes.bytes()).value();
  EXPECT_TRUE(marker.is_control());
  EXPECT_EQ(marker.base_offset().value + marker.last_offset_delta(), 2);
}

TEST_F(QuietDeletions, ARestartForgetsNoDeletion) {
  delete_ada();
  restart_all();
  expect_key_goes();
}

TEST_F(QuietDeletions, TheKeyStaysUntilAMissingReplicaIsBack) {
  run(kLagS + kCheckS);
  const std::size_t away = (leader() + 1) % world.size();
  world.crash(away);
  delete_ada();
  run(kStayS);
  EXPECT_EQ(values_on(leader()), (Values{{0, "1"}, {2, "deleted"}}));
  world.start(away);
  run(kStayS);
  expect_key_goes();
}

}  // namespace
}  // namespace kontiki::broker
