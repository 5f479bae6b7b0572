#include "broker/queue/moves/letter_origins.h"

#include "base/check.h"
#include "broker/queue/queues.h"
#include "broker/replicas/log_walk.h"
#include "broker/shard/shard_context.h"
#include "kafka/dead_letter.h"
#include "metadata/settings/queue_rules.h"
#include "share/window.h"

#include <algorithm>
#include <memory>
#include <utility>

namespace kontiki::broker {
namespace {

// An operator may have moved the group back, behind what was read.
std::shared_ptr<LetterOrigins> letter_origins_of(PartitionHost& host, const std::string& group) {
  const Offset start = host.share_start(group);
  std::shared_ptr<LetterOrigins>& origins = host.shard().queues().letter_origins(host);
  if (origins == nullptr || start < origins->start()) origins = std::make_shared<LetterOrigins>(start);
  origins->forget_below(start);
  return origins;
}

}  // namespace

void LetterOrigins::add(Offset offset, LetterOrigin origin) {
  CHECK(offset >= end_, "letters are read in their order");
  end_ = offset + 1;
  Runs& runs = runs_[std::move(origin)];
  if (!runs.empty() && runs.back().end == offset) {
    runs.back().end = end_;
    return;
  }
  runs.push_back(
      {offset, end_, runs.empty() ? 0 : runs.back().before + (runs.back().end - runs.back().first)});
  ++run_count_;
}

void LetterOrigins::pass(Offset end) {
  end_ = std::max(end_, end);
}

void LetterOrigins::forget_below(Offset start) {
  if (start <= start_) return;
  start_ = start;
  pass(start);
  for (auto& [origin, runs] : runs_) {
    for (; !runs.empty() && runs.front().end <= start; --run_count_) runs.pop_front();
    if (runs.empty() || runs.front().first >= start) continue;
    runs.front().before += start - runs.front().first;
    runs.front().first = start;
  }
  std::erase_if(runs_, [](const auto& one) { return one.second.empty(); });
}

std::int64_t LetterOrigins::count(const LetterOrigin& wanted, const share::Window* window) const {
  std::int64_t open = 0;
  for (auto at = runs_.lower_bound(wanted); at != runs_.end() && at->first.topic == wanted.topic; ++at) {
    if (!wanted.group.empty() && at->first.group != wanted.group) break;
    const Runs& runs = at->second;
    auto run = runs.begin();
    for (; run != runs.end() && window != nullptr && run->first < window->end(); ++run)
      open += window->unfinished_in(run->first, run->end);
    if (run != runs.end()) open += runs.back().before + (runs.back().end - runs.back().first) - run->before;
  }
  return open;
}

// Readings at the same time share their progress.
void read_letter_origins(PartitionHost& host, const std::string& group, std::int64_t deadline_us,
                         std::move_only_function<void()> done) {
  const std::shared_ptr<LetterOrigins> origins = letter_origins_of(host, group);
  const Offset end = host.partition().high_watermark();
  // The walk has visited all letters below `from`, unless a full table has ended it.
  const auto is_cut = std::make_shared<bool>(false);
  auto next = [origins, end, is_cut](const PartitionHost&, Offset from) {
    *is_cut = *is_cut || origins->is_full();
    if (!*is_cut) origins->pass(std::min(from, end));
    return *is_cut ? end : origins->end();
  };
  auto visit = [origins, is_cut](Offset offset, const RecordBatchView::Record& record) {
    *is_cut = origins->is_full();
    if (*is_cut || offset < origins->end()) return !*is_cut;
    kafka::DeadLetter letter = kafka::read_dead_letter(record);
    origins->add(offset, {std::move(letter.topic), std::move(letter.group)});
    return true;
  };
  walk_log(host.shard(), host.id(),
           {.from = origins->end(),
            .end = end,
            .deadline_us = deadline_us,
            .next = std::move(next),
            .visit = std::move(visit),
            .done = [then = std::move(done)](PartitionHost*, kafka::ErrorCode) mutable { then(); }});
}

OwnLetters count_own_letters(PartitionHost& host, const std::string& group, const LetterOrigin& wanted) {
  const std::shared_ptr<LetterOrigins> origins = letter_origins_of(host, group);
  const share::Window* window = host.partition().share_groups().find(group);
  OwnLetters letters{.open = origins->count(wanted, window)};
  if (host.name().topic ==
      metadata::own_dead_letter_topic(wanted.group.empty() ? wanted.topic : wanted.group))
    letters.open += origins->count({}, window);
  letters.unread = host.partition().messages_from(origins->end());
  if (window != nullptr)
    letters.unread =
        std::min(letters.unread, window->unfinished_in(origins->end(), host.partition().high_watermark()));
  return letters;
}

}  // namespace kontiki::broker
