// A repair does not wait for a compaction of its log.
#include "unit/storage/mending.h"

#include <memory>
#include <optional>

namespace kontiki::storage {
namespace {

// Notes one entry, and then has room for no other. So its rounds never end.
class EndlessCompaction final : public Compaction {
 public:
  bool note(const Entry& entry) override { return entry.header.index == Index(1); }
  void next_round() override {}
  std::optional<Slice> reduce(const Entry& entry, std::optional<std::int64_t> /*compacted_ms*/) override {
    return entry.payload;
  }
  bool is_thorough() const override { return true; }
};

using YieldingCompaction = MendingTest;

TEST_F(YieldingCompaction, ARepairEndsIt) {
  flip(143);
  scrub();
  std::optional<bool> has_succeeded;
  store().compact(kLog, {}, 1, std::make_unique<EndlessCompaction>(),
                  [&](const Result<void, Error>& result) { has_succeeded = result.has_value(); });
  run_seconds(1);
  ASSERT_TRUE(store().is_compacting());

  ASSERT_EQ(supply(entry(143)), SegmentRepair::Supplied::kTaken);
  run_seconds(2);
  ASSERT_EQ(segment_repair().mended_count(), 1U);
  EXPECT_EQ(has_succeeded, true);
  expect_whole();
}

}  // namespace
}  // namespace kontiki::storage
