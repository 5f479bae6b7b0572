#include "share/parking/parked.h"

#include <algorithm>
#include <utility>

namespace kontiki::share {
namespace {

constexpr std::size_t kSavedPageBytesMin = 8 + 1 + 2 + 8 + 2;
constexpr std::size_t kSavedPageBytesMax = 128 + kPageRowsMax / 8;

std::size_t words_for_rows(std::size_t rows) {
  return (rows + 63) / 64;
}

}  // namespace

std::size_t Parked::saved_bytes() const {
  return offsets_.saved_bytes() + pages_.size() * kSavedPageBytesMax;
}

void Parked::add(const NewPage& page, Offset start) {
  Page added{.wait = page.wait,
             .priority = page.priority,
             .written = static_cast<std::uint16_t>(page.rows.size()),
             .live = std::vector<std::uint64_t>(words_for_rows(page.rows.size()), ~std::uint64_t{0}),
             .summary = summary_of(page.rows)};
  if (added.summary.highest < start || !pages_.emplace(page.index, std::move(added)).second) return;
  live_rows_ += std::ssize(page.rows);
  for (const Row& row : page.rows)
    row.offset < start ? note_dead(row.offset, row.offset) : offsets_.insert(row.offset);
}

void Parked::edit(const PageEdit& edit) {
  const auto at = pages_.find(edit.page);
  if (at == pages_.end()) return;
  if (!has_dead_rows()) {
    dead_first_ = kOffsetMax;
    dead_last_ = Offset(0);
  }
  Page& page = at->second;
  live_rows_ += std::int64_t{edit.summary.rows} - page.summary.rows;
  page.summary = edit.summary;
  for (const std::size_t row : edit.rows)
    if (row < page.written) page.live[row / 64] &= ~(std::uint64_t{1} << (row % 64));
  if (page.summary.rows == 0) pages_.erase(at);
}

// The edit that ends a row comes before its offset goes. So only a deletion leaves more rows than offsets.
void Parked::remove(Offset first, Offset last) {
  if (offsets_.empty() || offsets_.erase(first, last) == 0 || !has_dead_rows()) return;
  note_dead(first, last);
  if (first == last && !offsets_.empty()) return;
  drops_ += std::erase_if(pages_, [&](const auto& entry) {
    const PageSummary& summary = entry.second.summary;
    const bool is_gone = offsets_.empty() || (summary.lowest >= first && summary.highest <= last);
    if (is_gone) live_rows_ -= summary.rows;
    return is_gone;
  });
}

void Parked::note_dead(Offset first, Offset last) {
  dead_first_ = std::min(dead_first_, first);
  dead_last_ = std::max(dead_last_, last);
}

void Parked::see(Index page, std::int64_t now_ms) {
  if (const auto at = pages_.find(page); at != pages_.end()) at->second.seen_ms = now_ms;
}

void Parked::see_all(std::int64_t now_ms) {
  for (auto& [index, page] : pages_) page.seen_ms = now_ms;
}

void Parked::write(ByteWriter& out) const {
  offsets_.write(out);
  out.fixed(static_cast<std::uint32_t>(pages_.size()));
  for (const auto& [index, page] : pages_) {
    out.fixed(index.value);
    write_reason(out, page.wait, page.priority);
    out.fixed(page.written);
    for (const std::uint64_t word : page.live) out.fixed(word);
    share::write(out, page.summary);
  }
}

bool Parked::read(ByteReader& in) {
  *this = Parked();
  if (!offsets_.read(in)) return false;
  for (std::size_t left = in.count(kSavedPageBytesMin); left > 0; --left) {
    const Index index(in.fixed<std::uint64_t>());
    Page page;
    if (!read_reason(in, page.wait, page.priority)) return false;
    page.written = in.fixed<std::uint16_t>();
    if (page.written > kPageRowsMax) return false;
    page.live.resize(words_for_rows(page.written));
    for (std::uint64_t& word : page.live) word = in.fixed<std::uint64_t>();
    if (!share::read(in, page.summary) || page.summary.rows == 0) return false;
    if (!pages_.empty() && index <= pages_.rbegin()->first) return false;
    live_rows_ += page.summary.rows;
    pages_.emplace_hint(pages_.end(), index, std::move(page));
  }
  if (has_dead_rows()) note_dead(Offset(0), kOffsetMax);
  return in.ok();
}

}  // namespace kontiki::share
