// Reads the fields batch, after and when from the headers of a job, and writes them as headers. Pure.
#pragma once

#include "kafka/dead_letter.h"
#include "model/job_batch_headers.h"

namespace kontiki::kafka_client {

// The result points into the headers. Of several headers with one name the last counts.
JobBatchFields batch_fields_in(const kafka::HeaderTexts& headers);
// The same for a worker or a reader: every follower has a `when`.
// A dead letter keeps the headers of its job. In another queue it joins and follows nothing, so it has no fields.
JobBatchFields batch_fields_of_job(const kafka::HeaderTexts& headers, std::string_view queue);

void add_batch_headers(const JobBatchFields& fields, NewRecord& record);

}  // namespace kontiki::kafka_client
