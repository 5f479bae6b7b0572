// The share groups of a partition with the log that raft would keep for their changes, members that ask for
// records, and a clock to move: shared by the tests of share.
#pragma once

#include "base/bytes_io.h"
#include "share/acquisition.h"
#include "share/leader.h"

#include <gtest/gtest.h>

#include <algorithm>
#include <cstdint>
#include <deque>
#include <optional>
#include <set>
#include <string>
#include <vector>

namespace kontiki::share {

inline Slice encoded(const Change& change) {
  ByteWriter out;
  write(out, change);
  return out.take();
}

inline Slice state_of(const Groups& groups) {
  ByteWriter out;
  groups.write(out, groups.shortest_form());
  return out.take();
}

struct World {
  Settings settings;
  std::int64_t now_ms = 0;
  Offset log_start{0};
  Offset end{0};
  std::int64_t batch = 10;         // records in each batch of the log
  std::set<std::int64_t> emptied;  // batches without records, by their number

  std::vector<Slice> log;   // of changes, as they were proposed
  std::size_t applied = 0;  // of them
  Groups replicated;
  Leader leader{Groups(), 0};

  // False if nothing changes.
  bool propose(const Change& change) {
    if (change.is_empty()) return false;
    log.push_back(encoded(change));
    leader.proposed(change);
    return true;
  }
  void commit(std::size_t count = SIZE_MAX) {
    for (; count > 0 && applied < log.size(); --count, ++applied) {
      Change change;
      ByteReader in(log[applied].bytes());
      ASSERT_TRUE(read(in, change) && in.at_end());
      if (change.page) change.page->index = Index(applied + 1);
      replicated.apply(change);
      leader.applied(change, now_ms);
    }
  }
  // Another leader; what was not committed is lost.
  void elect() {
    log.resize(applied);
    leader = Leader(replicated, now_ms);
  }

  void begin(const std::string& group, Offset start) {
    propose({.group = group, .kind = Change::Kind::kBegin, .start = start, .lock = {}, .parts = {}});
  }
  std::vector<Part> acquire(const std::string& group, const std::string& member, std::int64_t records_max) {
    Acquisition acquisition(leader.live(), group, {member, settings.record_lock_duration_ms}, settings,
                            records_max, log_start);
    while (const auto at = acquisition.next(end)) {
      const std::int64_t number = at->value / batch;
      const Offset last(std::min((number + 1) * batch, end.value) - 1);
      emptied.contains(number) ? void(acquisition.pass(last)) : void(acquisition.take(last));
    }
    std::vector<Part> acquired = acquisition.acquired();
    propose(std::move(acquisition).change());
    return acquired;
  }
  std::optional<AcknowledgeRefusal> acknowledge(const std::string& group, const std::string& member,
                                                const std::vector<Acknowledgement>& all) {
    const auto done = share::acknowledge(*leader.live().find(group), member, all, settings, log_start, true);
    if (!done) return done.error();
    propose({.group = group, .start = {}, .lock = {}, .parts = done->parts});
    leader.renew(group, member, done->renewals, now_ms + settings.record_lock_duration_ms);
    return std::nullopt;
  }
  void give_up(const std::string& group, const std::string& member) {
    propose({.group = group,
             .start = {},
             .lock = {},
             .parts = share::give_up(*leader.live().find(group), member, settings)});
  }
  void wait(std::int64_t ms) {
    now_ms += ms;
    for (int round = 0; leader.next_deadline() != nullptr && leader.next_deadline()->first <= now_ms;
         ++round) {
      ASSERT_LT(round, 10'000) << "a deadline does not end";
      const std::string group = leader.next_deadline()->second;
      propose({.group = group,
               .start = {},
               .lock = {},
               .parts = expire(*leader.live().find(group), now_ms, settings)});
    }
  }
};

}  // namespace kontiki::share
