// KeyQueues: the turns of the keys in a fair group. See docs/design/queues.md.

#include "share/index/key_queues.h"

#include <algorithm>

namespace kontiki::share {
namespace {

// This is twice the rows of the smallest page.
constexpr std::int64_t kTurnsForPageMin = 6;

}  // namespace

void KeyQueues::place_in_turns(KeyQueue& key, bool is_ready) {
  std::list<KeyQueue*>& ring = turns_.at(priority_number(priority_of_key_queue(key.hash)));
  served_since_page_ += key.served;
  if (key.place && ((key.served > 0 && !key.is_passed_over) || !is_ready)) {
    ring.erase(*std::exchange(key.place, std::nullopt));
    key.is_passed_over = false;
  }
  if (key.place || !is_ready) return;
  // A job that was parked while it was ready has waited for its turn already.
  const bool is_next = std::exchange(key.first->second.has_waited, false) && !ring.empty();
  key.turn = is_next ? ring.front()->turn - 1 : ++last_turn_;
  key.place = ring.insert(is_next ? ring.begin() : ring.end(), &key);
}

Turns KeyQueues::choose_turns(std::int64_t count, Offset from, Offset end, bool several_of_a_key,
                              Priority priority, Offset index_end) const {
  struct Run {
    const JobNode* node;  // the last one that is chosen
    std::int64_t room;
  };
  Turns turns;
  const auto choose_next = [&](Run& run) {
    const JobNode* next = run.room > 1 ? next_of(*run.node, several_of_a_key, index_end) : nullptr;
    if (next == nullptr || next->first >= end || next->first < from || std::ssize(turns.jobs) == count)
      return false;
    run = {next, run.room - 1};
    turns.jobs.push_back(next->first);
    return true;
  };
  std::vector<Run> runs;
  bool makes_up = false;
  for (const KeyQueue* key : turns_.at(priority_number(priority))) {
    if (std::ssize(turns.jobs) == count) break;
    const Offset first = key->first->first;
    if (first < from || first >= end) continue;
    if (runs.empty()) makes_up = key->is_passed_over;
    if (makes_up && !key->is_passed_over) break;
    turns.firsts.push_back(first);
    turns.jobs.push_back(first);
    Run& run = runs.emplace_back(Run{key->first, makes_up ? 1 : room_of(key->hash)});
    while (order_.keeps_order(key->hash) && choose_next(run)) continue;
  }
  while (!runs.empty()) std::erase_if(runs, [&](Run& run) { return !choose_next(run); });
  return turns;
}

// The keys of this page must have their turns before the next page's come ahead of them, also under a tiny budget.
void KeyQueues::page_had_turn() {
  served_since_page_ =
      std::min<std::int64_t>(static_cast<std::int64_t>(jobs_in_memory_ / 2) - kTurnsForPageMin, 0);
}

// The keys whose turn comes last, if twice as many stay. With priorities the caller has seen to that.
std::vector<Offset> KeyQueues::choose_last_turns(std::size_t count, Priority priority) const {
  const std::list<KeyQueue*>& ring = turns_.at(priority_number(priority));
  std::vector<Offset> chosen;
  if (ring.size() < (order_.has_priorities ? count : 3 * count)) return chosen;
  for (auto key = ring.rbegin(); chosen.size() < count; ++key) chosen.push_back((*key)->first->first);
  return chosen;
}

}  // namespace kontiki::share
