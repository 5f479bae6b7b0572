// RecordMover: the plans for the results of a queue. They do not wait for the plans of its dead letters.

#include "broker/queue/moves/record_mover.h"
#include "broker/replicas/partition_host.h"
#include "broker/shard/shard_context.h"
#include "metadata/result_topics.h"

#include <algorithm>

namespace kontiki::broker {
namespace {

constexpr std::size_t kResultRecordBytesMin = 64;  // beside its text
constexpr std::int64_t kGatherResultsMs = 20;

}  // namespace

void RecordMover::begin_results() {
  const share::Window* window = host_.partition().share_groups().find(host_.name().topic);
  const auto moves_results = [](const Move& move) { return move.plan.has_results(); };
  if (window == nullptr || window->results().empty() || !has_room_for_letters() ||
      std::ranges::any_of(moves_, moves_results) || !has_movable(host_.name().topic, window->results()))
    return;
  // A move costs three commits, and a look-up does not wait for it. The next job of an ordered key does.
  const auto& rules = host_.queue_settings().rules;
  const std::int64_t now_us = shard_.clock().monotonic_us();
  if (now_us < next_results_us_ && window->result_bytes() < kStepBytes && !(rules && rules->is_ordered))
    return wake((next_results_us_ - now_us) / 1000 + 1);
  const auto target = free_results_target();
  if (!target) return;
  next_results_us_ = now_us + kGatherResultsMs * 1000;
  Move& move = moves_.emplace_back();
  move.plan.target = target->partition;
  move.plan.group = host_.name().topic;
  move.plan.copies_records = true;  // only a job's record has its id
  // The plan gets the first results, until they have about the size of a batch.
  std::size_t bytes = 0;
  visit_movable(
      move.plan.group, window->results(), [&](Offset first, Offset last, const share::Window::Range& range) {
        const std::size_t each = range.reason().size() + kResultRecordBytesMin;
        last = std::min(last, first + static_cast<std::int64_t>((target->batch_bytes_max - bytes) / each));
        move.plan.letters.push_back(
            {first, last, range.state, range.deliveries, range.cause, 0, std::string(range.reason())});
        bytes += static_cast<std::size_t>(last - first + 1) * each;
        return bytes <= target->batch_bytes_max;
      });
  move.reading.emplace(move.plan, host_.name(), topic_id(), shard_.dating_ms(), target->batch_bytes_max,
                       false);
}

// This broker's metadata may be behind, so results also move when the queue's rule seems to have ended.
std::optional<RecordMover::Target> RecordMover::free_results_target() {
  wake(kLookMs);
  if (topic_id().is_zero()) return std::nullopt;
  if (const metadata::Topic* topic = metadata::find_results_topic(shard_.cluster(), host_.name().topic))
    return free_partition_of(*topic);
  const std::string name = metadata::results_topic(host_.name().topic);
  if (shard_.cluster().topic(name) == nullptr)
    create_target(name, true);
  else
    failed(fmt::format("the topic \"{}\" takes no results: delete it, or set {}=true on it", name,
                       metadata::kTakesResults));
  return std::nullopt;
}

}  // namespace kontiki::broker
