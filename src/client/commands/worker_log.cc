#include "client/commands/worker_log.h"

#include "cli/notice.h"
#include "remote/jobs/new_group.h"

#include <fmt/format.h>

#include <string>
#include <utility>

namespace kontiki::client {

WorkerLog::WorkerLog(std::FILE* err, const remote::Wanted& wanted, const WorkOptions& options,
                     RulesOfQueues rules)
    : err_(err), wanted_(wanted), options_(options), rules_(std::move(rules)) {}

tasks::Task<> WorkerLog::follow_rules(remote::Client& client) {
  while (true) {
    co_await client.loop().pause(tasks::kMinuteUs);
    for (std::size_t i = 0; i < rules_.size(); ++i) {
      if (!rules_[i]) continue;
      const auto reading = remote::rules_of_topic(client, wanted_.queues[i].name.topic);
      const auto rules = co_await attempt(reading);
      if (rules) rules_[i] = *rules;  // the takes report an outage
    }
  }
}

// A run that ends by itself stays silent while all goes well, since cron mails every line.
bool WorkerLog::is_service() const {
  return !options_.exec.empty() && options_.count == 0 && !options_.exit_at_end;
}

void WorkerLog::started() const {
  if (!is_service()) return;
  std::string names;
  for (const remote::Wanted::Queue& queue : wanted_.queues) names += fmt::format("'{}', ", queue.name.topic);
  cli::print_notice(err_, "kontiki: the worker has started on {}with --jobs {}\n", names, options_.jobs);
}

void WorkerLog::stopping(std::uint64_t running) const {
  if (running == 0) return;
  cli::print_notice(err_, "kontiki: waiting for {} running job{}; a second signal kills {}\n", running,
                    running == 1 ? "" : "s", running == 1 ? "it" : "them");
}

void WorkerLog::stopped() const {
  if (is_service()) cli::print_notice(err_, "kontiki: the worker has stopped\n");
}

void WorkerLog::ended(const HeldJob& held, const JobResult& result) const {
  using Kind = remote::Verdict::Kind;
  if (result.cause.empty()) return;
  if (!result.verdict)
    return print_job(result.was_started ? "killed the command of" : "did not start", held, result.cause);
  const auto& rules = rules_[held.queue];
  const bool dies = result.verdict->kind == Kind::kRelease && rules &&
                    rules->tries != metadata::kUnlimitedTries && held.job.receipt.deliveries >= rules->tries;
  print_job(result.verdict->kind == Kind::kReject ? "rejected" : "released", held,
            dies ? result.cause + "; that was its last try" : result.cause);
}

void WorkerLog::stuck(const HeldJob& held) const {
  print_job("cannot end the command of", held, "it still runs after SIGKILL");
}

void WorkerLog::print_job(std::string_view done, const HeldJob& held, std::string_view cause) const {
  const std::string of_queue =
      wanted_.queues.size() > 1 ? fmt::format(" of '{}'", held.job.record.topic) : "";
  cli::print_notice(err_, "kontiki: {} offset {} of partition {}{}: {}\n", done, held.job.receipt.offset,
                    held.job.receipt.partition, of_queue, cause);
}

void WorkerLog::ruled(std::size_t queue, const std::vector<remote::Verdict>& verdicts,
                      const remote::Rulings& rulings) const {
  for (std::size_t i = 0; i < rulings.size(); ++i) {
    const tasks::Outcome<> done = rulings[i] ? remote::check(*rulings[i]) : unexpected(rulings[i].error());
    if (done) continue;
    cli::print_notice(
        err_,
        "kontiki: cannot acknowledge offset {} in partition {} of topic '{}', so the message may be delivered again. {}\n",
        verdicts[i].receipt.offset, verdicts[i].receipt.partition, wanted_.queues[queue].name.topic,
        done.error().message);
    break;
  }
}

}  // namespace kontiki::client
