#include "share/groups.h"

#include "base/limits.h"

#include <algorithm>
#include <iterator>
#include <utility>

namespace kontiki::share {
namespace {

constexpr std::size_t kRangeBytes = 32;  // about, when it is saved

std::size_t ranges_in(const Window& window) {
  return window.ranges().size() + window.reason_bytes() / kRangeBytes;
}

}  // namespace

std::size_t ranges_for(std::string_view group) {
  return 1 + group.size() / kRangeBytes;
}

const Window* Groups::find(std::string_view group) const {
  const auto at = windows_.find(group);
  return at == windows_.end() ? nullptr : &at->second;
}

std::int64_t Groups::room_of(std::string_view group) const {
  constexpr auto kAcquiredMax = std::int64_t{limits::kShareRangesMax - limits::kShareRangesReserve};
  const Window* window = find(group);
  const std::size_t own = window == nullptr ? ranges_for(group) : ranges_in(*window);
  // A new range adds to the group's own, and takes from those that are left.
  const std::int64_t room = (kAcquiredMax - static_cast<std::int64_t>(ranges_ + own)) / 2;
  const std::size_t locks = window == nullptr ? 0 : window->ranges_in(State::kAcquired);
  return std::min(room, std::int64_t{limits::kShareLocksMax} - static_cast<std::int64_t>(locks));
}

std::int64_t Groups::live_pages_in(Index first, Index last) const {
  std::int64_t count = 0;
  for (const auto& [group, window] : windows_) {
    const auto& pages = window.parked().pages();
    if (first <= last) count += std::distance(pages.lower_bound(first), pages.upper_bound(last));
  }
  return count;
}

bool Groups::has_room_to_park() const {
  std::size_t bytes = 0;
  for (const auto& [group, window] : windows_) bytes += window.parked().saved_bytes();
  return bytes < limits::kParkedStateBytesMax;
}

Form Groups::shortest_form() const {
  const auto is_long = [](const auto& one) { return one.second.shortest_form() == Form::kLong; };
  return std::ranges::any_of(windows_, is_long) ? Form::kLong : Form::kShort;
}

bool Groups::has_reasons() const {
  return std::ranges::any_of(windows_, [](const auto& one) { return one.second.reason_bytes() > 0; });
}

bool Groups::has_room_for(const std::vector<Part>& parts) const {
  return ranges_ + 2 * parts.size() <= limits::kShareRangesMax;
}

template <class Edit>
void Groups::edit(Windows::iterator at, Edit change) {
  Window& window = at->second;
  ranges_ -= ranges_in(window);
  archiving_ -= window.archiving_records();
  results_ -= window.result_records();
  change(window);
  results_ += window.result_records();
  archiving_ += window.archiving_records();
  ranges_ += ranges_in(window);
}

void Groups::apply(const Change& change) {
  auto at = windows_.find(change.group);
  if (change.kind != Change::Kind::kParts && at != windows_.end()) {
    ranges_ -= ranges_for(change.group) + ranges_in(at->second);
    archiving_ -= at->second.archiving_records();
    results_ -= at->second.result_records();
    windows_.erase(at);
    at = windows_.end();
  }
  if (change.kind == Change::Kind::kBegin) {
    at = windows_.emplace(change.group, Window(change.start)).first;
    ranges_ += ranges_for(change.group);
  }
  if (at == windows_.end()) return;
  recent_verdicts_.note(change);
  edit(at, [&](Window& window) {
    if (change.edit) window.edit(*change.edit);
    for (const Part& part : change.parts) window.put(part, change.lock, change.decided_ms);
    for (const auto& [offset, rank] : change.ranks) window.set_rank(offset, rank);
    if (change.page) window.park(*change.page);
    if (change.plain) window.note_plain(*change.plain);
    if (!change.spent.empty() || !window.spent().is_empty())
      window.spent().note(change.spent, change.decided_ms);
  });
}

void Groups::lock_until(std::string_view group, Offset first, Offset last, std::string_view member,
                        std::int64_t until_ms) {
  const auto at = windows_.find(group);
  if (at == windows_.end()) return;
  edit(at, [&](Window& window) { window.lock_until(first, last, member, until_ms); });
}

void Groups::back_off_until(std::string_view group, Offset first, Offset last, std::int64_t until_ms) {
  const auto at = windows_.find(group);
  if (at == windows_.end()) return;
  edit(at, [&](Window& window) { window.back_off_until(first, last, until_ms); });
}

void Groups::restart_locks(std::int64_t now_ms) {
  for (auto at = windows_.begin(); at != windows_.end(); ++at)
    edit(at, [&](Window& window) { window.restart_locks(now_ms); });
}

void Groups::shorten_locks(std::int64_t now_ms, std::int64_t wall_ms) {
  for (auto at = windows_.begin(); at != windows_.end(); ++at)
    edit(at, [&](Window& window) { window.shorten_locks(now_ms, wall_ms); });
}

void Groups::see_page(std::string_view group, Index page, std::int64_t now_ms) {
  if (const auto at = windows_.find(group); at != windows_.end()) at->second.see_page(page, now_ms);
}

void Groups::write(ByteWriter& out, Form form) const {
  out.fixed(static_cast<std::uint32_t>(windows_.size()));
  for (const auto& [group, window] : windows_) {
    out.text(group);
    window.write(out, form);
  }
}

bool Groups::has_page_with_priority() const {
  for (const auto& [group, window] : windows_)
    for (const auto& [index, page] : window.parked().pages())
      if (page.priority != Priority::kNormal) return true;
  return false;
}

bool Groups::has_spent() const {
  return std::ranges::any_of(windows_, [](const auto& one) { return !one.second.spent().is_empty(); });
}

void Groups::write_spent(ByteWriter& out) const {
  for (const auto& [group, window] : windows_) window.spent().write(out);
}

bool Groups::read_spent(ByteReader& in) {
  for (auto& [group, window] : windows_)
    if (!window.spent().read(in)) return false;
  return true;
}

bool Groups::has_stated_takers() const {
  return std::ranges::any_of(windows_, [](const auto& one) { return one.second.has_stated_takers(); });
}

void Groups::write_takers(ByteWriter& out) const {
  for (const auto& [group, window] : windows_) window.write_takers(out);
}

bool Groups::read_takers(ByteReader& in) {
  for (auto& [group, window] : windows_)
    if (!window.read_takers(in)) return false;
  return true;
}

bool Groups::read(ByteReader& in, Form form) {
  *this = Groups();
  const std::size_t groups = in.count(4 + 8 + 4 + 4);
  for (std::size_t i = 0; i < groups && in.ok(); ++i) {
    std::string group = in.text();
    Window window;
    if (!window.read(in, form)) return false;
    if (!windows_.empty() && group <= windows_.rbegin()->first) return false;
    ranges_ += ranges_for(group) + ranges_in(window);
    archiving_ += window.archiving_records();
    results_ += window.result_records();
    windows_.emplace_hint(windows_.end(), std::move(group), std::move(window));
  }
  return in.ok();
}

}  // namespace kontiki::share
