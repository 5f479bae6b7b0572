// WorkerLog: the lines that a worker writes to standard error about itself and its jobs. Owned by the worker, on its loop.
#pragma once

#include "commands/workers/job_run.h"
#include "commands/workers/work_options.h"
#include "metadata/settings/queue_rules.h"

#include <cstdint>
#include <cstdio>
#include <optional>
#include <string_view>
#include <vector>

namespace kontiki::commands {

// In the order of Wanted::queues. None: the topic is no queue, or the worker has not read its rules.
using RulesOfQueues = std::vector<std::optional<metadata::QueueRules>>;

class WorkerLog {
 public:
  WorkerLog(std::FILE* err, const kafka_client::Wanted& wanted, const WorkOptions& options,
            RulesOfQueues rules);

  // Reads the rules again once a minute, until it is cancelled.
  coro::Task<> follow_rules(kafka_client::Client& client);

  void started() const;
  void stopping(std::uint64_t running) const;
  void stopped() const;
  void waiting(std::string_view cause) const;
  void ended(const HeldJob& held, const JobResult& result);
  void stuck(const HeldJob& held) const;
  // Names the first verdict that has not counted.
  void ruled(std::size_t queue, const std::vector<kafka_client::Verdict>& verdicts,
             const kafka_client::Rulings& rulings) const;

 private:
  bool is_service() const;
  void warn_of_hidden_key(const HeldJob& held);
  void print(std::string_view line) const;
  void print_job(std::string_view done, const HeldJob& held, std::string_view cause) const;

  std::FILE* const err_;
  const kafka_client::Wanted& wanted_;
  const WorkOptions& options_;
  RulesOfQueues rules_;
  bool has_warned_of_key_ = false;
};

}  // namespace kontiki::commands
