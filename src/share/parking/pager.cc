// Pager: its beginning, the jobs that it parks, and their ranks and counts.

#include "share/parking/pager.h"

#include <tuple>
#include <utility>

namespace kontiki::share {
namespace {

constexpr std::int64_t kParkAgainMs = 100;

}  // namespace

std::int64_t left_ms_of(const Row& row, const Page& page, const Now& now) {
  const std::int64_t passed_ms = page.is_committed() ? now.steady_ms - page.seen_ms : 0;
  return std::min(row.due_ms - now.due_ms, row.left_ms - passed_ms);
}

std::int64_t first_left_ms(const Page& page, const Now& now) {
  const PageSummary& all = page.summary;
  return left_ms_of({.offset = all.lowest, .due_ms = all.first_due_ms, .left_ms = all.least_left_ms}, page,
                    now);
}

ParkedCounts count_parked(const Window& window, const Window& leaders, const Now& now, bool has_priorities) {
  ParkedCounts counts;
  const auto& seen = leaders.parked().pages();
  for (const auto& [index, page] : window.parked().pages()) {
    const PageSummary& all = page.summary;
    if (all.main_key != 0 && page.wait != Wait::kLongDelay) {
      KeyRows& rows = counts.keys[all.main_key];
      rows = {rows.count + all.main_rows, all.main_offset};
    }
    if (page.wait == Wait::kKey) {
      counts.blocked += all.rows;
      counts.blocked_keys[has_priorities ? key_queue_of(all.main_key, page.priority) : all.main_key].count +=
          all.main_rows;
    }
    const auto own = seen.find(index);
    const Page& seen_page = own == seen.end() ? page : own->second;
    const Row first{.offset = all.lowest, .due_ms = all.first_due_ms, .left_ms = all.least_left_ms};
    const std::int64_t first_ms = left_ms_of(first, seen_page, now);
    const bool is_far = (page.wait == Wait::kLongDelay && first_ms >= 0) ||
                        (page.wait == Wait::kDelay && all.main_key == 0 && first_ms > kNearMs);
    if (!is_far) counts.first_near = std::min(counts.first_near, all.lowest);
    const Row last{.offset = all.highest, .due_ms = all.last_due_ms, .left_ms = all.most_left_ms};
    if (is_timed(page.wait) && left_ms_of(last, seen_page, now) >= 0)
      (page.wait == Wait::kBackOff ? counts.backing_off : counts.delayed) += all.rows;
  }
  return counts;
}

Pager::Pager(const Window& window, bool is_ordered, bool has_key_queues, bool has_priorities)
    : is_ordered_(is_ordered),
      has_key_queues_(has_key_queues),
      has_priorities_(has_priorities),
      drops_(window.parked().drops()) {
  for (const auto& [index, page] : window.parked().pages()) {
    const bool is_doubtful =
        is_ordered && may_lack_keys(page.wait) && page.summary.main_rows < page.summary.rows;
    if (!has_keys(page) && !is_doubtful) continue;
    if (has_keys(page)) keys_->open(index, page.wait);
    if (page.summary.has_other_keys || is_doubtful)
      unloaded_.push_back(index);
    else
      keys_->add(key_queue_of(page.summary.main_key, priority_of(page)), index, page.summary.main_rank);
  }
  std::ranges::reverse(unloaded_);
}

void Pager::begin(const Window& window, Offset log_end) {
  const auto& pages = window.parked().pages();
  rebuilt_at_ = std::max(window.end(), window.last_rank().place);
  caught_up_at_ = log_end;
  has_more_ = !pages.empty();
  if (std::ranges::any_of(pages, [](const auto& one) { return one.second.wait == Wait::kKey; }))
    scan_from_ = 0;
}

bool Pager::holds_up_keys(Wait wait) const {
  return is_ordered_ ? wait != Wait::kLongDelay : has_key_queues_ && !is_timed(wait);
}

bool Pager::has_keys(const Page& page) const {
  return holds_up_keys(page.wait) && page.summary.main_key != 0;
}

void Pager::add_keys(Index index, const Page& page, std::span<const Row> rows) {
  KeyHash key = 0;
  for (std::size_t i = 0; i < rows.size(); ++i)
    if (page.is_live(i) && std::exchange(key, rows[i].key) != rows[i].key)
      keys_->add(key_queue_of(key, priority_of(page)), index, rows[i].rank);
  if (!is_ordered_) return;
  std::vector<Row> keyless;
  for (std::size_t i = 0; i < rows.size(); ++i)
    if (page.is_live(i) && rows[i].key == 0) keyless.push_back(rows[i]);
  keys_->note_unknown(index, page.wait, keyless);
}

std::pair<Pager::DueAt, Index> Pager::first_long_delay(const Window& window, Index without) {
  std::pair first(DueAt(kNoDeadline, kOffsetMax), Index(0));
  for (const auto& [index, page] : window.parked().pages())
    if (page.wait == Wait::kLongDelay && index != without)
      first = std::min(first, std::pair(DueAt(page.summary.first_due_ms, page.summary.first_due), index));
  return first;
}

Change Pager::park(const Turn& turn, Index entry) {
  const Window& window = turn.window();
  JobIndex& index = turn.index();
  Change change{.group = turn.group, .start = {}, .lock = {}, .parts = {}};
  if (is_loading() || window.parked().pages().size() >= kPagesMax) return change;
  index.pass_beyond(turn.budget.jobs);
  for (std::size_t turns = 0; turns < kWaits && !change.page; ++turns) {
    const std::size_t number = next_wait_++ % kWaits;
    const auto wait = static_cast<Wait>(number);
    const std::size_t jobs_max = turn.budget.jobs * (wait == Wait::kReady ? 2 : 1);
    if (index.load(window, wait) <= jobs_max || turn.now.steady_ms < park_again_ms_.at(number)) continue;
    std::vector<Row> rows =
        index.choose(window, wait, turn.budget.page_rows(), turn.now, 2 * turn.budget.ahead_ms);
    std::erase_if(rows, [&](const Row& row) { return turn.wanted.contains(row.offset); });
    if (rows.size() > turn.budget.page_rows() / 4)
      change.page = NewPage{entry, wait, std::move(rows)};
    else
      park_again_ms_.at(number) = turn.now.steady_ms + kParkAgainMs;
  }
  if (!change.page) return change;
  std::vector<Row>& rows = change.page->rows;
  const Priority priority = change.page->priority = index.priority_at(rows.front().offset);
  first_parked_.reset();
  std::ranges::sort(rows, {}, [](const Row& row) { return std::tie(row.key, row.rank); });
  // The keys come first, or the index would call the next job of each ready.
  if (holds_up_keys(change.page->wait) && rows.back().key != 0) {
    keys_->open(entry, change.page->wait);
    KeyHash key = 0;
    for (const Row& row : rows) {
      if (std::exchange(key, row.key) == row.key) continue;
      keys_->add(key_queue_of(key, priority), entry, row.rank);
      index.parked_key_changed(window, key_queue_of(key, priority));
    }
  }
  // A job whose rank lies beyond the index may turn out to be the first of its key.
  if (change.page->wait == Wait::kKey && index.end() < rebuilt_at_) scan_from_ = 0;
  turn.leader.proposed(change, turn.now.steady_ms);
  return change;
}

Change Pager::rank(const Turn& turn) {
  const JobIndex& index = turn.index();
  Change change{.group = turn.group, .start = {}, .lock = {}, .parts = {}};
  const JobIndex::Timers& jobs = index.long_delays();
  // An unread job may be due earlier.
  const bool knows_all = index.end() >= caught_up_at_ || turn.budget.is_exceeded_by(index);
  if (!is_ordered_ || !knows_all || jobs.empty() || jobs.begin()->first >= turn.now.due_ms) return change;
  const DueAt first_of_pages = first_long_delay(turn.window()).first;
  Rank rank = turn.window().last_rank();
  // A job that the index has not read yet may be with a worker.
  const Offset end = std::max(index.end(), turn.window().end());
  for (const DueAt& job : jobs) {
    if (job.first >= turn.now.due_ms || job > first_of_pages || change.ranks.size() == kPageRowsMax) break;
    rank = end > rank.place ? Rank{end, 0} : Rank{rank.place, rank.turn + 1};
    change.ranks.push_back({job.second, rank});
  }
  if (!change.is_empty()) turn.leader.proposed(change, turn.now.steady_ms);
  return change;
}

}  // namespace kontiki::share
