// HeldTest: a Store with small files, and a log in which entry n has the record with offset n - 1. Owned by a test.
#pragma once

#include "unit/storage/offset_sieve.h"
#include "unit/storage/world.h"

#include <gtest/gtest.h>

#include <cstdint>
#include <functional>
#include <memory>
#include <set>
#include <string>
#include <vector>

namespace kontiki::storage {

class HeldTest : public testing::Test {
 protected:
  static constexpr std::size_t kSegment = 16u << 10;

  HeldTest() {
    world.options.wal_file_bytes = 32u << 10;
    world.options.wal_bytes_max = 64u << 10;
    world.options.entry_memory_bytes = 0;
    world.options.segment_bytes = kSegment;
    world.options.index_interval_bytes = 1024;
    world.options.kept_payload_bytes_min = 2048;
    world.options.retention_rest_ms = 1000;
    world.open().create(kLog);
  }
  Store& store() { return world.store(); }
  Entry job(std::uint64_t index) const {
    return data_entry(index, 1, static_cast<std::int64_t>(index) - 1, filler(job_bytes(index), index));
  }
  void fill(std::uint64_t count, LogId log_id = kLog) {
    for (; count > 0; --count) {
      const Index index = store().last(log_id) + 1;
      store().append(log_id, std::vector{job(index.value)});
      world.flush();
      store().set_committed(log_id, index);
    }
    world.settle();
  }
  void need_every(std::int64_t step, std::int64_t end) {
    filter->needed.clear();
    for (std::int64_t offset = 0; offset < end; offset += step) filter->needed.insert(offset);
  }
  HoldRule rule() {
    return {.holding = {.filter = filter, .takes_more = true, .keeps_unfinished = true},
            .retention = {.keep_from = Offset(0), .finished_ms = 1},
            .wall_ms = wall_ms,
            .applied = store().last(kLog)};
  }
  void hold() { store().hold(kLog, store().holdable(kLog, rule())); }
  void begin_cleaning() {
    store().clean_held(kLog, rule(), [this](const Result<void, Error>& done) {
      if (done) return begin_cleaning();
      errors.push_back(done.error().code);
    });
  }
  // As a shard does once a second. `look` runs after each event.
  void upkeep(int seconds, const std::function<void()>& look = [] {}) {
    for (; seconds > 0; --seconds) {
      hold();
      begin_cleaning();
      store().upkeep();
      world.scheduler().run_until(
          [&] {
            look();
            return false;
          },
          1'000'000);
      world.scheduler().run_for(1'000'000);
    }
  }
  // The offsets below the log's start that can be read. Their payloads must be right.
  std::set<std::int64_t> held_offsets(Store& from) const {
    std::set<std::int64_t> offsets;
    for (Offset at = from.held_start(kLog).next_offset; at < from.start(kLog).next_offset;) {
      const auto found = from.read_held_records(kLog, at, 3000);
      if (!found || found->end <= at) {
        ADD_FAILURE() << "offset " << at.value << ": " << (found ? "no progress" : found.error().message);
        break;
      }
      for (const Entry& entry : found->entries) {
        EXPECT_EQ(entry, job(entry.header.index.value));
        EXPECT_TRUE(offsets.insert(entry.header.base_offset.value).second);
      }
      at = found->end;
    }
    return offsets;
  }
  void expect_all_needed(Store& from) const {
    const std::set<std::int64_t> held = held_offsets(from);
    for (const std::int64_t offset : filter->needed)
      ASSERT_TRUE(offset >= from.start(kLog).next_offset.value || held.contains(offset)) << offset;
  }
  std::vector<std::string> files(std::string_view suffix) {
    std::vector<std::string> found;
    for (const std::string& path : world.disk().files())
      if (path.ends_with(suffix)) found.push_back(path);
    return found;
  }

  World world;
  std::shared_ptr<OffsetSieve> filter = std::make_shared<OffsetSieve>();
  std::function<std::size_t(std::uint64_t)> job_bytes = [](std::uint64_t) { return 400; };
  std::int64_t wall_ms = 1'000'000;
  std::vector<ErrorCode> errors;
};

}  // namespace kontiki::storage
