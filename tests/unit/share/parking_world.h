// A queue's group with an index and a pager, as the broker drives them, and a plain model of its jobs.
#pragma once

#include "share/parking/pager.h"
#include "unit/share/world.h"

#include <map>
#include <memory>

namespace kontiki::share {

struct ParkingWorld : World {
  struct Written {
    bool is_job = true;
    std::optional<std::string> key = {};
    std::int64_t due_ms = 0;
    std::int64_t expires_ms = kNoDeadline;
    bool has_long_delay = false;
    Priority priority = Priority::kNormal;
  };

  bool is_ordered = true;
  JobOrder lines;  // only its limits, its fairness and its priorities count
  PagerBudget budget{.jobs = 4, .ahead_ms = 50};
  std::vector<Written> records;
  std::set<Offset> wanted;
  std::unique_ptr<Pager> pager;
  const std::string name = "g";
  std::size_t pages_read = 0;

  ParkingWorld() {
    now_ms = 1000;
    settings.delivery_count_limit = 1000;
    settings.partition_max_record_locks = 1'000'000;
    begin(name, Offset(0));
    commit();
  }
  const Window& window() const { return *leader.live().find(name); }
  Offset log_end() const { return Offset(std::ssize(records)); }
  Now now() const { return {now_ms, now_ms, now_ms}; }
  Pager::Turn turn() { return {leader, name, budget, now(), wanted}; }

  JobIndex& index() {
    if (leader.index(name) == nullptr || pager->is_outdated(window())) {
      pager = std::make_unique<Pager>(window(), is_ordered, lines.has_key_queues(), lines.has_priorities);
      leader
          .index_anew(name, {is_ordered, 7, pager->keys(), lines.is_fair, lines.key_concurrency,
                             lines.key_rate, lines.has_priorities})
          .key_queues()
          .set_budget(budget.jobs);
      pager->begin(window(), log_end());
    }
    leader.index(name)->advance(window(), now_ms, now_ms);
    return *leader.index(name);
  }
  void elect_with_clock() {
    elect();
    leader.shorten_locks(now_ms, now_ms);
  }
  bool change(std::vector<Part> parts, Lock lock = {}) {
    return propose({.group = name,
                    .start = {},
                    .lock = std::move(lock),
                    .parts = std::move(parts),
                    .decided_ms = now_ms});
  }
  // The leader knows it already.
  bool log_paging(const Change& made) {
    if (!made.is_empty()) log.push_back(encoded(made));
    return !made.is_empty();
  }
  Change change_at(Index entry) const {
    Change found;
    ByteReader in(log.at(entry.value - 1).bytes());
    EXPECT_TRUE(read(in, found));
    return found;
  }

  bool read_records(std::int64_t count) {
    JobIndex& jobs = index();
    const Offset from = jobs.end();
    const bool had_unread = !jobs.unread().empty();
    while (!jobs.unread().empty()) {
      const Offset job = *jobs.unread().begin();
      jobs.identify(window(), job, records[static_cast<std::size_t>(job.value)].key);
    }
    for (; count > 0 && jobs.end() < log_end() && !pager->is_loading() && !budget.is_exceeded_by(jobs);
         --count) {
      const Written& next = records[static_cast<std::size_t>(jobs.end().value)];
      const bool is_long = next.has_long_delay && (is_ordered || next.due_ms >= now_ms);
      next.is_job ? jobs.add(window(), jobs.end(),
                             {next.key, next.due_ms, next.expires_ms, next.due_ms, is_long, 0, next.priority})
                  : jobs.add_none(window(), jobs.end());
    }
    return index().end() > from || had_unread;
  }
  bool unpark() {
    index();
    const auto page = pager->next_page(turn());
    if (!page) return pager->next_in_ms(turn()) == 0;
    ++pages_read;
    log_paging(pager->visit(turn(), *page, change_at(*page).page->rows));
    return true;
  }
  // One step of the leader's own work. False: there was none.
  bool tend(std::int64_t records_max = 1000) {
    bool has_worked = unpark();
    has_worked |= read_records(records_max);
    has_worked |= change(leftovers(leader.live(), name, index(), settings, Offset(0), kOffsetMax).parts);
    has_worked |= log_paging(pager->rank(turn()));
    has_worked |= log_paging(pager->park(turn(), Index(log.size() + 1)));
    return has_worked || !index().passable().empty() || !index().key_queues().freed().empty();
  }
  void settle_down() {
    ASSERT_EQ(leader.broken_invariant(), "");
    for (int round = 0; round < 100'000; ++round) {
      commit();
      wait(0);
      if (!tend() && applied == log.size()) return;
    }
    FAIL() << "the pager never rests";
  }

  std::vector<Part> take(std::int64_t count, bool several_of_a_key = false) {
    Acquisition acquisition(leader.live(), name, {"m", 30'000}, settings, count, Offset(0),
                            {.index = &index(),
                             .end = log_end(),
                             .several_of_a_key = several_of_a_key,
                             .isolates_suspects = false});
    acquisition.take(log_end() - 1);
    std::vector<Part> got = acquisition.acquired();
    change(std::move(acquisition).change().parts, {"m", 30'000});
    return got;
  }
  void accept(const std::vector<Part>& got) {
    for (const Part& part : got) change({{part.first, part.last, State::kFinished}});
  }
  void back_off(Offset job, std::int32_t wait_ms) {
    change({{job, job, State::kBackingOff, window().part_from(job).deliveries, Cause::kNone, wait_ms}});
  }

  struct Counts {
    std::int64_t backing_off = 0;
    std::int64_t delayed = 0;
    std::int64_t blocked = 0;
    friend bool operator==(const Counts&, const Counts&) = default;
  };
  Counts counts() {
    const Backlog known = index().backlog();
    const ParkedCounts parked = count_parked(window(), window(), now());
    return {window().backing_off_records() + parked.backing_off, known.delayed + parked.delayed,
            known.blocked + (is_ordered ? parked.blocked : 0)};
  }
};

}  // namespace kontiki::share
