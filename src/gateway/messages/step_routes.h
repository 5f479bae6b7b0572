// The parts of POST /queues/{queue}/steps that takes and calls share.
#pragma once

#include "gateway/calls/call.h"
#include "kafka_client/steps/held_steps.h"
#include "kafka_client/taking/job.h"

#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

namespace kontiki::gateway {

// The time of a wait, in ms. None if the field is missing. A wrong one sets the error of `fields`.
std::optional<std::int64_t> wait_time_in(const JsonFields& fields, std::string_view name);

// This function reads the list "for". `error` is that of `fields`.
std::vector<kafka_client::StepWait> step_waits_in(const JsonFields& fields, std::string& error);

// AttachedSteps: the saved steps that go out with the jobs of one take. They spare a worker a request before its handler.
// The worker reads the steps of any further job itself, so no failure here fails the take. It lives as long as the take.
class AttachedSteps {
 public:
  Task<> read(Client& client, const std::vector<kafka_client::Job>& jobs);
  // `text` ends with the JSON of the job.
  void attach(const kafka_client::Job& job, std::string& text);

 private:
  void keep(const kafka_client::Receipt& job, const JobSteps& steps);

  // So many further jobs get a request for steps that the take has not brought. Each takes a connection.
  std::size_t jobs_left_ = 8;
  std::size_t bytes_left_ = 1u << 20;
  std::map<std::pair<std::int32_t, std::int64_t>, std::string> texts_;  // by partition and offset
};

}  // namespace kontiki::gateway
