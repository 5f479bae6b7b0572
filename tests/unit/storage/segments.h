// A Store with small files and a log whose entries are known by their index, for tests of what becomes of
// segments. Owned by a test.
#pragma once

#include "unit/storage/world.h"

#include <gtest/gtest.h>

#include <map>
#include <string>
#include <vector>

namespace kontiki::storage {

inline void make_small(World& world) {
  world.options.wal_file_bytes = 4096;
  world.options.wal_bytes_max = 16384;
  world.options.segment_bytes = 8192;
  world.options.index_interval_bytes = 1024;
}

// A log of data entries with a term start every 10 and a configuration every 25; timestamps rise with the
// index.
inline Entry entry_at(std::uint64_t index, std::int64_t offset) {
  const std::uint64_t term = 1 + index / 10;
  if (index % 10 == 0) return other_entry(index, term, offset);
  if (index % 25 == 1) return other_entry(index, term, offset, EntryKind::kConfiguration, "conf");
  return data_entry(index, term, offset, filler(50 + index % 300, index),
                    1 + static_cast<std::uint32_t>(index % 3), static_cast<std::int64_t>(1000 + index * 10));
}

class SegmentTest : public testing::Test {
 protected:
  SegmentTest() { make_small(world); }

  // Appends, flushes and commits `count` entries one by one. With `unordered`, some timestamps jump ahead.
  void fill(LogId log_id, std::uint64_t count, bool unordered = false) {
    auto& entries = model[log_id];
    for (std::uint64_t i = 0; i < count; ++i) {
      const std::int64_t offset = entries.empty() ? 0 : entries.back().header.next_offset().value;
      entries.push_back(entry_at(entries.size() + 1, offset));
      if (unordered && i % 7 == 3)
        entries.back().header.max_timestamp += static_cast<std::int64_t>(i % 91) * 40;
      world.store().append(log_id, std::span(&entries.back(), 1));
      world.flush();
      world.store().set_committed(log_id, entries.back().header.index);
    }
    world.settle();
  }
  std::size_t segments_of(LogId log_id) {
    std::size_t count = 0;
    for (const auto& path : world.disk().files()) {
      const std::string folder = "groups/" + std::to_string(log_id.value) + "/";
      count += path.find(folder) != std::string::npos && path.ends_with(".seg") ? 1 : 0;
    }
    return count;
  }

  // After a look that finds all that there is, and one that finds it rested.
  LogStart retain_rested(const Retention& retention, std::int64_t wall_ms, Index up_to = Index(10'000)) {
    for (int looks = 2; looks > 0; --looks) {
      world.store().retain(kLog, retention, wall_ms, Index(0));
      world.scheduler().run_for(world.options.retention_rest_ms * 1000);
    }
    return world.store().retain(kLog, retention, wall_ms, up_to);
  }

  World world;
  std::map<LogId, std::vector<Entry>> model;
};

}  // namespace kontiki::storage
