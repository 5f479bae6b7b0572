#include "broker/intake/redriven_steps.h"

#include "base/limits.h"
#include "kafka/compression.h"
#include "kafka/job_headers.h"
#include "partition/command.h"
#include "partition/redrive_marks.h"

#include <algorithm>
#include <utility>

namespace kontiki::broker::intake {

std::vector<multiraft::Proposal> redriven_steps(const RecordBatchView& stored, const std::string& queue) {
  std::vector<multiraft::Proposal> commands;
  if (!partition::may_name_groups(stored)) return commands;
  // No worker gets the jobs of a batch that cannot be unpacked.
  (void)kafka::unpack_each(stored, limits::kRequestBytesMax, [&](const RecordBatchView::Record& record) {
    const auto header = kafka::last_header(record, kRedriveStepsHeader);
    if (!header) return true;
    const Bytes bytes = header->value.value_or(Bytes());
    auto steps = decode_carried_steps(bytes);
    if (!steps) steps = lost_steps(1);
    const partition::SaveSteps save{queue, stored.base_offset() + record.offset_delta, std::move(*steps)};
    if (!save.steps.empty())
      commands.push_back({.kind = EntryKind::kCommand, .payload = partition::encode(save)});
    return true;
  });
  return commands;
}

std::size_t restored_step_bytes(const RecordBatchView& batch) {
  std::size_t bytes = 0;
  const auto unpacked =
      kafka::unpack_each(batch, limits::kRequestBytesMax, [&](const RecordBatchView::Record& record) {
        for (const std::string_view name : {kRedriveStepsHeader, kLetterStepsHeader})
          if (const auto header = kafka::last_header(record, name))
            bytes += header->value.value_or(Bytes()).size();
        return true;
      });
  return unpacked ? std::min(bytes, kCarriedStepBytesMax) : 0;
}

}  // namespace kontiki::broker::intake
