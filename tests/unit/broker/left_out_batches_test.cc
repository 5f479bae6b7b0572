// A batch that compaction cannot read stays a finding until it is gone.

#include "kafka/compression.h"
#include "unit/broker/aging_topic.h"

namespace kontiki::broker {
namespace {

class LeftOutBatches : public AgingTopic {
 protected:
  LeftOutBatches() : AgingTopic(options()) {}

  static World::Options options() {
    World::Options small{.nodes = 1, .small_wal = true};
    small.limits.decompressed_bytes_max = 10'000;
    return small;
  }
  void put_huge() {
    const Slice plain = batch("ada", std::string(100'000, 'x'));
    const RecordBatchView view = RecordBatchView::parse(plain.bytes()).value();
    send(with_records(view, kafka::compress(Codec::kZstd, view.records())->bytes(), 1, Codec::kZstd));
  }
  std::string finding() {
    for (const auto& [key, found] : host(0).shard().findings().all())
      if (found.kind == FindingKind::kNotCompacted) return found.text;
    return "none";
  }
};

TEST_F(LeftOutBatches, TheFindingNamesTheNewestAlsoAfterARestart) {
  world.create_topic("t", 1, 1, {{"cleanup.policy", "compact"}, {"max.compaction.lag.ms", "60000"}});
  put_huge();
  put_huge();
  run(60 + kCheckS);
  EXPECT_TRUE(finding().contains("ends at offset 1:")) << finding();
  restart_all();
  run(310 + kCheckS);
  EXPECT_TRUE(finding().contains("ends at offset 1:")) << finding();
  const std::vector<std::string> files = files_of_topic(0);
  run(300);
  EXPECT_EQ(files_of_topic(0), files) << "nothing is copied again";
}

}  // namespace
}  // namespace kontiki::broker
