#include "broker/intake/joining_jobs.h"

#include "kafka/job_headers.h"
#include "share/extremes.h"

#include <algorithm>
#include <utility>

namespace kontiki::broker::intake {

std::string_view flow_begun_by(const RecordBatchView::Record& record, const JobBatchFields& fields) {
  const auto begins = kafka::last_header(record, kBeginsFlowHeader);
  if (!begins || kafka::last_header(record, kReturnedHeader)) return {};
  const std::string_view flow = as_text(begins->value.value_or(Bytes()));
  return is_step_of(flow, fields.batch.value_or("")) ? flow : std::string_view();
}

JoiningJobs::JoiningJobs(std::string queue, Offset base, std::int64_t now_ms, bool is_moved)
    : command_{.group = std::move(queue),
               .at_ms = std::clamp<std::int64_t>(now_ms, 0, share::kTimeMaxMs),
               .base = base,
               .has_level12_rules = true},
      is_moved_(is_moved) {}

JobBatchFields JoiningJobs::fields_of(const RecordBatchView::Record& record) const {
  const JobBatchFields fields = JobBatchFields::of(record);
  const bool is_own = fields.is_empty() || (!kafka::is_letter_of_other_topic(record, command_.group) &&
                                            (!is_moved_ || kafka::is_for_group(record, command_.group)));
  return is_own ? fields : JobBatchFields();
}

void JoiningJobs::add(Offset job, const JobBatchFields& fields, const RecordBatchView::Record& record) {
  if (fields.is_empty() || fields.mistake(false)) return;
  const auto mark = kafka::last_header(record, kReturnedHeader);
  const auto marked = mark ? fields.offset_in_mark(as_text(mark->value.value_or(Bytes()))) : std::nullopt;
  const Offset earlier = marked ? std::min(*marked, share::kOffsetMax) : kNoOffset;
  const std::string_view batch = fields.batch.value_or(""), after = fields.after.value_or("");
  const When when = fields.when.and_then(parse_when).value_or(When::kAccepted);
  if (const std::string_view flow = flow_begun_by(record, fields); !flow.empty())
    command_.begun_flows.emplace_back(flow);
  if (!command_.jobs.empty()) {
    partition::JoinJobBatches::Jobs& row = command_.jobs.back();
    const Offset next_earlier = row.earlier == kNoOffset ? kNoOffset : row.earlier + (job - row.first);
    if (row.last + 1 == job && row.batch == batch && row.after == after && row.when == when &&
        earlier == next_earlier) {
      row.last = job;
      return;
    }
  }
  command_.jobs.push_back({job, job, std::string(batch), std::string(after), when, earlier});
}

}  // namespace kontiki::broker::intake
