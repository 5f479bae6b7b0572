// Runs the command of one job under its lock, and decides the verdict. On the loop of the command's Session.
#pragma once

#include "client/terminal/shared.h"
#include "remote/jobs/job_source.h"

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>

namespace kontiki::client {

inline constexpr std::int32_t kJobLockMsMin = 1000;

struct HeldJob {
  remote::Job job = {};
  std::size_t queue = 0;
  std::int32_t lock_ms = 0;
};

// How long one attempt at a verdict may take, so that further ones fit into the lock.
std::int64_t patience_us(std::int32_t lock_ms);

struct JobCommand {
  std::string command = {};
  std::string input = {};
  std::int64_t timeout_ms = 0;  // 0: none
  int error_output = 2;
};

struct JobResult {
  std::optional<remote::Verdict> verdict = {};  // none: the lock is lost, and the command was killed
  std::string cause = {};                       // such as "the command exited with 3"; empty after a success
  bool was_started = true;                      // false: this machine has no room for a further process
  bool is_command_missing = false;  // the shell has named the command itself, not one that it calls
};

tasks::Task<JobResult> run_job(const tasks::Loop& loop, remote::JobSource& source, const HeldJob& held,
                               JobCommand command);

}  // namespace kontiki::client
