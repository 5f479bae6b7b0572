// Sends a signal to a job, for the commands and the HTTP API alike. It takes the right to write to the queue. Arguments
// outlive the Task.
#pragma once

#include "kafka_client/jobs/queue_jobs.h"
#include "records/json_fields.h"

#include <string>
#include <string_view>

namespace kontiki::kafka_client {

struct JobSignal {
  std::string name = {};
  std::string value = "null";
};

struct SignalledJob {
  JobPlace place = {};
  // The job had this signal with this value already.
  bool is_repeat = false;
};

// It returns after the commit. An id stands for its newest unfinished job in each partition.
// Code::kNotFound: there is no such job. Code::kSignalRefused: the signal is late, or differs from an earlier one.
Task<SignalledJob> signal_job(Client& client, const Queue& queue, const JobName& job,
                              const JobSignal& signal);

records::json::object signalled_json(const SignalledJob& job);

}  // namespace kontiki::kafka_client
