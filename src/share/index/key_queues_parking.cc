// KeyQueues: which jobs of a key stay in memory, and when a key wants its parked jobs back.

#include "share/index/key_queues.h"
#include "share/parking/parked_keys.h"

#include <algorithm>
#include <ranges>
#include <unordered_set>

namespace kontiki::share {

KeyQueue* KeyQueues::parked_changed(KeyHash hash) {
  const auto at = queues_.find(hash);
  if (at == queues_.end()) return nullptr;
  KeyQueue& queue = at->second;
  const auto front = order_.parked_keys->front(hash);
  queue.parked_from = front ? std::optional(front->rank) : std::nullopt;
  if (!order_.has_key_queues()) return &queue;
  queue.in_turn = front ? 0 : queue.jobs;
  for (const JobNode* node = queue.first; front && node != nullptr && node->second.rank < front->rank;
       node = node->second.after)
    ++queue.in_turn;
  touch(queue);
  return &queue;
}

// So many jobs of each key stay in memory, ahead of its parked ones.
std::int64_t KeyQueues::share_of_key() const {
  const std::size_t even = jobs_in_memory_ / 2 / std::max<std::size_t>(queues_.size(), 2);
  return static_cast<std::int64_t>(std::max<std::size_t>(even, 4));
}

bool KeyQueues::wants_parked(KeyHash hash, Rank first, Offset end) {
  if (first.place > end || first == Rank{end})
    return false;  // a new leader looks at all keys when it is there
  const auto found = queues_.find(hash);
  KeyQueue* key = found == queues_.end() ? nullptr : &found->second;
  if (key != nullptr && key->in_turn > 0) return key->in_turn < share_of_key() / 2;
  await_token(hash, key);
  return room_of(hash) > 0;
}

std::size_t KeyQueues::rows_wanted(KeyHash hash, Rank first, bool is_freed, Offset end) {
  const auto found = queues_.find(hash);
  const std::int64_t in_turn = found == queues_.end() ? 0 : found->second.in_turn;
  // The other keys of the page fill their shares too, which spares further reads of it.
  const bool fills_up =
      in_turn > 0 && found->second.parked_from == first && queues_.size() <= jobs_in_memory_ / 8;
  if (!fills_up && !(is_freed && wants_parked(hash, first, end))) return 0;
  return static_cast<std::size_t>(std::max<std::int64_t>(share_of_key() - in_turn, 0));
}

// First the jobs behind a key's parked ones, then those beyond its share, and last the first job of a key queue.
std::vector<Offset> KeyQueues::choose_to_park(const IndexedJobs& indexed, std::size_t count) const {
  struct Run {
    const JobNode* last;
    std::int64_t jobs;
  };
  std::vector<Offset> chosen;
  const auto shorten = [&](Run& run, std::int64_t jobs) {
    for (; run.jobs > jobs && chosen.size() < count; --run.jobs, run.last = run.last->second.before)
      if (run.last->second.wait == Wait::kKey) chosen.push_back(run.last->first);
  };
  std::vector<Run> runs;
  std::unordered_set<const KeyQueue*> seen;
  for (const JobNode& node : indexed | std::views::reverse) {
    if (chosen.size() == count) break;
    const KeyQueue* key = node.second.chain;
    if (node.second.wait != Wait::kKey || !seen.insert(key).second) continue;
    shorten(runs.emplace_back(Run{key->last, key->jobs}),
            key->jobs > key->in_turn ? key->in_turn : share_of_key());
  }
  for (const std::int64_t jobs : {share_of_key(), std::int64_t{1}, std::int64_t{0}})
    for (Run& run : runs) shorten(run, jobs);
  return chosen;
}

}  // namespace kontiki::share
