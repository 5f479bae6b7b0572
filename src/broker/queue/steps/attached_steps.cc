#include "broker/queue/steps/attached_steps.h"

#include "broker/queue/steps/steps_reader.h"
#include "broker/replicas/partition_host.h"
#include "broker/shard/shard_context.h"

#include <algorithm>
#include <utility>

namespace kontiki::broker {
namespace {

constexpr std::size_t kAttachedBytesOfJobMax = 16u << 10;
constexpr std::size_t kAttachedBytesMax = 256u << 10;
// A step with a short name takes about so many bytes beside its value.
constexpr std::size_t kAttachedFrameBytes = 64;

// The result is empty if the worker must read the steps itself.
Slice steps_to_attach(const PartitionHost& host, Offset job) {
  std::size_t bytes = 0;
  for (const partition::StepPlace& place : host.partition().steps().places_of(job))
    bytes += place.value_bytes + kAttachedFrameBytes;
  if (bytes > kAttachedBytesOfJobMax || host.partition().children().awaits_steps(job)) return {};
  ReadSteps read = StepsReader().read(host, job);
  if (!read.is_read() || read.lost > 0) return {};
  const std::int64_t due_ms = host.shard().clock().due_ms();
  if (std::ranges::any_of(read.steps, [&](const JobStep& step) { return step.is_over_at(due_ms); }))
    return {};
  std::erase_if(read.steps, std::mem_fn(&JobStep::is_forgotten));
  Slice encoded = encode_steps(read.steps);
  return encoded.size() <= kAttachedBytesOfJobMax ? std::move(encoded) : Slice();
}

}  // namespace

void answer_with_steps(PartitionHost& host, ShareAnswer answer, ShareDone done) {
  if (answer.with_steps.empty()) return done(kafka::ErrorCode::kNone, std::move(answer));
  ShardContext& shard = host.shard();
  shard.executor().post(
      [&shard, id = host.id(), taken = std::move(answer), then = std::move(done)]() mutable {
        if (shard.is_stopped()) return;
        std::size_t bytes = 0;
        for (const std::int64_t job : taken.with_steps) {
          const PartitionHost* still = shard.host(id);
          if (still == nullptr || !still->serves() || bytes >= kAttachedBytesMax) break;
          Slice steps = steps_to_attach(*still, Offset(job));
          bytes += steps.size();
          if (!steps.empty()) taken.steps.emplace_back(job, std::move(steps));
        }
        then(kafka::ErrorCode::kNone, std::move(taken));
      });
}

}  // namespace kontiki::broker
