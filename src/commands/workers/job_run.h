// Runs the command of one job under its lock, and decides the verdict. On the loop of the command's Session.
#pragma once

#include "commands/terminal/shared.h"
#include "kafka_client/taking/job_source.h"

#include <cstddef>
#include <cstdint>
#include <functional>
#include <optional>
#include <string>

namespace kontiki::commands {

inline constexpr std::int32_t kJobLockMsMin = 1000;

// It also reads the wall clock, because the steady one stands still while the machine sleeps.
class LockAge {
 public:
  explicit LockAge(const coro::Loop& loop)
      : clock_(&loop.clock), steady_us_(loop.now_us()), wall_ms_(loop.clock.wall_ms()) {}
  std::int64_t us() const;

 private:
  const env::Clock* clock_;
  std::int64_t steady_us_;
  std::int64_t wall_ms_;
};

struct HeldJob {
  kafka_client::Job job = {};
  std::size_t queue = 0;
  std::int32_t lock_ms = 0;
  LockAge age;  // from the sending of the request that has got the lock
};

// How long one attempt at a verdict may take, so that further ones fit into the lock.
std::int64_t patience_us(std::int32_t lock_ms);

struct JobCommand {
  std::string command = {};
  std::string input = {};
  std::int64_t timeout_ms = 0;  // 0: none. A job's own timeout takes its place
  int error_output = 2;
  bool stores_result = false;
};

struct JobResult {
  std::optional<kafka_client::Verdict> verdict = {};  // none: the lock is lost
  std::string cause = {};  // such as "the command exited with 3"; empty after a success
  bool was_started = true;
  // The shell cannot run a program, or this machine has no room for a further process.
  bool cannot_run = false;
  bool is_command_missing = false;  // the shell has named the command itself, not one that it calls
  bool lacks_reader = false;        // of standard output, so further jobs would fail too
  bool is_cancelled = false;        // or over in another way. It has no verdict
};

// The state that a worker shares with all its runs. It outlives them.
struct RunControl {
  std::function<bool()> is_stopping;
  std::function<void(const HeldJob&)> on_stuck;
  coro::Signal abort;     // kills the commands, and gives their jobs back
  std::size_t stuck = 0;  // commands that SIGKILL has not ended
  // The worker has named this cause of an outage. Any answer of the cluster clears it.
  std::optional<std::string> outage = {};
};

coro::Task<JobResult> run_job(const coro::Loop& loop, kafka_client::JobSource& source, RunControl& control,
                              HeldJob& held, JobCommand command);

// Makes the verdict of a failed try obey the job's own tries and back-off.
void obey_own_limits(const kafka_client::Job& job, JobResult& result);

// The command's KONTIKI_KEY is empty for any other key.
bool fits_key_variable(std::string_view key);

}  // namespace kontiki::commands
