// A Store with small segments and a log that is known, for tests of the SegmentRepair and the Scrubber. Owned by a test.
#pragma once

#include "storage/repair/scrubber.h"
#include "storage/repair/segment_repair.h"
#include "storage/segments/segment_format.h"
#include "unit/storage/segments.h"

#include <gtest/gtest.h>

#include <algorithm>
#include <string>
#include <vector>

namespace kontiki::storage {

class MendingTest : public SegmentTest {
 protected:
  struct Spot {
    std::string path;
    std::uint64_t at = 0;
  };

  void SetUp() override {
    world.open().create(kLog);
    fill(kLog, 200);
  }
  Store& store() { return world.store(); }
  SegmentRepair& segment_repair() { return store().segment_repair(); }
  const Entry& entry(std::uint64_t index) { return model[kLog].at(index - 1); }

  // The bytes with which the entry's index, term and offset stand in its header.
  Spot head_of(std::uint64_t index) {
    std::string head(kSegmentEntryBytes, '\0');
    encode_segment_entry(kLog, entry(index), reinterpret_cast<std::byte*>(head.data()));
    for (const std::string& path : world.disk().files()) {
      if (!path.ends_with(".seg") && !path.ends_with(".held")) continue;
      const auto at = world.disk().contents(path)->text().find(head.substr(8, 24));
      if (at != std::string_view::npos && at >= kSegmentHeaderBytes) return {path, at - 8};
    }
    ADD_FAILURE() << "entry " << index << " is in no segment";
    return {};
  }
  void flip(std::uint64_t index, std::uint64_t byte = kSegmentEntryBytes + 3, unsigned bit = 2) {
    const Spot spot = head_of(index);
    ASSERT_TRUE(world.disk().flip_bit(spot.path, spot.at + byte, bit));
  }
  void destroy_header(std::uint64_t index) {
    const Spot spot = head_of(index);
    for (std::uint64_t at = 0; at < kSegmentEntryBytes; ++at)
      ASSERT_TRUE(world.disk().flip_bit(spot.path, spot.at + at, 6));
  }
  void run_seconds(int seconds) {
    for (int i = 0; i < seconds; ++i) {
      store().upkeep();
      world.scheduler().run_for(1'000'000);
    }
  }
  void scrub_every(std::int64_t period_ms, std::uint64_t bytes_per_second = 1 << 30) {
    store().scrubber().set_settings({period_ms, bytes_per_second, [] { return true; }});
  }
  void scrub() {
    scrub_every(2'000);
    run_seconds(5);
  }
  bool reads(std::uint64_t index) {
    const auto read = store().read(kLog, Index(index), Index(index), 1);
    if (read) {
      EXPECT_EQ(read->front(), entry(index));
    }
    return read.has_value();
  }
  std::vector<std::uint64_t> unreadable() {
    std::vector<std::uint64_t> all;
    for (std::uint64_t index = store().start(kLog).index.value + 1; index <= model[kLog].size(); ++index)
      if (!reads(index)) all.push_back(index);
    return all;
  }
  SegmentRepair::Supplied supply(const Entry& copy, SegmentRepair::Origin origin = {}) {
    return segment_repair().supply(kLog, {copy.header.index - 1, copy.header.index, {copy}}, origin);
  }
  // Answers all requests from the model, and returns the number of entries.
  std::size_t supply_all() {
    std::size_t count = 0;
    for (run_seconds(1); const auto wanted = segment_repair().wanted(kLog, Index(0)); world.settle()) {
      if (supply(entry(wanted->entries.first.value)) != SegmentRepair::Supplied::kTaken) break;
      ++count;
    }
    run_seconds(2);
    return count;
  }
  void expect_whole() {
    EXPECT_FALSE(segment_repair().damage_of(kLog));
    EXPECT_EQ(unreadable(), std::vector<std::uint64_t>());
    world.restart_machine();
    ASSERT_FALSE(world.found(kLog.value)->damage) << *world.found(kLog.value)->damage;
    scrub();
    EXPECT_EQ(unreadable(), std::vector<std::uint64_t>());
    EXPECT_FALSE(segment_repair().damage_of(kLog));
  }
};

}  // namespace kontiki::storage
