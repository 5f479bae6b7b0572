#include "kafka_client/jobs/job_batch_fields.h"

#include <algorithm>

namespace kontiki::kafka_client {

JobBatchFields batch_fields_in(const kafka::HeaderTexts& headers) {
  JobBatchFields fields;
  for (const auto& [name, value] : headers) {
    if (name == kBatchHeader) fields.batch = value.value_or("");
    if (name == kAfterHeader) fields.after = value.value_or("");
    if (name == kWhenHeader) fields.when = value.value_or("");
  }
  return fields;
}

JobBatchFields batch_fields_of_job(const kafka::HeaderTexts& headers, std::string_view queue) {
  JobBatchFields fields = batch_fields_in(headers);
  if (!fields.after) fields.when.reset();
  if (fields.after && !fields.when) fields.when = when_text(When::kAccepted);
  const auto marks_letter = [queue](const auto& header) {
    return header.first == kafka::kLetterTopicHeader && header.second != queue;
  };
  return fields.is_empty() || std::ranges::any_of(headers, marks_letter) ? JobBatchFields() : fields;
}

void add_batch_headers(const JobBatchFields& fields, NewRecord& record) {
  if (fields.batch) record.add({kBatchHeader, as_bytes(*fields.batch)});
  if (fields.after) record.add({kAfterHeader, as_bytes(*fields.after)});
  if (fields.when) record.add({kWhenHeader, as_bytes(*fields.when)});
  if (fields.may_be_empty) record.add({kMayBeEmptyHeader, as_bytes("true")});
}

}  // namespace kontiki::kafka_client
