// Pager: which page is read next, and which of its jobs come back.

#include "base/limits.h"
#include "share/parking/pager.h"

#include <limits>
#include <tuple>
#include <utility>

namespace kontiki::share {
namespace {

constexpr std::int64_t kReadPageAgainMs = 1'000;
constexpr std::int64_t kPagerLookAgainMs = 20;  // at something that has to wait for other work
constexpr std::int64_t kSweepAgainMs = 100;
constexpr std::size_t kReasonsToRead = 4;

std::int64_t last_left_ms(const Page& page, const Now& now) {
  const PageSummary& all = page.summary;
  return left_ms_of({.offset = all.lowest, .due_ms = all.last_due_ms, .left_ms = all.most_left_ms}, page,
                    now);
}

// The state in which the job of a row comes back.
Part part_of_row(const Row& row, Wait wait, std::int64_t left_ms) {
  Part part{.first = row.offset, .last = row.offset, .deliveries = row.deliveries};
  if (wait != Wait::kBackOff || left_ms < 0) return part;
  part.state = State::kBackingOff;
  part.wait_ms = std::min(left_ms, kWaitMsMax);
  return part;
}

}  // namespace

// ---- which page -----------------------------------------------------------------------------------------

// A delayed job of an ordered group may still wait for its key, which shows only in memory.
bool Pager::is_ready(const Page& page, const Now& now) const {
  if (!is_timed(page.wait)) return page.wait == Wait::kReady || !needs_keys();
  const bool may_be_blocked = is_ranked_later(page) || (page.wait == Wait::kDelay && has_keys(page));
  return !may_be_blocked && last_left_ms(page, now) < 0;
}

bool Pager::is_readable(Index index, const Page& page, const Now& now) const {
  const auto failed = unreadable_.find(index);
  return page.is_committed() && (failed == unreadable_.end() || failed->second <= now.steady_ms);
}

void Pager::cannot_read(Index page, const Now& now) {
  unreadable_[page] = now.steady_ms + kReadPageAgainMs;
  first_parked_.reset();
}

Pager::Needs Pager::needs_of(const Turn& turn) {
  const JobIndex& index = turn.index();
  const std::size_t jobs = turn.budget.jobs;
  Needs needs{
      .lacks_ready =
          index.load(turn.window(), Wait::kReady) < jobs / 2 || std::cmp_less(index.ready(), jobs / 2),
      .is_full = turn.budget.is_exceeded_by(index) || index.load(turn.window(), Wait::kReady) > 4 * jobs,
      .first_ready = index.first_ready(Offset(0))};
  if (index.unread().size() >= jobs) needs.lacks_ready = false;
  if (index.order().is_fair)
    needs.first_ready = index.key_queues().is_turn_of_page() ? kOffsetMax : Offset(0);
  for (std::size_t wait = 0; wait < kWaits; ++wait)
    needs.looks_ahead.at(wait) = index.load(turn.window(), static_cast<Wait>(wait)) <= jobs;
  return needs;
}

// With priorities the first page may lie anywhere in the log. Its jobs get no entries before the index is there.
bool Pager::wants_ready(const Turn& turn, const Needs& needs, PriorityPlace parked) const {
  if (!has_priorities_) return needs.lacks_ready || (!needs.is_full && parked.offset < needs.first_ready);
  return parked.offset < turn.index().end() &&
         (needs.lacks_ready || (!needs.is_full && is_needed_soon(turn, parked)));
}

// A page of which only some jobs are due is read even if workers need none, so that the counts are right.
Pager::Takes Pager::takes_of(const Turn& turn, const Needs& needs, const Page& page) const {
  Takes takes;
  takes.expired = !needs.is_full && page.summary.first_expiry_ms < turn.now.due_ms - turn.budget.ahead_ms;
  if (!is_timed(page.wait) || is_ready(page, turn.now)) return takes;
  const bool looks_ahead = needs.looks_ahead.at(static_cast<std::size_t>(page.wait));
  const std::int64_t ahead_ms = looks_ahead ? turn.budget.ahead_ms : 0;
  bool may_come = !needs.is_full || needs.lacks_ready;
  if (is_ranked_later(page)) {
    // The jobs in memory get no rank before an earlier one of a page.
    const JobIndex::Timers& known = turn.index().long_delays();
    may_come = (may_come && looks_ahead) || known.empty() ||
               DueAt(page.summary.first_due_ms, page.summary.first_due) < *known.begin();
  }
  if (may_come && first_left_ms(page, turn.now) < ahead_ms) takes.within_ms = 2 * ahead_ms;
  return takes;
}

std::optional<Index> Pager::next_page(const Turn& turn) {
  const auto& pages = turn.window().parked().pages();
  std::erase_if(unreadable_, [&](const auto& one) { return !pages.contains(one.first); });
  has_more_ = is_loading();
  first_parked_.reset();
  if (is_loading()) {
    const Index next = unloaded_.back();
    return is_readable(next, pages.at(next), turn.now) ? std::optional(next) : std::nullopt;
  }
  for (const KeyHash key : turn.index().key_queues().take_freed()) freed_.insert(key);
  if (pages.empty()) {
    freed_.clear();
    scan_from_.reset();
    return std::nullopt;
  }
  if (turn.leader.live().ranges() + 2 * kPageRowsMax > limits::kShareRangesMax) return std::nullopt;
  if (const auto found = page_without_keys(turn)) return found;
  const Needs needs = needs_of(turn);
  for (std::size_t turns = 0; turns < kReasonsToRead; ++turns) {
    const std::size_t reason = next_reason_++ % kReasonsToRead;
    const auto found = reason == 0   ? page_for_key(turn, needs)
                       : reason == 1 ? page_of_ready(turn, needs)
                       : reason == 2 ? page_by_time(turn, needs)
                                     : page_to_sweep(turn);
    has_more_ |= found.has_value() || scan_from_.has_value();
    if (found) return found;
  }
  return std::nullopt;
}

// Its jobs get their keys from the log, and are parked again with them.
std::optional<Index> Pager::page_without_keys(const Turn& turn) {
  const JobIndex& index = turn.index();
  const auto [job, page] = keys_->first_unknown();
  if (job >= index.end()) return std::nullopt;
  has_more_ = true;
  const bool has_room =
      index.unread().size() < turn.budget.page_rows() && !(turn.parks && turn.budget.is_exceeded_by(index));
  return has_room && is_readable(page, turn.window().parked().pages().at(page), turn.now)
             ? std::optional(page)
             : std::nullopt;
}

std::optional<Index> Pager::page_for_key(const Turn& turn, const Needs& needs) {
  // A group that is not fair any more has no key queue for the jobs without a key.
  for (const Priority priority : kPriorities) {
    const KeyHash key_queue = key_queue_of(kKeyless, priority);
    const auto keyless = turn.index().order().is_fair ? std::nullopt : keys_->front(key_queue);
    if (keyless && wants_ready(turn, needs, {priority, keyless->rank.place})) freed_.insert(key_queue);
  }
  if (scan_from_ && freed_.empty() && turn.index().end() >= rebuilt_at_) {
    const auto keys = keys_->next_behind(*scan_from_);
    keys ? freed_.insert(keys->begin(), keys->end()) : scan_from_.reset();
  }
  for (auto key = freed_.begin(); key != freed_.end();) {
    const auto front = keys_->front(*key);
    if (!front || front->wait != Wait::kKey ||
        (has_key_queues_ ? !turn.index().key_queues().wants_parked(*key, front->rank, turn.index().end())
                         : turn.index().key_queues().has_job_before(*key, front->rank))) {
      key = freed_.erase(key);
      continue;
    }
    if (is_readable(front->page, turn.window().parked().pages().at(front->page), turn.now))
      return front->page;
    ++key;
  }
  return std::nullopt;
}

// The oldest jobs of the highest priority first. In a fair group, its page that has waited longest comes first.
std::optional<Index> Pager::page_of_ready(const Turn& turn, const Needs& needs) {
  const std::pair<const Index, Page>* first = nullptr;
  const bool is_fair = turn.index().order().is_fair;
  const auto place = [&](const Page& page) {
    return PriorityPlace{priority_of(page), is_fair ? Offset(0) : page.summary.lowest};
  };
  for (const auto& one : turn.window().parked().pages())
    if ((first == nullptr || place(one.second) < place(first->second)) && is_ready(one.second, turn.now) &&
        is_readable(one.first, one.second, turn.now))
      first = &one;
  has_more_ |= first != nullptr;
  return first != nullptr && wants_ready(turn, needs, place_of(first->second)) ? std::optional(first->first)
                                                                               : std::nullopt;
}

// The jobs that are due first. Of those that are due already, the highest priority comes first.
std::optional<Index> Pager::page_by_time(const Turn& turn, const Needs& needs) const {
  const Index to_rank = is_ordered_ ? first_long_delay(turn.window()).second : Index(0);
  std::optional<std::tuple<Priority, std::int64_t, Index>> first;
  for (const auto& [index, page] : turn.window().parked().pages()) {
    const Takes takes = takes_of(turn, needs, page);
    const bool is_due = takes.within_ms && (!is_ranked_later(page) || index == to_rank);
    if ((!is_due && !takes.expired) || !is_readable(index, page, turn.now)) continue;
    const std::int64_t left_ms = is_due ? first_left_ms(page, turn.now) : 0;
    const std::tuple found(left_ms < 0 ? priority_of(page) : Priority::kLowest, left_ms, index);
    first = std::min(first.value_or(found), found);
  }
  return first ? std::optional(std::get<Index>(*first)) : std::nullopt;
}

std::optional<Index> Pager::page_to_sweep(const Turn& turn) {
  const Parked& parked = turn.window().parked();
  std::vector<Offset> wanted;
  for (const Offset offset : turn.wanted)
    if (parked.offsets().contains(offset)) wanted.push_back(offset);
  if (wanted.empty() && !parked.has_dead_rows()) swept_ = Index(0);
  if ((wanted.empty() && !parked.has_dead_rows()) || turn.now.steady_ms < sweep_again_ms_)
    return std::nullopt;
  for (int circles = 0; circles < 2; ++circles) {
    for (auto at = parked.pages().upper_bound(swept_); at != parked.pages().end(); ++at) {
      const auto& [index, page] = *at;
      const auto next = std::ranges::lower_bound(wanted, page.summary.lowest);
      const bool may_have =
          parked.may_have_dead_rows(page) || (next != wanted.end() && *next <= page.summary.highest);
      if (may_have && is_readable(index, page, turn.now)) return to_sweep_ = index;
    }
    // The rows that a whole circle has not found stand in pages that cannot be read yet.
    if (std::exchange(swept_, Index(0)) == Index(0)) break;
    if (std::exchange(has_swept_rows_, false)) continue;
    sweep_again_ms_ = turn.now.steady_ms + kSweepAgainMs;
    break;
  }
  return std::nullopt;
}

std::int64_t Pager::next_in_ms(const Turn& turn) const {
  const Parked& parked = turn.window().parked();
  const JobIndex& index = turn.index();
  std::int64_t soonest_ms = kNoDeadline;
  const auto look_in = [&](std::int64_t ms) {
    soonest_ms = std::min(soonest_ms, ms > 0 ? ms : kPagerLookAgainMs);
  };
  if (scan_from_ && freed_.empty() && !is_loading() && index.end() >= rebuilt_at_) return 0;
  if (is_loading() || !freed_.empty() || !turn.wanted.empty() || parked.has_dead_rows()) look_in(0);
  if (index.awaits_keys()) look_in(0);
  if (!index.long_delays().empty()) look_in(index.long_delays().begin()->first + 1 - turn.now.due_ms);
  for (const std::int64_t at_ms : park_again_ms_)
    if (at_ms > turn.now.steady_ms) look_in(at_ms - turn.now.steady_ms);
  for (const auto& [page, at_ms] : unreadable_) look_in(at_ms - turn.now.steady_ms);
  for (const auto& [number, page] : parked.pages()) {
    if (page.summary.first_expiry_ms != kNoDeadline)
      look_in(page.summary.first_expiry_ms + turn.budget.ahead_ms + 1 - turn.now.due_ms);
    if (is_timed(page.wait) && !is_ready(page, turn.now))
      look_in(first_left_ms(page, turn.now) - turn.budget.ahead_ms + 1);
  }
  return soonest_ms;
}

// ---- which rows -----------------------------------------------------------------------------------------

// The pages are merged by due time. A few rows beyond the next page's first spare a read for each single job.
void Pager::choose_long_delays(const Turn& turn, Index index, std::span<const Row> rows,
                               std::int64_t within_ms, std::vector<bool>& chosen) const {
  const auto& pages = turn.window().parked().pages();
  const Page& page = pages.at(index);
  std::vector<std::pair<DueAt, std::size_t>> due;
  for (std::size_t i = 0; i < rows.size(); ++i)
    if (page.is_live(i) && left_ms_of(rows[i], page, turn.now) < within_ms)
      due.emplace_back(DueAt(rows[i].due_ms, rows[i].offset), i);
  const DueAt others = first_long_delay(turn.window(), index).first;
  const std::size_t few = std::min(std::max<std::size_t>(turn.budget.jobs / 2 / pages.size(), 1), due.size());
  std::ranges::nth_element(due, due.begin() + static_cast<std::ptrdiff_t>(few));
  for (std::size_t i = 0; i < due.size(); ++i)
    if (i < few || due[i].first < others) chosen[due[i].second] = true;
}

void Pager::choose_for_keys(const Turn& turn, Index index, std::span<const Row> rows,
                            std::vector<bool>& chosen) {
  const Page& page = turn.window().parked().pages().at(index);
  const std::size_t most = std::max<std::size_t>(turn.budget.page_rows() / 4, 2);
  const std::size_t each =
      std::min(std::max<std::size_t>(
                   turn.budget.jobs / 2 / (turn.index().key_queues().all().size() + freed_.size()), 4),
               most);
  // One of a few keys stays freed until it has enough jobs in memory, which may take further pages.
  const bool refills =
      has_key_queues_ && turn.index().key_queues().all().size() + freed_.size() < turn.budget.jobs / 16;
  KeyHash key = 0;
  std::size_t left = 0;
  for (std::size_t i = 0; i < rows.size(); ++i) {
    if (!page.is_live(i)) continue;
    if (std::exchange(key, rows[i].key) != rows[i].key) {
      const KeyHash key_queue = key_queue_of(key, priority_of(page));
      const auto front = freed_.contains(key_queue) ? keys_->front(key_queue) : std::nullopt;
      left = front && front->page == index ? each : 0;
      if (left > 0 && !refills) freed_.erase(key_queue);
      if (has_key_queues_)
        left = turn.index().key_queues().rows_wanted(key_queue, rows[i].rank, left > 0, turn.index().end());
    }
    if (left == 0) continue;
    chosen[i] = true;
    --left;
  }
}

// Dead rows are among them.
std::vector<bool> Pager::choose_rows(const Turn& turn, Index index, std::span<const Row> rows) {
  const Parked& parked = turn.window().parked();
  const Page& page = parked.pages().at(index);
  const Needs needs = needs_of(turn);
  const Takes takes = takes_of(turn, needs, page);
  const bool takes_all = is_ready(page, turn.now) && wants_ready(turn, needs, place_of(page));
  const bool may_be_dead = parked.may_have_dead_rows(page);
  std::vector<bool> chosen(rows.size());
  if (takes.within_ms && is_ranked_later(page))
    choose_long_delays(turn, index, rows, *takes.within_ms, chosen);
  if (page.wait == Wait::kKey && !freed_.empty()) choose_for_keys(turn, index, rows, chosen);
  std::size_t stay = 0;
  for (std::size_t i = 0; i < rows.size(); ++i) {
    if (!page.is_live(i)) continue;
    const Row& row = rows[i];
    const bool is_due =
        takes.within_ms && !is_ranked_later(page) && left_ms_of(row, page, turn.now) < *takes.within_ms;
    const bool is_swept =
        turn.wanted.contains(row.offset) || (may_be_dead && !parked.offsets().contains(row.offset));
    has_swept_rows_ |= is_swept;
    const bool needs_key = is_ordered_ && lacks_key(row, page.wait) && row.offset < turn.index().end();
    if (takes_all || needs_key || is_due || is_swept || (takes.expired && row.expires_ms < turn.now.due_ms))
      chosen[i] = true;
    if (!chosen[i]) ++stay;
  }
  // Pages never become sparse: their last rows come back, and are parked with others.
  if (stay <= rows.size() / 4 && needs.looks_ahead.at(static_cast<std::size_t>(page.wait)))
    for (std::size_t i = 0; i < rows.size(); ++i) chosen[i] = page.is_live(i);
  return chosen;
}

Change Pager::visit(const Turn& turn, Index number, std::span<const Row> rows) {
  const Window& window = turn.window();
  const Page& page = window.parked().pages().at(number);
  Change change{.group = turn.group, .start = {}, .lock = {}, .parts = {}};
  unreadable_.erase(number);
  first_parked_.reset();
  if (is_loading()) {
    add_keys(number, page, rows);
    unloaded_.pop_back();
    return change;
  }
  if (number == to_sweep_) swept_ = std::exchange(to_sweep_, Index(0));
  const std::vector<bool> chosen = choose_rows(turn, number, rows);
  PageEdit edit{.page = number};
  std::vector<Row> stay;
  std::vector<Part> parts;
  std::map<KeyHash, std::optional<Rank>> keys;  // that lose rows, and their first one that stays
  for (std::size_t i = 0; i < rows.size(); ++i) {
    const Row& row = rows[i];
    if (!chosen[i] && page.is_live(i)) stay.push_back(row);
    if (!chosen[i]) continue;
    edit.rows.push_back(static_cast<std::uint16_t>(i));
    if (row.key != 0 && has_keys(page))
      keys.emplace_hint(keys.end(), key_queue_of(row.key, priority_of(page)), std::nullopt);
    if (!window.parked().offsets().contains(row.offset)) continue;
    const std::int64_t left_ms = is_timed(page.wait) ? left_ms_of(row, page, turn.now) : -1;
    parts.push_back(part_of_row(row, page.wait, left_ms));
    if (parts.back().state == State::kBackingOff) change.decided_ms = turn.now.wall_ms;
    if (row.rank.is_given()) change.ranks.push_back({row.offset, row.rank});
    turn.index().unpark(window, row, page, left_ms < 0 ? 0 : turn.now.steady_ms + left_ms);
  }
  if (edit.rows.empty()) return change;
  std::ranges::sort(parts, {}, &Part::first);
  for (const Part& part : parts) append(change.parts, part);
  edit.summary = summary_of(stay);
  if (is_ordered_) keys_->note_unknown(number, page.wait, stay);
  for (const Row& row : stay)
    if (const auto key = keys.find(key_queue_of(row.key, priority_of(page)));
        key != keys.end() && !key->second)
      key->second = row.rank;
  for (const auto& [key, first] : keys) keys_->change(key, number, first);
  if (edit.summary.main_key == 0) keys_->close(number);
  const bool has_dead = parts.size() < edit.rows.size();
  change.edit = std::move(edit);
  if (has_key_queues_)
    for (const auto& [key, first] : keys) turn.index().parked_key_changed(window, key);
  turn.leader.proposed(change, turn.now.steady_ms);
  for (const auto& [key, first] : keys) {
    if (!has_key_queues_) turn.index().parked_key_changed(window, key);
    if (has_dead) freed_.insert(key);
  }
  return change;
}

}  // namespace kontiki::share
