#include "broker/queue/steps/step_waker.h"

#include "broker/replicas/partition_host.h"
#include "broker/shard/shard_context.h"

#include <utility>
#include <vector>

namespace kontiki::broker {
namespace {

// The commit of a round takes its jobs out of the due ones, and so begins the next round.
constexpr std::size_t kWokenAtOnce = 4096;

}  // namespace

StepWaker::StepWaker(const SharePart& base, Locks& locks, Parking& parking)
    : SharePart(base), locks_(locks), parking_(parking), timer_(shard_.deadlines(), [this] { wake_due(); }) {
  changed();
}

void StepWaker::changed() {
  if (!host_.partition().steps().due().empty()) timer_.within(0);
}

void StepWaker::wake_at_once(Offset job) {
  if (log_.may_propose() && host_.partition().steps().awaited_by(job)) wake({&job, 1});
}

// No worker can begin another back-off of a due job, since the commit of its lock ends the waiting first.
bool StepWaker::wake(std::span<const Offset> rising) {
  const std::string& group = host_.name().topic;
  const share::Window* window = log_.window(group);
  if (window == nullptr) return true;
  std::vector<share::Part> parts;
  for (const Offset job : rising)
    if (const share::Part part = window->part_from(job); part.state == share::State::kBackingOff)
      share::append(parts, {job, job, share::State::kAvailable, part.deliveries});
  if (parts.empty()) return true;
  if (!log_.live().has_room_for(parts)) return false;
  locks_.give_back(group, std::move(parts));
  // The lock of a waiting worker then shares the flush.
  host_.wake();
  return true;
}

void StepWaker::wake_due() {
  const share::OffsetBitmap& due = host_.partition().steps().due();
  const share::Window* window = log_.window(host_.name().topic);
  if (!host_.serves() || due.empty() || window == nullptr) return;
  if (!log_.may_propose()) return timer_.within(ShareLog::kRetryMs);
  std::vector<Offset> in_memory, parked;
  for (auto job = due.next(Offset(0)); job && in_memory.size() + parked.size() < kWokenAtOnce;
       job = due.next(*job + 1))
    (window->parked().offsets().contains(*job) ? parked : in_memory).push_back(*job);
  if (!wake(in_memory)) timer_.within(ShareLog::kRetryMs);
  if (parked.empty() || std::exchange(awaits_rows_, true)) return;
  parking_.await_rows(host_.name().topic, std::move(parked), [this](bool may) {
    awaits_rows_ = false;
    may ? wake_due() : timer_.within(ShareLog::kRetryMs);
  });
}

}  // namespace kontiki::broker
