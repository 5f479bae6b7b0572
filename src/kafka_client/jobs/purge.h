// Purges a queue, for the commands, the HTTP API and SQS alike. Arguments outlive the Task.
//
// Deleting the records of a queue frees its disk at once, but takes its finished jobs too. So a queue that keeps these for
// longer than a new queue does has its unfinished jobs cancelled instead. So does a queue that other share groups read.
#pragma once

#include "kafka_client/client.h"

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

namespace kontiki::kafka_client {

struct PurgeChoice {
  bool is_dry_run = false;
  // These come from a dry run. The jobs at and behind them stay.
  std::optional<std::vector<std::int64_t>> ends = {};
  // SQS knows no finished jobs, and its purge always deletes.
  bool keeps_finished = true;
};
struct Purged {
  std::int64_t jobs = 0;
  bool cancels = false;
  // By partition.
  std::vector<std::int64_t> ends = {};
};
// Ends the ready, locked and waiting jobs. Dead letters stay.
Task<Purged> purge_queue(Client& client, const std::string& name, PurgeChoice choice = {});

}  // namespace kontiki::kafka_client
