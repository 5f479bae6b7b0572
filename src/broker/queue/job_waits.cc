#include "broker/queue/job_waits.h"

#include "base/check.h"
#include "broker/replicas/partition_host.h"
#include "broker/shard/shard_context.h"

#include <algorithm>
#include <iterator>
#include <set>

namespace kontiki::broker {
namespace {

using kafka::ErrorCode;

constexpr std::size_t kJobWaitsBytesMax = 16U << 20;
constexpr std::size_t kJobWaitOwnBytes = 512;
// A partition's waits rest for a millisecond after so many steps. So they leave most of the shard's time to its jobs.
constexpr std::int64_t kWaitStepsPerRestMs = 1000;

std::size_t bytes_of_wait(const JobWaits::Wait& wait) {
  return kJobWaitOwnBytes + wait.jobs.size() * sizeof(Offset);
}

std::vector<Offset> absent_among(const PartitionHost& host, const std::vector<Offset>& jobs) {
  std::vector<Offset> absent;
  std::ranges::copy_if(jobs, std::back_inserter(absent), [&state = host.partition()](Offset job) {
    return job >= state.high_watermark() || state.gaps().messages_in(job, job + 1) == 0;
  });
  return absent;
}

// One step passes all neighbours in the same state, such as a whole backlog.
std::vector<Offset> ended_among(const PartitionHost& host, const std::vector<Offset>& jobs,
                                std::int64_t& steps) {
  const share::Window* window = host.partition().share_groups().find(host.name().topic);
  const std::set<Offset>& revoked = host.partition().job_notes().revoked();
  auto at = std::ranges::lower_bound(jobs, host.log_start());
  std::vector<Offset> ended(jobs.begin(), at);
  for (++steps; window != nullptr && at != jobs.end(); ++steps) {
    const share::Part part = window->part_from(*at);
    const auto behind = std::upper_bound(std::next(at), jobs.end(), part.last);
    if (part.state == share::State::kFinished || part.state == share::State::kArchiving)
      ended.insert(ended.end(), at, behind);
    else if (part.state == share::State::kAcquired && !revoked.empty())
      std::copy_if(at, behind, std::back_inserter(ended), [&](Offset job) { return revoked.contains(job); });
    at = behind;
  }
  return ended;
}

}  // namespace

std::int64_t JobWaits::now_ms() const {
  return shard_.clock().monotonic_us() / 1000;
}

void JobWaits::add(const PartitionHost& host, Wait wait) {
  const LogId partition = host.id();
  Line& line = lines_.try_emplace(partition, shard_.deadlines(), [this, partition] { changed(partition); })
                   .first->second;
  const auto earlier =
      wait.watch.empty() ? line.waits.end() : std::ranges::find(line.waits, wait.watch, &Wait::watch);
  if (earlier != line.waits.end()) {
    answer(*earlier, ErrorCode::kNone, {});
    line.waits.erase(earlier);
  }
  bytes_ += bytes_of_wait(wait);
  if (bytes_ > kJobWaitsBytesMax) return answer(wait, ErrorCode::kNone, wait.jobs);
  std::int64_t steps = 0;
  std::vector<Offset> ended;
  std::ranges::set_union(absent_among(host, wait.jobs), ended_among(host, wait.jobs, steps),
                         std::back_inserter(ended));
  if (!ended.empty() || wait.jobs.empty()) return answer(wait, ErrorCode::kNone, std::move(ended));
  line.timer.at_the_latest(wait.deadline_ms);
  line.waits.push_back(std::move(wait));
}

void JobWaits::changed(LogId partition) {
  const auto found = lines_.find(partition);
  if (found == lines_.end() || found->second.waits.empty()) return;
  Line& line = found->second;
  const std::int64_t now = now_ms();
  if (now < line.rests_until_ms) return line.timer.at_the_latest(line.rests_until_ms);
  const PartitionHost* host = shard_.host(partition);
  CHECK(host != nullptr, "the waits of a partition end before its replica");
  std::int64_t steps = 0;
  for (auto at = line.waits.begin(); at != line.waits.end();) {
    std::vector<Offset> ended = ended_among(*host, at->jobs, steps);
    if (ended.empty() && now < at->deadline_ms) {
      line.timer.at_the_latest(at->deadline_ms);
      ++at;
    } else {
      answer(*at, ErrorCode::kNone, std::move(ended));
      at = line.waits.erase(at);
    }
  }
  line.rests_until_ms = now + steps / kWaitStepsPerRestMs;
}

void JobWaits::lead_ended(LogId partition) {
  const auto found = lines_.find(partition);
  if (found == lines_.end()) return;
  for (Wait& wait : found->second.waits) answer(wait, ErrorCode::kNotLeaderOrFollower, {});
  lines_.erase(found);
  CHECK(!lines_.empty() || bytes_ == 0, "only the waits of a line are counted");
}

void JobWaits::answer(Wait& wait, ErrorCode error, std::vector<Offset> ended) {
  CHECK(bytes_ >= bytes_of_wait(wait), "each unanswered wait is counted");
  bytes_ -= bytes_of_wait(wait);
  if (shard_.is_stopped()) return;
  shard_.executor().post([done = std::move(wait.done), error, jobs = std::move(ended)]() mutable {
    done(error, std::move(jobs));
  });
}

}  // namespace kontiki::broker
