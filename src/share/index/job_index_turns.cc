// JobIndex: the turns of the keys in a fair group. See docs/design/limits.md.

#include "share/index/job_index.h"

#include <algorithm>

namespace kontiki::share {

void JobIndex::place_in_turns(Key& key, bool is_ready) {
  std::list<Key*>& ring = turns_.at(priority_number(priority_of_key_queue(key.hash)));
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

Turns JobIndex::choose_turns(std::int64_t count, Offset from, Offset end, bool several_of_a_key,
                             Priority priority) const {
  struct Line {
    const Node* node;  // the last one that is chosen
    std::int64_t room;
  };
  Turns turns;
  const auto choose_next = [&](Line& key_queue) {
    const Node* next = key_queue.room > 1 ? next_in_key_queue(*key_queue.node, several_of_a_key) : nullptr;
    if (next == nullptr || next->first >= end || next->first < from || std::ssize(turns.jobs) == count)
      return false;
    key_queue = {next, key_queue.room - 1};
    turns.jobs.push_back(next->first);
    return true;
  };
  std::vector<Line> lines;
  bool makes_up = false;
  for (const Key* key : turns_.at(priority_number(priority))) {
    if (std::ssize(turns.jobs) == count) break;
    const Offset first = key->first->first;
    if (first < from || first >= end) continue;
    if (lines.empty()) makes_up = key->is_passed_over;
    if (makes_up && !key->is_passed_over) break;
    turns.firsts.push_back(first);
    turns.jobs.push_back(first);
    Line& key_queue = lines.emplace_back(Line{key->first, makes_up ? 1 : room_of(key->hash)});
    while (keeps_order(key->hash) && choose_next(key_queue)) continue;
  }
  while (!lines.empty()) std::erase_if(lines, [&](Line& key_queue) { return !choose_next(key_queue); });
  return turns;
}

void JobIndex::pass_over(const std::vector<Offset>& firsts) {
  for (const Offset offset : firsts) entries_.at(offset).chain->is_passed_over = true;
}

// The keys whose turn comes last, if twice as many stay. With priorities the caller has seen to that.
std::vector<Offset> JobIndex::choose_last_turns(std::size_t count, Priority priority) const {
  const std::list<Key*>& ring = turns_.at(priority_number(priority));
  std::vector<Offset> chosen;
  if (ring.size() < (order_.has_priorities ? count : 3 * count)) return chosen;
  for (auto key = ring.rbegin(); chosen.size() < count; ++key) chosen.push_back((*key)->first->first);
  return chosen;
}

}  // namespace kontiki::share
