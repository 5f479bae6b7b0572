// A large payload is read once for all its checksums, so a later change in memory shows as damage.
#include "unit/storage/world.h"

#include <gtest/gtest.h>

namespace kontiki::storage {
namespace {

class PayloadCrc : public testing::Test {
 protected:
  static constexpr LogId kLog{1};
  static constexpr std::size_t kPayloadBytes = 10'000;

  PayloadCrc() {
    world.options.kept_payload_bytes_min = kPayloadBytes;
    world.open().create(kLog);
    world.store().append(kLog, std::vector{entry});
  }

  World world;
  Entry entry = data_entry(1, 1, 0, filler(kPayloadBytes, 1));
};

TEST_F(PayloadCrc, AStartFindsAnUnchangedPayload) {
  world.flush();
  EXPECT_EQ(all_entries(world.restart_process(), kLog), std::vector{entry});
}

TEST_F(PayloadCrc, APayloadThatChangedBeforeItsFlushIsNotTakenAtAStart) {
  entry.payload.writable()[100] ^= std::byte{1};
  world.flush();
  Store& store = world.restart_process();
  EXPECT_TRUE(world.found(kLog.value) == nullptr || store.last(kLog) == Index(0));
}

}  // namespace
}  // namespace kontiki::storage
