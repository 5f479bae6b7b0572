#include "broker/queue/steps/letter_steps.h"

#include "broker/replicas/partition_host.h"

#include <algorithm>

namespace kontiki::broker {
namespace {

// The state does not know the size of a name. This count also bounds the entries that one plan reads.
constexpr std::size_t kLetterStepFrameBytes = 512;
// Nor does it know the size of the steps of failed children, which a call carries.
constexpr std::size_t kLetterCallFrameBytes = 64u << 10;

bool carries_steps(const partition::MovePlan& plan, const partition::StepTable& table) {
  return !table.is_empty() && plan.group == table.group() && !plan.has_results();
}

}  // namespace

void LetterSteps::limit(partition::MovePlan& plan, const partition::StepTable& table) {
  if (!carries_steps(plan, table)) return;
  std::size_t bytes = 0;
  for (auto part = plan.letters.begin(); part != plan.letters.end(); ++part)
    for (auto job = table.next_job(part->first); job && *job <= part->last; job = table.next_job(*job + 1)) {
      for (const partition::StepPlace& place : table.places_of(*job))
        bytes += place.value_bytes +
                 (place.kind == StepKind::kCall ? kLetterCallFrameBytes : kLetterStepFrameBytes);
      if (bytes < kJobStepBytesMax) continue;
      part->last = *job;
      plan.letters.erase(part + 1, plan.letters.end());
      return;
    }
}

ReadSteps LetterSteps::read(const PartitionHost& host, const partition::MovePlan& plan, WakeUp* wake_up) {
  const partition::StepTable& table = host.partition().steps();
  if (!carries_steps(plan, table)) return {};
  const Offset from = jobs_.empty() ? Offset(0) : jobs_.rbegin()->first + 1;
  for (const share::Part& part : plan.letters)
    for (auto job = table.next_job(std::max(part.first, from)); job && *job <= part.last;
         job = table.next_job(*job + 1)) {
      ReadSteps read = reader_.read(host, *job, {}, wake_up);
      if (!read.is_read()) return read;
      jobs_.emplace(*job, OfJob{encode_steps(read.steps), read.lost});
    }
  return {};
}

const LetterSteps::OfJob* LetterSteps::find(Offset job) const {
  const auto found = jobs_.find(job);
  return found == jobs_.end() ? nullptr : &found->second;
}

}  // namespace kontiki::broker
