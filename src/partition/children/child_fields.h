// The stored fields of child jobs and calls. A format for base/fields.h, which only codecs include.
// Encoding: docs/format/child-jobs.md.
#pragma once

#include "base/fields.h"
#include "partition/children/child_commands.h"
#include "share/fields.h"

#include <algorithm>
#include <cstdint>
#include <utility>

namespace kontiki::partition {

struct StoredChildFields {
  // These flags of a call's child stand above its end, in one byte.
  static constexpr unsigned kResumes = 16, kIsInStep = 32;

  static bool is_time(std::int64_t ms) { return ms >= 0 && ms <= share::kTimeMaxMs; }
  static bool are_offsets(const std::vector<Offset>& jobs) {
    return std::ranges::all_of(jobs, [](Offset job) { return share::is_stored_offset(job); });
  }

  static void fields(auto& io, Is<QueuePlace> auto& self) {
    io(self.queue, self.partition);
    io.require(self.is_valid());
  }
  static void fields(auto& io, Is<CallOrigin> auto& self) {
    io(self.parent_place, self.parent, self.depth, self.holds_key);
    io.require(self.is_valid());
  }
  static void fields(auto& io, Is<ChildRows::Row> auto& self) {
    io(self.number, self.job, self.awaits_steps);
    io.require(self.number < kCallChildrenMax && share::is_stored_offset(self.job));
  }
  static void fields(auto& io, Is<ChildRows> auto& self) { io(self.call, self.origin, self.rows); }
  static void fields(auto& io, Is<AnnounceChildren> auto& self) {
    io(self.group, self.calls);
    io.require(!self.group.empty());
  }
  static void fields(auto& io, Is<ChildPage> auto& self) {
    io(self.group, self.from, self.to, self.calls);
    io.require(!self.group.empty() && share::is_stored_range(self.from, self.to));
    for (const ChildRows& call : self.calls)
      for (const ChildRows::Row& row : call.rows) io.require(row.job >= self.from && row.job < self.to);
  }
  static void fields(auto& io, Is<share::Change> auto& self) { share::ShareFields{}.fields(io, self); }
  static void fields(auto& io, Is<SettleChildren> auto& self) {
    io(self.at_ms, self.due_ms, self.resumed, self.orphaned, self.settled, self.changes);
    io.require(is_time(self.at_ms) && is_time(self.due_ms) && are_offsets(self.resumed) &&
               are_offsets(self.settled));
  }

  static void fields(auto& io, Is<Call::Child> auto& self) {
    auto bits = static_cast<std::uint8_t>(std::to_underlying(self.end) | (self.resumes ? kResumes : 0) |
                                          (self.is_in_step ? kIsInStep : 0));
    io(bits, self.place);
    if constexpr (kIsRead<decltype(self)>) {
      self.end = static_cast<ChildEnd>(bits % kResumes);
      self.resumes = (bits & kResumes) != 0;
      self.is_in_step = (bits & kIsInStep) != 0;
    }
    if (self.end != ChildEnd::kUnfinished) io(self.offset);
    io.require(bits < 2 * kIsInStep && self.end <= ChildEnd::kNoResult && self.offset >= kNoOffset);
    io.require(self.end != ChildEnd::kUnfinished || !self.is_in_step);
  }
  static void fields(auto& io, Is<Call::Words> auto& self) { io(self.text, self.steps, self.starts_anew); }
  static void fields(auto& io, Is<Call> auto& self) {
    io(self.id, self.parent, self.name, self.ends_ms, self.depth, self.holds_key, self.places, self.children,
       self.words);
    if constexpr (kIsRead<decltype(self)>) {
      io.require(share::is_stored_offset(self.parent) && !self.name.empty() && is_time(self.ends_ms) &&
                 self.depth >= 1 && self.depth <= kChildDepthMax && self.children.size() <= kCallChildrenMax);
      for (const Call::Child& child : self.children) io.require(child.place < self.places.size());
      for (const auto& [number, words] : self.words)
        io.require(number < self.children.size() && self.children[number].end != ChildEnd::kUnfinished &&
                   !self.children[number].is_in_step);
    }
  }
  static void fields(auto& io, Is<OpenCall> auto& self) {
    io(self.group, self.call);
    io.require(!self.group.empty());
  }
  static void fields(auto& io, Is<CallPage> auto& self) {
    io(self.group, self.from, self.to, self.calls);
    io.require(!self.group.empty() && share::is_stored_range(self.from, self.to));
    for (const Call& call : self.calls) io.require(call.parent >= self.from && call.parent < self.to);
  }
  static void fields(auto& io, Is<ChildEnds::End> auto& self) {
    io(self.number, self.end, self.offset, self.words);
    io.require(self.end != ChildEnd::kUnfinished && self.end <= ChildEnd::kNoResult &&
               share::is_stored_offset(self.offset));
  }
  static void fields(auto& io, Is<ChildEnds> auto& self) { io(self.call, self.ends); }
  static void fields(auto& io, Is<EndChildren> auto& self) { io(self.from, self.calls); }
  static void fields(auto& io, Is<ShelveChildren> auto& self) { io(self.call, self.shelved, self.reopened); }
};

}  // namespace kontiki::partition
