#include "client/commands/job_run.h"

#include "client/terminal/job_process.h"
#include "remote/jobs/traces.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>
#include <vector>

namespace kontiki::client {
namespace {

using JobVerdict = remote::Verdict::Kind;

constexpr int kExitReject = 65;  // EX_DATAERR of sysexits.h
constexpr int kExitNotExecutable = 126, kExitNoSuchCommand = 127;
constexpr std::size_t kKeyVariableBytesMax = 64u << 10;        // Linux limits a variable to 128 KiB
constexpr std::int64_t kTerminationUs = 5 * tasks::kSecondUs;  // from SIGTERM to SIGKILL

std::vector<std::string> variables_of(const remote::Job& job) {
  std::string_view key = job.record.key.value_or("");
  if (key.size() > kKeyVariableBytesMax || key.contains('\0')) key = "";
  return {fmt::format("KONTIKI_TOPIC={}", job.record.topic),
          fmt::format("KONTIKI_PARTITION={}", job.record.partition),
          fmt::format("KONTIKI_OFFSET={}", job.record.offset), fmt::format("KONTIKI_KEY={}", key),
          fmt::format("KONTIKI_DELIVERY={}", job.receipt.deliveries)};
}

// An outage does not end it: a late renewal counts if nobody has got the job meanwhile.
tasks::Task<> renew_until_refused(const tasks::Loop& loop, remote::JobSource& source, const HeldJob& held) {
  const std::int32_t lock_ms = std::max(held.lock_ms, kJobLockMsMin);
  const std::int64_t third_us = lock_ms * tasks::kMillisecondUs / 3;
  const std::vector<remote::Verdict> renewal{{held.job.receipt, JobVerdict::kExtend, lock_ms}};
  while (true) {
    co_await loop.pause(third_us);
    const auto rulings = co_await source.settle(held.queue, renewal, patience_us(lock_ms));
    if (!rulings.front()) {
      co_await loop.pause(2 * third_us);  // the lock cannot be renewed, but it still lasts
      co_await unexpected(rulings.front().error());
    }
    co_await remote::check(*rulings.front());
  }
}

tasks::Task<> end_after(const tasks::Loop& loop, std::int64_t timeout_ms, JobProcess& process,
                        bool& is_late) {
  if (timeout_ms == 0) co_return;
  co_await loop.pause(timeout_ms * tasks::kMillisecondUs);
  is_late = true;
  process.terminate();
  co_await loop.pause(kTerminationUs);
  process.kill();
}

// A shell says "sh: 1: NAME: not found", or the like.
bool names_first_word(std::string_view line, std::string_view command) {
  command.remove_prefix(std::min(command.find_first_not_of(" \t\n\"'"), command.size()));
  const std::string_view word = command.substr(0, command.find_first_of(" \t\n\"';|&<>"));
  return line.contains(fmt::format(": {}: ", word));
}

JobResult result_of(const remote::Receipt& receipt, const JobProcess::End& end, std::string_view command) {
  if (end.code == 0) return {remote::Verdict{receipt, JobVerdict::kAccept}};
  const std::string cause = fmt::format("the command exited with {}", end.code);
  if (end.code == kExitNotExecutable || end.code == kExitNoSuchCommand)
    return {remote::Verdict{receipt, JobVerdict::kGiveBack}, cause, true,
            names_first_word(end.last_line, command)};
  std::string reason(remote::error_line_of_output(end.tail));
  if (reason.empty()) reason = end.last_line.empty() ? cause : end.last_line;
  return {remote::Verdict{receipt, end.code == kExitReject ? JobVerdict::kReject : JobVerdict::kRelease,
                          std::nullopt, std::move(reason), end.tail},
          cause};
}

}  // namespace

std::int64_t patience_us(std::int32_t lock_ms) {
  return std::clamp(lock_ms * tasks::kMillisecondUs / 8, 250 * tasks::kMillisecondUs, 2 * tasks::kSecondUs);
}

tasks::Task<JobResult> run_job(const tasks::Loop& loop, remote::JobSource& source, const HeldJob& held,
                               JobCommand command) {
  const remote::Receipt& receipt = held.job.receipt;
  tasks::Future<JobProcess::End> ended(loop.executor);
  const auto process = JobProcess::start(
      {command.command, command.input, variables_of(held.job), command.error_output}, ended.setter());
  if (!process) {
    JobResult result{remote::Verdict{receipt, JobVerdict::kGiveBack}, process.error().message, false};
    co_return result;
  }
  JobProcess& running = **process;
  bool is_late = false;
  const tasks::Task<> timing = end_after(loop, command.timeout_ms, running, is_late);
  tasks::Task<> renewing = renew_until_refused(loop, source, held);
  renewing.when_done([&running] { running.kill(); });
  const auto waiting = tasks::wait_for(std::move(ended));
  const JobProcess::End end = co_await waiting;

  JobResult result = result_of(receipt, end, command.command);
  if (renewing.is_done()) {
    const auto lost = co_await attempt(renewing);
    result = {std::nullopt, lost.error().message};
  } else if (is_late) {
    const std::string cause = "the command ran longer than --job-timeout";
    result = {remote::Verdict{receipt, JobVerdict::kRelease, std::nullopt, cause, end.tail}, cause};
  }
  co_return result;
}

}  // namespace kontiki::client
