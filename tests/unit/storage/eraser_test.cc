// The files that logs share lose the bytes of deleted records in time, and no other bytes.
#include "storage/dump.h"
#include "unit/storage/world.h"

#include <gtest/gtest.h>

#include <algorithm>
#include <string>
#include <vector>

namespace kontiki::storage {
namespace {

class EraserTest : public testing::Test {
 protected:
  static constexpr LogId kOther{8};
  static constexpr int kEraseSeconds = 40;
  static constexpr std::string_view kSecret = "her address";

  EraserTest() {
    world.options.wal_file_bytes = 64u << 10;
    world.options.wal_bytes_max = 128u << 10;
    world.options.entry_memory_bytes = 0;
    world.options.segment_bytes = 32u << 10;
    world.options.kept_payload_bytes_min = 2048;
    world.options.retention_rest_ms = 0;
    world.open().create(kLog);
    world.store().create(kOther);
    world.store().set_erase_ms(kEraseSeconds * 1000);
  }
  void put(LogId log, const std::string& payload) {
    const std::uint64_t index = world.store().last(log).value + 1;
    world.store().append(log,
                         std::vector{data_entry(index, 1, static_cast<std::int64_t>(index) - 1, payload)});
    world.flush();
    world.store().set_committed(log, Index(index));
    if (log == kOther) others.push_back(payload);
  }
  void put_others(int count, std::size_t bytes) {
    for (; count > 0; --count) put(kOther, filler(bytes, others.size()));
    world.settle();
  }
  void expire_secrets() {
    const Index last = world.store().last(kLog);
    for (int look = 0; look < 3; ++look) world.store().retain(kLog, {.time_ms = 1}, 1'000'000, last);
    ASSERT_EQ(world.store().start(kLog).index, last);
    world.flush();
  }
  void run(int seconds) {
    for (; seconds > 0; --seconds) {
      world.store().upkeep();
      world.scheduler().run_for(1'000'000);
    }
  }
  void restart(bool loses_power) {
    (loses_power ? world.restart_machine() : world.restart_process()).set_erase_ms(kEraseSeconds * 1000);
    world.store().set_committed(kOther, world.store().last(kOther));
  }
  std::vector<std::string> files_with_secret() {
    std::vector<std::string> found = world.disk().files();
    std::erase_if(found, [&](const std::string& path) {
      return !world.disk().contents(path)->text().contains(kSecret);
    });
    return found;
  }
  bool has_secret_in(std::string_view suffix) {
    return std::ranges::any_of(files_with_secret(),
                               [&](const std::string& path) { return path.ends_with(suffix); });
  }
  void expect_only_secrets_gone() {
    EXPECT_EQ(files_with_secret(), std::vector<std::string>());
    restart(true);
    // A start removes the files that were on their way out.
    run(1);
    EXPECT_EQ(files_with_secret(), std::vector<std::string>()) << "a power loss has brought them back";
    std::vector<std::string> left;
    for (const Entry& entry : all_entries(world.store(), kOther)) left.emplace_back(entry.payload.text());
    EXPECT_TRUE(left == others);
  }
  void mix_secrets_with_large_payloads(std::size_t secret_bytes, int large_between = 4) {
    for (int i = 0; i < 80 / large_between; ++i) {
      put(kLog, std::string(kSecret) + std::string(secret_bytes, '.') + std::string(kSecret));
      put_others(large_between, 3000);
    }
    put_others(80, 3000);
    expire_secrets();
    run(2);
    ASSERT_TRUE(has_secret_in(".kept"));
  }

  World world;
  std::vector<std::string> others;
};

TEST_F(EraserTest, AQuietWriteAheadLogLosesADeletedRecord) {
  put(kLog, std::string(kSecret));
  put_others(3, 100);
  expire_secrets();
  run(kEraseSeconds / 2);
  EXPECT_TRUE(has_secret_in(".wal")) << "each deletion would cost an emptied log";
  run(kEraseSeconds / 2);
  expect_only_secrets_gone();
}

TEST_F(EraserTest, SoDoesTheSpareFile) {
  put_others(50, 1000);
  put(kLog, std::string(kSecret));
  expire_secrets();
  for (int i = 0; i < 400 && has_secret_in(".wal"); ++i) put_others(1, 1000);
  ASSERT_TRUE(has_secret_in("spare"));
  run(kEraseSeconds);
  expect_only_secrets_gone();
}

TEST_F(EraserTest, AKeptFileLosesASmallRecordBetweenLargeOnes) {
  mix_secrets_with_large_payloads(0);
  run(kEraseSeconds);
  expect_only_secrets_gone();
}

TEST_F(EraserTest, AKeptFileLosesTheEdgesOfALargeRecord) {
  mix_secrets_with_large_payloads(9000);
  run(kEraseSeconds);
  expect_only_secrets_gone();
}

// Its batches are gone, so a list that is made anew would name no payload.
TEST_F(EraserTest, AnErasedFileThatLosesItsListStays) {
  // The header of a batch between two live payloads would stay, and show that the file has more batches.
  mix_secrets_with_large_payloads(0, 1);
  const std::string kept = files_with_secret().front();
  run(kEraseSeconds);
  EXPECT_TRUE(dump_file(world.disk(), kept, [](std::string_view) {}).value_or(false));
  world.stop();
  ASSERT_TRUE(world.disk().remove(kept.substr(0, kept.rfind('.')) + ".list"));
  world.open();
  expect_only_secrets_gone();
}

TEST_F(EraserTest, RestartsDoNotPostponeIt) {
  // A store without marks would count as one of an older release, which is erased anyway.
  run(1);
  put(kLog, std::string(kSecret));
  put_others(3, 100);
  expire_secrets();
  for (int seconds = 0; seconds < kEraseSeconds; seconds += 5) {
    restart(seconds % 10 == 0);
    run(5);
  }
  expect_only_secrets_gone();
}

TEST_F(EraserTest, ADeletedLogCountsToo) {
  put(kLog, std::string(kSecret));
  put_others(3, 100);
  world.store().remove(kLog);
  world.flush();
  run(kEraseSeconds);
  expect_only_secrets_gone();
}

TEST_F(EraserTest, WithoutADeletionItWritesNothing) {
  put(kLog, std::string(kSecret));
  expire_secrets();
  run(kEraseSeconds);
  put_others(3, 100);
  restart(false);
  run(2);
  const auto syncs = world.disk().counters().syncs;
  run(3 * kEraseSeconds);
  EXPECT_EQ(world.disk().counters().syncs, syncs);
}

}  // namespace
}  // namespace kontiki::storage
