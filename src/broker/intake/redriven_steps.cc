#include "broker/intake/redriven_steps.h"

#include "kafka/job_headers.h"
#include "metadata/levels.h"

#include <utility>

namespace kontiki::broker::intake {

std::vector<partition::SaveSteps> redriven_steps(const OpenBatch& batch, const Arrival& arrival,
                                                 const Facts& facts) {
  std::vector<partition::SaveSteps> commands;
  if (arrival.origin != Origin::kMove || !arrival.queue.rules ||
      arrival.cluster.level() < metadata::kLevelOfSteps)
    return commands;
  const bool has_repeats = facts.unique && !facts.unique->records.empty();
  Offset next = arrival.partition.log_end_offset();
  batch.for_each([&](const OpenBatch::Record& record) {
    if (has_repeats &&
        facts.unique->records[static_cast<std::size_t>(record.offset_delta)].offset != next.value)
      return;
    const Offset job = std::exchange(next, next + 1);
    const auto header = kafka::last_header(record, kRedriveStepsHeader);
    // The redrive has encoded the steps itself.
    if (auto steps = header ? decode_steps(header->value.value_or(Bytes())) : std::nullopt)
      commands.push_back({.group = std::string(arrival.topic), .job = job, .steps = std::move(*steps)});
  });
  return commands;
}

}  // namespace kontiki::broker::intake
