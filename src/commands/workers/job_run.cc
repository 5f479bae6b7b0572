#include "commands/workers/job_run.h"

#include "base/utf8.h"
#include "commands/terminal/job_process.h"
#include "kafka_client/jobs/job_batch_fields.h"
#include "kafka_client/jobs/traces.h"
#include "model/job_option_headers.h"

#include <fmt/format.h>

#include <algorithm>
#include <csignal>
#include <cstring>
#include <poll.h>
#include <unistd.h>
#include <utility>
#include <vector>

namespace kontiki::commands {
namespace {

using JobVerdict = kafka_client::Verdict::Kind;

constexpr int kExitReject = 65;  // EX_DATAERR of sysexits.h
constexpr int kExitNotExecutable = 126, kExitNoSuchCommand = 127;
constexpr std::size_t kKeyVariableBytesMax = 64u << 10;       // Linux limits a variable to 128 KiB
constexpr std::int64_t kTerminationUs = 5 * coro::kSecondUs;  // from SIGTERM to SIGKILL
constexpr std::int64_t kStuckUs = 5 * coro::kSecondUs;        // after SIGKILL
constexpr std::int64_t kRenewalUsMax = 4 * coro::kSecondUs;   // only a renewal tells of a cancellation
constexpr std::size_t kStoredOutputBytesMax = kafka::SettleJobsRequest::kResultBytesMax;
constexpr int kRenewalsBeforeStartMax = 3;  // on a very slow link, each one is old when its answer comes

std::vector<std::string> variables_of(const kafka_client::Job& job) {
  std::string_view key = job.record.key.value_or("");
  if (!fits_key_variable(key)) key = "";
  const JobBatchFields fields = kafka_client::batch_fields_of_job(job.record.headers, job.record.topic);
  const auto name_in = [](std::optional<std::string_view> name) {
    return name && is_batch_name(*name) && !name->contains('\0') ? *name : std::string_view();
  };
  return {fmt::format("KONTIKI_TOPIC={}", job.record.topic),
          fmt::format("KONTIKI_PARTITION={}", job.record.partition),
          fmt::format("KONTIKI_OFFSET={}", job.record.offset),
          fmt::format("KONTIKI_KEY={}", key),
          fmt::format("KONTIKI_DELIVERY={}", job.receipt.deliveries),
          fmt::format("KONTIKI_BATCH={}", name_in(fields.batch)),
          fmt::format("KONTIKI_AFTER={}", name_in(fields.after))};
}

std::int32_t renewed_lock_ms(const HeldJob& held) {
  return std::max(held.lock_ms, kJobLockMsMin);
}

// An outage does not end it: a late renewal counts if nobody has got the job meanwhile.
coro::Task<kafka_client::Rulings> renew_lock(kafka_client::JobSource& source, RunControl& control,
                                             const HeldJob& held) {
  const std::int32_t lock_ms = renewed_lock_ms(held);
  const std::vector<kafka_client::Verdict> verdicts{{held.job.receipt, JobVerdict::kExtend, lock_ms}};
  const auto settling = source.settle(held.queue, verdicts, patience_us(lock_ms));
  kafka_client::Rulings rulings = co_await settling;
  control.outage.reset();
  co_return rulings;
}

// It succeeds if the job is cancelled, and fails if another worker may have the job.
coro::Task<> renew_until_refused(const coro::Loop& loop, kafka_client::JobSource& source, RunControl& control,
                                 const HeldJob& held) {
  const std::int64_t lock_us = renewed_lock_ms(held) * coro::kMillisecondUs;
  const std::int64_t every_us = std::min(lock_us / 3, kRenewalUsMax);
  for (std::int64_t wait_us = std::max<std::int64_t>(every_us - held.age.us(), 0);; wait_us = every_us) {
    co_await loop.pause(wait_us);
    const auto rulings = co_await renew_lock(source, control, held);
    if (!rulings.front()) {
      co_await loop.pause(lock_us - wait_us);  // the lock cannot be renewed, but it still lasts
      co_await unexpected(rulings.front().error());
    }
    if (*rulings.front() == kafka_client::Ruling::kClosed) co_return;
    co_await kafka_client::check(*rulings.front());
  }
}

JobResult given_back(const HeldJob& held, std::string cause, bool was_started) {
  return {
      kafka_client::Verdict{.receipt = held.job.receipt, .kind = JobVerdict::kGiveBack, .keeps_place = true},
      std::move(cause), was_started};
}

// The answer of a take may have waited while the worker was frozen, and another worker may have done the job since.
// None: the command may start.
coro::Task<std::optional<JobResult>> check_start(const coro::Loop& loop, kafka_client::JobSource& source,
                                                 RunControl& control, HeldJob& held) {
  const std::int64_t lock_us = renewed_lock_ms(held) * coro::kMillisecondUs;
  for (int round = 0; round < kRenewalsBeforeStartMax && held.age.us() >= lock_us * 2 / 3; ++round) {
    const LockAge age(loop);
    const auto renewing = renew_lock(source, control, held);
    while (!renewing.is_done() && !control.is_stopping()) co_await loop.pause(10 * coro::kMillisecondUs);
    if (!renewing.is_done()) co_return given_back(held, "", false);
    const auto rulings = co_await renewing;
    if (!rulings.front() && held.age.us() < lock_us) break;  // the group does not renew locks
    if (!rulings.front()) co_return given_back(held, "its lock may have ended", false);
    if (const auto kept = kafka_client::check(*rulings.front()); !kept) {
      JobResult lost{std::nullopt, kept.error().message, false};
      co_return lost;
    }
    held.age = age;
  }
  if (control.is_stopping() && source.gives_back()) co_return given_back(held, "", false);
  co_return std::nullopt;
}

// Ends a command before its time, and notices one that does not end.
class CommandEnder {
 public:
  CommandEnder(const coro::Loop& loop, RunControl& control, const HeldJob& held, JobProcess& process)
      : loop_(loop), control_(control), held_(held), process_(process) {}

  coro::Task<> end_after(std::int64_t timeout_ms) {
    if (timeout_ms == 0) co_return;
    co_await loop_.pause(timeout_ms * coro::kMillisecondUs);
    is_late_ = true;
    co_await terminate();
  }
  // A command gets no time to clean up if another worker may have its job.
  coro::Task<> end_with_lock(kafka_client::JobSource& source) {
    const coro::Task<> renewing = renew_until_refused(loop_, source, control_, held_);
    const coro::Outcome<> renewed = co_await attempt(renewing);
    lost_ = JobResult{.cause = renewed ? "the job is cancelled, or this try is over in another way"
                                       : renewed.error().message,
                      .is_cancelled = renewed.has_value()};
    if (renewed) co_await terminate();
    kill();
  }
  coro::Task<> terminate() {
    process_.terminate();
    co_await loop_.pause(kTerminationUs);
    kill();
  }
  coro::Task<> kill_at_abort() {
    co_await control_.abort.wait();
    kill();
  }
  void kill() {
    process_.kill();
    if (!watching_) watching_ = watch();
  }
  bool is_late() const { return is_late_; }
  const std::optional<JobResult>& lost() const { return lost_; }  // none: the worker still has the lock

 private:
  coro::Task<> watch() {
    co_await loop_.pause(kStuckUs);
    if (!process_.is_alive()) co_return;
    stuck_.emplace(control_.stuck);
    control_.on_stuck(held_);
  }

  const coro::Loop& loop_;
  RunControl& control_;
  const HeldJob& held_;
  JobProcess& process_;
  bool is_late_ = false;
  std::optional<JobResult> lost_;
  std::optional<coro::Counted> stuck_;
  std::optional<coro::Task<>> watching_;
};

// A shell says "sh: 1: NAME: not found", or the like.
bool names_first_word(std::string_view line, std::string_view command) {
  command.remove_prefix(std::min(command.find_first_not_of(" \t\n\"'"), command.size()));
  const std::string_view word = command.substr(0, command.find_first_of(" \t\n\"';|&<>"));
  return line.contains(fmt::format(": {}: ", word));
}

// The command has failed because nobody reads the standard output that it shares with the worker.
bool has_lost_output(const JobProcess::End& end) {
  if (end.code == 0 || end.code == kExitReject) return false;
  // Python and Node ignore SIGPIPE, and name the error.
  if (end.code != 128 + SIGPIPE && !end.tail.contains("Broken pipe") && !end.tail.contains("EPIPE"))
    return false;
  pollfd output{STDOUT_FILENO, 0, 0};
  return ::poll(&output, 1, 0) > 0;
}

// The work is done, so an output that cannot be stored does not make the job run again.
JobResult accepted_with(const kafka_client::Receipt& receipt, const std::string& output) {
  kafka_client::Verdict verdict{receipt, JobVerdict::kAccept};
  if (output.size() > kStoredOutputBytesMax)
    verdict.result_error =
        fmt::format("the command's output has more than {} bytes, and is not stored", kStoredOutputBytesMax);
  else if (!is_utf8(output))
    verdict.result_error = "the command's output is not UTF-8, and is not stored";
  else
    verdict.result = Slice::copy_of(output);
  return {verdict, verdict.result_error};
}

// The process keeps the start of its last line, and the end of its output.
std::string whole_last_line(const JobProcess::End& end) {
  if (end.last_line.size() < JobProcess::kLineBytesMax) return end.last_line;
  const std::string_view rest = kafka_client::last_line_of_output(end.tail);
  const std::size_t start = rest.find(end.last_line);
  return start == std::string_view::npos ? end.last_line + std::string(rest)
                                         : std::string(rest.substr(start));
}

JobResult result_of(const kafka_client::Receipt& receipt, const JobProcess::End& end,
                    std::string_view command) {
  if (end.code == 0) return {kafka_client::Verdict{receipt, JobVerdict::kAccept}};
  std::string cause = fmt::format("the command exited with {}", end.code);
  std::string reason = kafka_client::error_of_output(end.tail);
  if (reason.empty()) reason = whole_last_line(end);
  if (const char* name = end.crash != 0 ? ::sigabbrev_np(end.crash) : nullptr) {
    cause += fmt::format(" (SIG{})", name);
    if (!reason.empty()) reason = fmt::format("{}: {}", cause, reason);
  }
  reason = reason.empty() ? cause : kafka_client::short_error_line(reason);
  if (end.code == kExitNotExecutable || end.code == kExitNoSuchCommand)
    return {.verdict = kafka_client::Verdict{receipt, JobVerdict::kRelease, std::nullopt, std::move(reason),
                                             end.tail},
            .cause = cause,
            .cannot_run = true,
            .is_command_missing = names_first_word(end.last_line, command)};
  return {kafka_client::Verdict{receipt, end.code == kExitReject ? JobVerdict::kReject : JobVerdict::kRelease,
                                std::nullopt, std::move(reason), end.tail},
          cause};
}

}  // namespace

void obey_own_limits(const kafka_client::Job& job, JobResult& result) {
  if (!result.verdict || result.verdict->kind != JobVerdict::kRelease) return;
  const std::int64_t tries = own_limit_among(job.record.headers, kTriesHeader).value_or(0);
  if (tries > 0 && job.receipt.deliveries >= tries && !job.is_last_try.value_or(false)) {
    result.verdict->kind = JobVerdict::kReject;
    result.cause += "; that was its last try";
  } else if (const auto wait_ms = own_limit_among(job.record.headers, kBackoffHeader)) {
    result.verdict->ms = std::min(*wait_ms, kafka::SettleJobsRequest::kWaitMsMax);
  }
}

bool fits_key_variable(std::string_view key) {
  return key.size() <= kKeyVariableBytesMax && !key.contains('\0');
}

std::int64_t LockAge::us() const {
  return std::max(clock_->monotonic_us() - steady_us_, (clock_->wall_ms() - wall_ms_) * coro::kMillisecondUs);
}

std::int64_t patience_us(std::int32_t lock_ms) {
  return std::clamp(lock_ms * coro::kMillisecondUs / 8, 250 * coro::kMillisecondUs, 2 * coro::kSecondUs);
}

coro::Task<JobResult> run_job(const coro::Loop& loop, kafka_client::JobSource& source, RunControl& control,
                              HeldJob& held, JobCommand command) {
  std::optional<JobResult> refused = co_await check_start(loop, source, control, held);
  if (refused) co_return std::move(*refused);
  const kafka_client::Receipt& receipt = held.job.receipt;
  coro::Future<JobProcess::End> ended(loop.executor);
  const auto process =
      JobProcess::start({command.command, command.input, variables_of(held.job), command.error_output,
                         command.stores_result ? kStoredOutputBytesMax + 1 : 0},
                        ended.setter());
  if (!process) {
    JobResult result{kafka_client::Verdict{receipt, JobVerdict::kGiveBack}, process.error().message, false,
                     true};
    co_return result;
  }
  CommandEnder ender(loop, control, held, **process);
  const std::int64_t own_timeout_ms = own_limit_among(held.job.record.headers, kTimeoutHeader).value_or(0);
  const coro::Task<> timing = ender.end_after(own_timeout_ms > 0 ? own_timeout_ms : command.timeout_ms);
  const coro::Task<> aborting = ender.kill_at_abort();
  const coro::Task<> renewing = ender.end_with_lock(source);
  const auto waiting = coro::wait_for(std::move(ended));
  const JobProcess::End end = co_await waiting;

  JobResult result = result_of(receipt, end, command.command);
  if (command.stores_result && end.code == 0) result = accepted_with(receipt, end.output);
  if (const std::optional<JobResult>& lost = ender.lost()) {
    result = *lost;
  } else if (ender.is_late()) {
    const std::string cause = own_timeout_ms > 0 ? "the command ran longer than the job's own timeout"
                                                 : "the command ran longer than --job-timeout";
    result = {kafka_client::Verdict{receipt, JobVerdict::kRelease, std::nullopt, cause, end.tail}, cause};
  } else if (aborting.is_done() && end.crash == SIGKILL) {
    result = given_back(held, "a second signal has killed the command", true);
  } else if (!command.stores_result && has_lost_output(end)) {
    result = given_back(held, "nobody reads the command's output", true);
    result.lacks_reader = true;
  }
  co_return result;
}

}  // namespace kontiki::commands
