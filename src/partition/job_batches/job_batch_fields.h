// The stored fields of batches. A format for base/fields.h, which only codecs include.
// Encoding: docs/format/partition-snapshot.md.
#pragma once

#include "base/fields.h"
#include "partition/job_batches/job_batch_commands.h"
#include "share/fields.h"

#include <cstdint>
#include <utility>

namespace kontiki::partition {

struct StoredJobBatchFields {
  // The low two bits of a run's flags are its `when`.
  static constexpr unsigned kIsOpen = 4, kHasFailed = 8, kWaits = 16, kIsReplaced = 32, kHasMoved = 64;
  // A number stays below this bound, so that the search for a free one cannot overflow.
  static constexpr std::int64_t kNumberEnd = std::int64_t{1} << 62;

  static bool is_time(std::int64_t ms) { return ms >= 0 && ms <= share::kTimeMaxMs; }

  // Level 12 has put a second flag into the byte of a bool.
  static void two_flags(auto& io, auto& low, auto& high) {
    auto bits = static_cast<std::uint8_t>((low ? 1 : 0) | (high ? 2 : 0));
    io(bits);
    io.require(bits < 4);
    if constexpr (kIsRead<decltype(low)>) {
      low = (bits & 1U) != 0;
      high = (bits & 2U) != 0;
    }
  }

  static void fields(auto& io, Is<JobRun> auto& self) {
    auto& state = self.state;
    auto bits = static_cast<std::uint8_t>(std::to_underlying(state.when) | (state.is_open ? kIsOpen : 0) |
                                          (state.has_failed ? kHasFailed : 0) | (state.waits ? kWaits : 0) |
                                          (state.replaced_at != Offset(0) ? kIsReplaced : 0) |
                                          (state.moved_by != 0 ? kHasMoved : 0));
    io(self.first, self.last, state.batch, bits);
    if constexpr (kIsRead<decltype(self)>) {
      state.when = static_cast<When>(bits % kIsOpen);
      state.is_open = (bits & kIsOpen) != 0;
      state.has_failed = (bits & kHasFailed) != 0;
      state.waits = (bits & kWaits) != 0;
    }
    if ((bits & kIsReplaced) != 0) io(state.replaced_at);
    if ((bits & kHasMoved) != 0) io(state.moved_by);
    io.require(share::is_stored_range(self.first, self.last) && share::is_stored_offset(state.replaced_at));
    io.require(bits < 2 * kHasMoved && ((bits & kIsReplaced) != 0) == (state.replaced_at != Offset(0)));
    io.require(((bits & kHasMoved) != 0) == (state.moved_by != 0));
    io.require(state.moved_by <= self.first.value && self.last.value >= 0 &&
               state.moved_by >= self.last.value - share::kOffsetMax.value);
    io.require(state.when <= When::kEnded && (state.is_open || !state.waits) && state.batch.value >= 0);
  }
  static void fields(auto& io, Is<JoinJobBatches::Jobs> auto& self) {
    io(self.first, self.last, self.batch, self.after, self.when, self.earlier);
    io.require(share::is_stored_range(self.first, self.last) && self.when <= When::kEnded);
    io.require((self.batch.empty() || is_batch_name(self.batch)) &&
               (self.after.empty() || is_batch_name(self.after)));
    io.require(self.earlier == kNoOffset || share::is_stored_offset(self.earlier));
  }
  static void fields(auto& io, Is<JoinJobBatches> auto& self) {
    io(self.group, self.at_ms, self.base, self.jobs);
    two_flags(io, self.lacks_records, self.has_level12_rules);
    if (self.has_level12_rules) io(self.begun_flows);
    io.require(!self.group.empty() && is_time(self.at_ms) && share::is_stored_offset(self.base));
  }
  static void fields(auto& io, Is<JobBatchPage::Row> auto& self) {
    io(self.run, self.batch);
    io.require(is_batch_name(self.batch) && self.run.state.batch.value < kNumberEnd);
  }
  static void fields(auto& io, Is<JobBatchPage> auto& self) {
    io(self.group, self.of_followers, self.from, self.to, self.rows);
    io.require(!self.group.empty() && share::is_stored_range(self.from, self.to));
    Offset next = self.from;
    for (const JobBatchPage::Row& row : self.rows) {
      io.require(row.run.first >= next && row.run.last < self.to);
      if (row.run.last < self.to) next = row.run.last + 1;
    }
  }
  static void fields(auto& io, Is<ForgetJobBatches::Needs> auto& self) {
    io(self.results_ms, self.letters_ms);
    io.require(is_time(self.results_ms) && is_time(self.letters_ms));
  }
  static void fields(auto& io, Is<ForgetJobBatches> auto& self) {
    io(self.at_ms, self.due_ms);
    bool has_needs = self.needs.has_value();
    two_flags(io, self.lacks_memory, has_needs);
    if constexpr (kIsRead<decltype(self)>) {
      if (has_needs) self.needs = ForgetJobBatches::Needs{};
    }
    if (self.needs) io(*self.needs);
    io.require(is_time(self.at_ms) && is_time(self.due_ms));
  }
};

}  // namespace kontiki::partition
