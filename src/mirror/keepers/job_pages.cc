#include "mirror/keepers/job_pages.h"

#include <algorithm>
#include <utility>

namespace kontiki::mirror {

std::vector<kafka::CopyJobsRequest> unfinished_pages(std::int64_t from,
                                                     const kafka::ListUnfinishedResponse& page,
                                                     const kafka_client::DueTimes& aside) {
  std::vector<kafka::CopyJobsRequest> pages(1);
  pages.back().from_offset = from;
  const auto add = [&pages](const kafka::UnfinishedRun& run) {
    if (pages.back().runs.size() == kafka::kUnfinishedRunsMax) {
      pages.back().end_offset = run.first_offset;
      pages.emplace_back().from_offset = run.first_offset;
    }
    pages.back().runs.push_back(run);
  };
  auto next = std::ranges::lower_bound(aside, from, {}, &kafka_client::DueTimes::value_type::first);
  std::int64_t covered_end = from;
  const auto add_aside_below = [&](std::int64_t end) {
    for (; next != aside.end() && next->first < end; ++next) {
      if (next->first < covered_end) continue;
      add({next->first, next->first, 0, next->second});
      covered_end = next->first + 1;
    }
  };
  for (const kafka::UnfinishedRun& run : page.runs) {
    add_aside_below(run.first_offset);
    add(run);
    covered_end = run.last_offset + 1;
  }
  add_aside_below(page.end_offset);
  pages.back().end_offset = std::max(from, page.end_offset);
  return pages;
}

kafka::CopyJobsRequest waiting_page(const kafka::ListDelayedRequest& asked,
                                    const kafka::ListDelayedResponse& page, std::int64_t scheduled_end) {
  const auto place_in_schedule = [](const auto& one) { return std::pair(one.due_ms, one.offset); };
  const std::pair after(asked.after_due_ms, asked.after_offset);
  kafka::CopyJobsRequest request{.after_due_ms = after.first, .after_offset = after.second};
  for (const auto& one : page.records) request.waiting.push_back({one.offset, one.due_ms, one.bytes});
  for (const auto& one : page.moving) {
    const bool is_of_later_page =
        page.has_more &&
        (page.records.empty() || place_in_schedule(one) > place_in_schedule(page.records.back()));
    if (place_in_schedule(one) > after && !is_of_later_page)
      request.waiting.push_back({one.offset, one.due_ms, one.bytes});
  }
  std::ranges::sort(request.waiting, {}, place_in_schedule);
  request.waiting.erase(std::ranges::unique(request.waiting, {}, place_in_schedule).begin(),
                        request.waiting.end());
  if (!page.has_more) request.scheduled_end = scheduled_end;
  return request;
}

}  // namespace kontiki::mirror
