#include "broker/queue/sharing/deleted_jobs.h"

#include "broker/queue/lost_records.h"
#include "broker/replicas/partition_host.h"
#include "broker/shard/shard_context.h"

#include <algorithm>
#include <utility>

namespace kontiki::broker {
namespace {

// The unfinished offsets from `from` to before `end`, as finished parts, which may have finished offsets between
// parked ones. A record that waits for its dead letter gets one
// all the same.
std::vector<share::Part> unfinished_parts(const share::Window& window, Offset from, Offset end) {
  std::vector<share::Part> parts;
  from = std::max(from, window.start());
  for (auto at = window.find(from); at != window.ranges().end() && from < end; ++at) {
    const share::Window::Range& range = at->second;
    const Offset last = std::min(range.last, end - 1);
    if (range.state != share::State::kArchiving && window.unfinished_in(from, last + 1) > 0)
      share::append(parts, {from, last, share::State::kFinished});
    from = range.last + 1;
  }
  if (from < end) share::append(parts, {from, end - 1, share::State::kFinished});
  return parts;
}

std::int64_t count_unfinished(const partition::Partition& state, const share::Window& window, Offset from,
                              Offset end) {
  std::int64_t count = 0;
  for (const share::Part& part : unfinished_parts(window, from, end))
    count += window.unfinished_in(part.first, part.last + 1);
  return count - state.untouched_in_gaps(window, from, end);
}

}  // namespace

DeletedJobs::DeletedJobs(const SharePart& base, Locks& locks)
    : SharePart(base), locks_(locks), finishing_(shard_.deadlines(), [this] { finish_deleted(); }) {
  note_deleted();
}

void DeletedJobs::note_deleted() {
  const Offset start = host_.log_start();
  if (start <= noted_start_) return;
  const Offset from = std::exchange(noted_start_, start);
  const Offset deleted = std::clamp(host_.partition().trimmed_below(), from, start);
  for (const auto& [group, window] : log_.live().windows()) {
    if (window.start() >= start) continue;
    finishing_.within(1);
    if (host_.is_copy()) continue;  // the source's workers have had these jobs
    note_lost(shard_, host_.name(), group, Loss::kDeleted,
              count_unfinished(host_.partition(), window, from, deleted));
    note_lost(shard_, host_.name(), group, Loss::kRetention,
              count_unfinished(host_.partition(), window, deleted, start));
  }
}

void DeletedJobs::finish_deleted() {
  std::vector<std::string> behind;
  for (const auto& [group, window] : log_.live().windows())
    if (window.start() < noted_start_) behind.push_back(group);
  for (std::string& name : behind)
    log_.defer([this, group = std::move(name)](bool may) {
      const share::Window* window = may ? log_.window(group) : nullptr;
      if (window != nullptr) locks_.give_back(group, unfinished_parts(*window, Offset(0), noted_start_));
    });
}

}  // namespace kontiki::broker
