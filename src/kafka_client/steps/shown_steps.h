// Looks at the steps and the children of a job, for the commands and the HTTP API alike. It takes the right to read the
// job's queue, and changes nothing. Arguments outlive the Tasks.
#pragma once

#include "kafka_client/jobs/queue_jobs.h"
#include "model/child_jobs.h"
#include "records/json_fields.h"

#include <array>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace kontiki::kafka_client {

// As find_job(), and the job has its `steps`. An open call has the ends that are known so far.
Task<QueueJob> find_job_with_steps(Client& client, const Queue& queue, const JobName& name);

inline constexpr std::array<std::string_view, 3> kChildStates{"accepted", "failed", "unfinished"};

struct ChildChoice {
  // This is the name of the call.
  std::string step = {};
  // The call is one of a failed descendant, whose steps the job keeps. An earlier page has given this text.
  std::string within = {};
  std::optional<std::string> state = {};
  std::int64_t skip = 0;
  std::int64_t limit = 100;
};

struct ChildPage {
  CallOutcome outcome = {};
  // These are the indexes of the page's children.
  std::vector<std::size_t> shown = {};
  // So many children have the chosen state.
  std::int64_t total = 0;
  // With a child's index behind it, this is the `within` of that child.
  std::string path = {};
};
// An unfinished child lacks its offset if the user may not read its queue, or if its leader does not answer.
Task<ChildPage> list_children(Client& client, const Queue& queue, const JobName& name,
                              const ChildChoice& choice);

records::json::object children_json(const ChildPage& page);

}  // namespace kontiki::kafka_client
