// Reads the batches of a queue and the results of their members, for the commands and the HTTP API alike. All of it needs
// the right to read the queue. Arguments outlive the Tasks.
#pragma once

#include "kafka/messages/job_batches.h"
#include "kafka_client/jobs/queues.h"
#include "records/json_fields.h"

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

namespace kontiki::kafka_client {

using JobBatchCounts = kafka::DescribeBatchesResponse::Batch;
inline constexpr std::int32_t kBatchRowsMax = kafka::DescribeBatchesRequest::kCountMax;

// It fails with Code::kNotFound if no batch has the name.
Task<JobBatchCounts> find_batch(Client& client, const Queue& queue, const std::string& name);

// Returns the offset of the first member for each of these batches that has one. It takes the right to write to the
// queue.
Task<std::map<std::string, std::int64_t>> first_members(Client& client, const std::string& queue,
                                                        const std::set<std::string>& names);

// The cursor is empty for the first page, and after the last one.
struct JobBatchPage {
  std::vector<JobBatchCounts> batches = {};
  std::string cursor = {};
};
// The newest batch comes first.
Task<JobBatchPage> list_batches(Client& client, const Queue& queue, std::int32_t limit,
                                const std::string& cursor);

struct MemberResult {
  std::int64_t offset = 0;
  std::optional<Slice> id = {};
  std::optional<Slice> result = {};
  // It is empty unless the result is missing.
  std::string error = {};
  // The id is a unique id. A later row with the same one repeats this job.
  bool is_unique = false;
};
struct ResultPage {
  std::vector<MemberResult> results = {};
  std::string cursor = {};
};
// Every accepted member has a row, also if its result is gone. The rows have the order of the first adds, and a page has
// about 1 MiB at most. It also needs the right to read the queue's results. It fails with Code::kConflict if the queue
// keeps none, or has forgotten members of the batch.
Task<ResultPage> list_batch_results(Client& client, const Queue& queue, const std::string& name,
                                    std::int32_t limit, const std::string& cursor);

records::json::object batch_json(const JobBatchCounts& batch);
records::json::object batches_json(const JobBatchPage& page);
records::json::object member_result_json(const MemberResult& member);
records::json::object results_json(const ResultPage& page);

}  // namespace kontiki::kafka_client
