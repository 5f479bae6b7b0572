#include "commands/workers/job_worker.h"

#include "cli/units.h"
#include "commands/records/message_decoder.h"
#include "commands/records/message_writer.h"
#include "commands/terminal/stop_signals.h"
#include "commands/workers/backlog_end.h"
#include "commands/workers/job_run.h"
#include "commands/workers/missing_commands.h"
#include "commands/workers/worker_log.h"
#include "kafka_client/jobs/new_group.h"
#include "kafka_client/taking/job_source.h"

#include <fmt/format.h>

#include <algorithm>
#include <cstdio>
#include <cstdlib>
#include <list>
#include <optional>
#include <sys/resource.h>
#include <utility>

namespace kontiki::commands {
namespace {

using coro::kMillisecondUs;
using coro::kSecondUs;

constexpr std::int32_t kCommandsAtOnceMax = 1000;
constexpr std::int32_t kWrittenAtOnceMax = 500;
constexpr std::int64_t kInterruptCheckUs = 100 * kMillisecondUs;  // a signal only sets a flag
constexpr std::int64_t kLastTakeUs = kSecondUs;
constexpr std::int64_t kLastVerdictUs = 15 * kSecondUs;
constexpr std::int64_t kAbortUs = 3 * kSecondUs;  // for the verdicts after a second signal
constexpr std::int32_t kMissingCommandWaitMs = 1000;

// A running command takes up to four files, and connections for its verdicts.
Outcome<void> make_room_for(std::int32_t commands) {
  const rlim_t needed = 64 + 8 * static_cast<rlim_t>(commands);
  rlimit limit{};
  if (::getrlimit(RLIMIT_NOFILE, &limit) != 0 || limit.rlim_cur >= needed) return {};
  limit.rlim_cur = needed;
  if (::setrlimit(RLIMIT_NOFILE, &limit) == 0) return {};
  return failed(ExitCode::kUsage,
                fmt::format("--jobs {} needs {} open files; raise `ulimit -n`", commands, needed));
}

class JobWorker {
 public:
  JobWorker(Io& io, const kafka_client::ClientRef& client, const kafka_client::Wanted& wanted,
            const WorkOptions& options, RulesOfQueues rules)
      : io_(io),
        loop_(client->loop()),
        wanted_(wanted),
        options_(options),
        source_(client, wanted, [this](const coro::Problem& problem) { name_outage(problem); }),
        end_(*client, io.err),
        writer_(io, options.format, options.json),
        decoder_(*client, io.err, options.decodes),
        changed_(loop_),
        log_(io.err, wanted, options, std::move(rules)),
        missing_(options.missing_command_wait_ms),
        control_{[this] { return is_stopping(); }, [this](const HeldJob& held) { note_stuck(held); },
                 coro::Signal(loop_)},
        following_rules_(log_.follow_rules(*client)) {}

  coro::Task<> run() {
    if (options_.exit_at_end)
      for (const kafka_client::Wanted::Queue& queue : wanted_.queues) co_await end_.add(queue.name);
    co_await source_.open(std::getenv("KONTIKI_SHARE_SESSIONS") != nullptr);
    catch_stop_signals(options_.exec.empty() ? 1 : 2);
    log_.started();
    const coro::Task<> aborting = abort_at_second_signal();
    const coro::Task<> taking = take_until_stopped();
    const auto taken = co_await attempt(taking);
    is_stopped_ = true;
    // A settled job counts for a moment beside the next job of its command.
    if (stop_signals() > 0) log_.stopping(std::min(running_, static_cast<std::uint64_t>(options_.jobs)));
    while (running_ > control_.stuck && !is_out_of_time_) co_await changed_.wait();
    // The verdicts that still wait give up now, and say so.
    if (is_out_of_time_) co_await loop_.pause(kInterruptCheckUs);
    jobs_.clear();
    if (!is_out_of_time_) co_await source_.close();
    log_.stopped();
    if (!taken) co_await unexpected(taken.error());
  }

  // Of this machine, not of the cluster.
  const Outcome<void>& local_outcome() const { return local_outcome_; }

 private:
  bool is_stopping() const { return is_stopped_ || stop_signals() > 0 || !local_outcome_; }
  bool has_count() const { return options_.count > 0 && taken_ >= options_.count; }

  // A command gets one job, and no job waits in the worker, so that the rest stay free for other workers.
  std::int32_t room() const {
    const auto all = static_cast<std::uint64_t>(options_.exec.empty() ? kWrittenAtOnceMax : options_.jobs);
    return static_cast<std::int32_t>(std::min(all - std::min(all, running_), left_to_count()));
  }
  std::uint64_t left_to_count() const {
    return options_.count == 0 ? UINT64_MAX : options_.count - std::min(options_.count, taken_ + asked_);
  }

  coro::Task<> abort_at_second_signal() {
    while (stop_signals() < 2) co_await loop_.pause(kInterruptCheckUs);
    control_.abort.notify();
    co_await loop_.pause(kAbortUs);
    is_out_of_time_ = true;
    changed_.notify();
  }

  void note_stuck(const HeldJob& held) {
    log_.stuck(held);
    if (std::cmp_greater_equal(control_.stuck, options_.jobs))
      local_outcome_ =
          failed(ExitCode::kInputOutput,
                 "all commands of this worker are stuck; check whether they wait for a disk or run as "
                 "another user, and start the worker again");
    changed_.notify();
  }

  // Waits for `task`, but only for `grace_us` more once `is_ending` holds. Returns whether the task is done.
  template <class T, class Ending>
  coro::Task<bool> outlast(coro::Task<T>& task, std::int64_t grace_us, Ending is_ending) {
    task.when_done([this] { changed_.notify(); });
    for (std::int64_t deadline_us = INT64_MAX;
         !task.is_done() && !is_out_of_time_ && loop_.now_us() < deadline_us;) {
      if (is_ending()) deadline_us = std::min(deadline_us, loop_.now_us() + grace_us);
      co_await changed_.wait_until(loop_.now_us() + kInterruptCheckUs);
    }
    co_return task.is_done();
  }

  coro::Task<> take_until_stopped() {
    served_us_ = busy_us_ = checked_us_ = loop_.now_us();
    while (!is_stopping() && (!has_count() || running_ > control_.stuck)) {
      std::erase_if(jobs_, [](const coro::Task<>& one) { return one.is_done(); });
      if (running_ > 0) busy_us_ = served_us_ = loop_.now_us();
      if (room() == 0 || loop_.now_us() < paused_until_us_) {
        co_await changed_.wait_until(loop_.now_us() + kInterruptCheckUs);
        continue;
      }
      const coro::Task<> step = take_once();
      const auto stepped = co_await attempt(step);
      if (stepped) {
        served_us_ = loop_.now_us();
        control_.outage.reset();
        continue;
      }
      if (!kafka_client::is_worth_waiting(stepped.error())) co_await unexpected(stepped.error());
      paused_until_us_ = std::max(paused_until_us_, loop_.now_us() + kInterruptCheckUs);
      if (loop_.now_us() - served_us_ >= kafka_client::JobSource::kQuietOutageUs)
        name_outage(stepped.error());
    }
  }

  void name_outage(const coro::Problem& problem) {
    if (!std::exchange(control_.outage, problem.message)) log_.waiting(problem.message);
  }

  coro::Task<> take_once() {
    const auto is_ending = [this] { return is_stopping(); };
    const std::int32_t jobs_max = room();
    const LockAge age(loop_);
    coro::Task<kafka_client::Jobs> taking = source_.take(jobs_max);
    asked_ += static_cast<std::size_t>(jobs_max);
    const bool has_answer = co_await outlast(taking, kLastTakeUs, is_ending);
    asked_ -= static_cast<std::size_t>(jobs_max);
    if (!has_answer) co_return;
    const kafka_client::Jobs taken = co_await taking;
    taken_ += taken.jobs.size();
    if (!taken.jobs.empty()) co_await handle(taken, age);

    const bool is_check_due = taken.jobs.empty() || loop_.now_us() - checked_us_ >= kSecondUs;
    if (!options_.exit_at_end || !is_check_due) co_return;
    checked_us_ = loop_.now_us();
    coro::Task<bool> checking = end_.is_reached(checked_us_ - busy_us_);
    const bool has_checked = co_await outlast(checking, 0, is_ending);
    if (has_checked) is_stopped_ = co_await checking;
  }

  coro::Task<> handle(const kafka_client::Jobs& taken, LockAge age) {
    using Kind = kafka_client::Verdict::Kind;
    busy_us_ = loop_.now_us();
    std::vector<records::Decoded> decoded(taken.jobs.size());
    if (options_.decodes) co_await decode(taken, decoded);
    auto next = decoded.begin();
    const bool is_late = is_stopping() && source_.gives_back();
    if (!is_late && !options_.exec.empty()) {
      for (const kafka_client::Job& job : taken.jobs)
        jobs_.push_back(execute({job, taken.queue, taken.lock_ms, age}, std::move(*next++)));
      co_return;
    }
    std::vector<kafka_client::Verdict> verdicts;
    for (const kafka_client::Job& job : taken.jobs) {
      if (!is_late && local_outcome_) local_outcome_ = writer_.write(job.record, *next++);
      verdicts.push_back({job.receipt, Kind::kAccept});
    }
    if (local_outcome_) local_outcome_ = writer_.flush();
    if (is_late || !local_outcome_)
      for (kafka_client::Verdict& verdict : verdicts) {
        verdict.kind = Kind::kGiveBack;
        verdict.keeps_place = true;
      }
    co_await settle(taken.queue, taken.lock_ms, verdicts);
  }

  // Without the registry the jobs go back, so that no command gets bytes in place of JSON.
  coro::Task<> decode(const kafka_client::Jobs& taken, std::vector<records::Decoded>& decoded) {
    for (std::size_t i = 0; i < decoded.size(); ++i) {
      const coro::Task<records::Decoded> decoding = decoder_.decode(taken.jobs[i].record);
      auto one = co_await attempt(decoding);
      if (one) {
        decoded[i] = std::move(*one);
        continue;
      }
      std::vector<kafka_client::Verdict> verdicts;
      for (const kafka_client::Job& job : taken.jobs) {
        verdicts.push_back({job.receipt, kafka_client::Verdict::Kind::kGiveBack});
        verdicts.back().keeps_place = true;
      }
      taken_ -= verdicts.size();
      co_await settle(taken.queue, taken.lock_ms, verdicts);
      co_await unexpected(one.error());
    }
  }

  coro::Task<> execute(HeldJob held, records::Decoded decoded) {
    ++running_;
    const JobCommand command{options_.exec, std::string(writer_.formatted(held.job.record, decoded)),
                             options_.job_timeout_ms, fileno(io_.err), options_.stores_result};
    JobResult result = co_await run_job(loop_, source_, control_, held, command);
    if (result.cannot_run)
      wait_for_command(held, result);
    else if (result.was_started)
      has_ever_run_ = true;
    else
      --taken_;
    obey_own_limits(held.job, result);
    log_.ended(held, result);
    if (result.lacks_reader)
      local_outcome_ = failed(ExitCode::kInputOutput,
                              "nobody reads standard output; send it to a file, and start the worker again");
    if (result.verdict) {
      const std::vector<kafka_client::Verdict> verdicts{*result.verdict};
      if (may_take_next())
        co_await settle_and_take(held, verdicts);
      else
        co_await settle(held.queue, held.lock_ms, verdicts);
    }
    if (result.is_cancelled && source_.gives_back()) co_await unlock_cancelled(held);
    --running_;
    changed_.notify();
  }

  // A cancelled job holds its key and its place under a limit until its lock ends. That also happens without this verdict.
  coro::Task<> unlock_cancelled(const HeldJob& held) {
    const auto always = [] { return true; };
    const std::vector<kafka_client::Verdict> verdicts{
        {held.job.receipt, kafka_client::Verdict::Kind::kGiveBack}};
    auto settling = source_.settle(held.queue, verdicts, patience_us(held.lock_ms));
    co_await outlast(settling, kAbortUs, always);
  }

  // Only take_once() looks whether the backlog has ended.
  bool may_take_next() const {
    const bool is_check_due = options_.exit_at_end && loop_.now_us() - checked_us_ >= kSecondUs;
    return source_.settles_and_takes() && !is_stopping() && !is_check_due && left_to_count() > 0 &&
           loop_.now_us() >= paused_until_us_;
  }

  // One commit ends the job and gives its command the next one. settle() helps if that is slow, or fails.
  coro::Task<> settle_and_take(const HeldJob& held, const std::vector<kafka_client::Verdict>& verdicts) {
    const auto always = [] { return true; };
    const auto is_ending = [this] { return is_stopping(); };
    const auto is_ruled = [](const auto& ruling) { return ruling.has_value(); };
    coro::Task<kafka_client::Rulings> asking = take_next(held.queue, verdicts);
    const bool is_quick = co_await outlast(asking, patience_us(held.lock_ms), always);
    if (is_quick) {
      const auto rulings = asking.outcome();
      if (rulings && std::ranges::all_of(*rulings, is_ruled))
        co_return log_.ruled(held.queue, verdicts, *rulings);
    }
    co_await settle(held.queue, held.lock_ms, verdicts);
    co_await outlast(asking, kLastTakeUs, is_ending);
  }

  coro::Task<kafka_client::Rulings> take_next(std::size_t queue,
                                              const std::vector<kafka_client::Verdict>& verdicts) {
    std::optional<coro::Counted> asked(std::in_place, asked_);
    const LockAge age(loop_);
    const coro::Task<kafka_client::JobSource::Next> asking = source_.settle_and_take(queue, verdicts, 1);
    kafka_client::JobSource::Next next = co_await asking;
    asked.reset();
    if (!next.rulings.empty() && next.rulings.front()) control_.outage.reset();
    taken_ += next.jobs.jobs.size();
    if (!next.jobs.jobs.empty()) co_await handle(next.jobs, age);
    co_return std::move(next.rulings);
  }

  // A command that has run before may be missing for a moment, as during a deployment. Else it is mistyped. A program
  // that the command calls may be missing for some jobs only.
  void wait_for_command(const HeldJob& held, JobResult& result) {
    const bool may_work = has_ever_run_ || (result.was_started && !result.is_command_missing);
    if (may_work && result.was_started && missing_.is_overdue(held, loop_.now_us() / kMillisecondUs)) {
      result.cause += ", and --missing-command-wait is over";
      return;
    }
    kafka_client::Verdict& verdict = result.verdict.emplace(
        kafka_client::Verdict{held.job.receipt, kafka_client::Verdict::Kind::kGiveBack});
    if (may_work && source_.gives_back()) {
      --taken_;
      paused_until_us_ = loop_.now_us() + kMissingCommandWaitMs * kMillisecondUs;
      verdict.ms = 2 * kMissingCommandWaitMs;  // another job comes first, in case this one is the cause
    } else if (result.was_started) {
      local_outcome_ = failed(ExitCode::kUsage,
                              "the shell cannot run the command of --exec; check its name and permissions");
    } else {
      local_outcome_ = failed(ExitCode::kInputOutput, result.cause);
    }
  }

  coro::Task<> settle(std::size_t queue, std::int32_t lock_ms,
                      const std::vector<kafka_client::Verdict>& verdicts) {
    const auto is_ending = [this] { return is_stopping() || has_count(); };
    auto settling = source_.settle(queue, verdicts, patience_us(lock_ms));
    const bool has_answer = co_await outlast(settling, kLastVerdictUs, is_ending);
    const char* other_cause = is_out_of_time_ ? "A second signal has ended the wait." : "No leader answers.";
    std::vector<coro::Outcome<kafka_client::Ruling>> rulings{
        coro::refuse(coro::Code::kUnavailable, control_.outage.value_or(other_cause))};
    if (has_answer) {
      rulings = co_await settling;
      control_.outage.reset();
    }
    log_.ruled(queue, verdicts, rulings);
  }

  Io& io_;
  const coro::Loop& loop_;
  const kafka_client::Wanted& wanted_;
  const WorkOptions& options_;
  kafka_client::JobSource source_;
  BacklogEnd end_;
  MessageWriter writer_;
  MessageDecoder decoder_;
  coro::Signal changed_;
  WorkerLog log_;
  MissingCommands missing_;
  RunControl control_;
  const coro::Task<> following_rules_;

  std::uint64_t taken_ = 0;
  std::size_t asked_ = 0;      // jobs that the takes under way may bring
  std::uint64_t running_ = 0;  // jobs between their take and their ruling
  std::int64_t paused_until_us_ = 0;
  std::int64_t served_us_ = 0;   // when the cluster last answered
  std::int64_t busy_us_ = 0;     // when the worker last had a job
  std::int64_t checked_us_ = 0;  // when it last asked `end_`
  bool has_ever_run_ = false;
  bool is_stopped_ = false;
  bool is_out_of_time_ = false;  // it waits for no broker and no command any more
  Outcome<void> local_outcome_;
  std::list<coro::Task<>> jobs_;  // the running ones, and those that have ended since the last take
};

}  // namespace

void add_job_flags(Syntax command, cli::Flag exec, WorkOptions& options) {
  command
      .number("-j,--jobs N", options.jobs, 1, kCommandsAtOnceMax,
              "run this many commands at once (default: 1)")
      .needs(exec);
  command
      .duration(
          "--job-timeout DURATION", options.job_timeout_ms,
          "end a command that runs longer, by SIGTERM and 5 s later by SIGKILL; it counts as a failed try")
      .needs(exec);
  command
      .duration("--missing-command-wait DURATION", options.missing_command_wait_ms,
                "for so long, the exit codes 126 and 127 cost a job no try (default: 15m)")
      .needs(exec);
  const auto take_lock = [&options](const std::string& text) -> Syntax::Taken {
    const auto ms = cli::parse_duration_ms(text, 1000);
    if (!ms) return unexpected(ms.error());
    if (*ms < kJobLockMsMin || *ms > kafka_client::kLockMsMax)
      return unexpected(fmt::format("must be from 1s to 12h, not '{}'", text));
    options.lock_ms = static_cast<std::int32_t>(*ms);
    return {};
  };
  command
      .on_value(
          "--lock DURATION", take_lock,
          "the job of a worker that hangs or is cut off goes to another after this time (default: the queue's)")
      .needs(exec);
}

Outcome<void> work_on_queues(Io& io, Session& session, std::vector<kafka_client::Wanted::Queue> queues,
                             const WorkOptions& options) {
  kafka_client::Wanted wanted;
  wanted.queues = std::move(queues);
  wanted.lock_ms = options.lock_ms;
  RulesOfQueues rules(wanted.queues.size());
  for (std::size_t i = 0; i < rules.size() && !options.exec.empty(); ++i) {
    const auto read =
        session.run(kafka_client::rules_of_topic(session.client(), wanted.queues[i].name.topic));
    if (!read) return unexpected(read.error());
    rules[i] = *read;
    // SQS allows a lock of 0. Such a lock would end before its first renewal.
    if (!wanted.lock_ms && rules[i] && rules[i]->lock_ms < kJobLockMsMin)
      wanted.lock_ms = metadata::QueueRules().lock_ms;
  }
  if (auto made = make_room_for(options.jobs); !made) return made;
  JobWorker worker(io, session.shared_client(), wanted, options, std::move(rules));
  const Outcome<void> done = session.run(worker.run());
  if (!options.exec.empty() && stop_signals() > 1) end_by_stop_signal();
  return done ? worker.local_outcome() : done;
}

}  // namespace kontiki::commands
