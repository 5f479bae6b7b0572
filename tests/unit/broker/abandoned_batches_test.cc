// The batches that wait for a quota when their producer closes its connection.

#include "quota_fixture.h"

namespace kontiki::broker {
namespace {

class AbandonedBatchesTest : public QuotaFixture {
 protected:
  // Returns how many records are written.
  std::int64_t written_after_close(std::int16_t acks) {
    limit(metadata::kProducerBytes, kRate);
    fill(1, 3 * kRate);
    TestClient client = world.client(0);
    for (int batch = 0; batch < 2; ++batch) client.send(bytes_of(1000, acks), kProduceVersion);
    world.sim().run_for(kSecond / 2);
    client.close();
    world.sim().run_for(10 * kSecond);
    return only(world.client(0).call(fetch_of("t", 0, 0), kFetchVersion)).high_watermark - 1;
  }
};

TEST_F(AbandonedBatchesTest, AreDroppedIfTheyAskForAnAnswer) {
  EXPECT_EQ(written_after_close(-1), 0);
}

TEST_F(AbandonedBatchesTest, AreWrittenWithAcksZero) {
  EXPECT_EQ(written_after_close(0), 2);
}

}  // namespace
}  // namespace kontiki::broker
