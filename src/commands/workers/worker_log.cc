#include "commands/workers/worker_log.h"

#include "base/printable.h"
#include "base/utf8.h"
#include "cli/notice.h"
#include "commands/terminal/job_process.h"
#include "kafka/job_headers.h"
#include "kafka_client/jobs/new_group.h"
#include "model/time_headers.h"

#include <fmt/format.h>

#include <string>
#include <utility>

namespace kontiki::commands {
namespace {

// Such as " (job 'order-17')". A job without a delivery id goes by its unique id.
std::string logged_id_of(const kafka_client::Job& job) {
  constexpr std::size_t kShownBytesMax = 256;
  std::optional<std::string_view> id;
  for (const std::string_view wanted : {kafka::kUniqueIdHeader, kDeliveryIdHeader})
    for (const auto& [name, value] : job.record.headers)
      if (name == wanted) id = value;
  return id ? fmt::format(" (job '{}')", printable(short_text(*id, kShownBytesMax))) : "";
}

std::string_view logged_verb_of(kafka_client::Verdict::Kind kind) {
  using enum kafka_client::Verdict::Kind;
  if (kind == kAccept) return "accepted";
  if (kind == kGiveBack) return "gave back";
  return kind == kReject ? "rejected" : "released";
}

}  // namespace

WorkerLog::WorkerLog(std::FILE* err, const kafka_client::Wanted& wanted, const WorkOptions& options,
                     RulesOfQueues rules)
    : err_(err), wanted_(wanted), options_(options), rules_(std::move(rules)) {}

coro::Task<> WorkerLog::follow_rules(kafka_client::Client& client) {
  while (true) {
    co_await client.loop().pause(coro::kMinuteUs);
    for (std::size_t i = 0; i < rules_.size(); ++i) {
      if (!rules_[i]) continue;
      const auto reading = kafka_client::rules_of_topic(client, wanted_.queues[i].name.topic);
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
  for (const kafka_client::Wanted::Queue& queue : wanted_.queues)
    names += fmt::format("'{}', ", queue.name.topic);
  print(fmt::format("the worker has started on {}with --jobs {}", names, options_.jobs));
}

void WorkerLog::stopping(std::uint64_t running) const {
  if (running == 0) return;
  print(fmt::format("waiting for {} running job{}; a second signal kills {}", running,
                    running == 1 ? "" : "s", running == 1 ? "it" : "them"));
}

void WorkerLog::stopped() const {
  if (is_service()) print("the worker has stopped");
}

void WorkerLog::waiting(std::string_view cause) const {
  print(fmt::format("still waiting: {}", cause));
}

void WorkerLog::warn_of_hidden_key(const HeldJob& held) {
  if (options_.exec.empty() || fits_key_variable(held.job.record.key.value_or(""))) return;
  if (!std::exchange(has_warned_of_key_, true))
    print_job(
        "warning: KONTIKI_KEY is empty for", held,
        "a variable cannot hold a zero byte or more than 64 KiB; --json gives the command the whole key");
}

void WorkerLog::ended(const HeldJob& held, const JobResult& result) {
  using Kind = kafka_client::Verdict::Kind;
  warn_of_hidden_key(held);
  if (result.cause.empty()) return;
  if (result.is_cancelled) return print_job("ended the command of", held, result.cause);
  if (!result.verdict)
    return print_job(result.was_started ? "killed the command of" : "did not start", held, result.cause);
  const auto& rules = rules_[held.queue];
  const bool dies = result.verdict->kind == Kind::kRelease &&
                    held.job.is_last_try.value_or(rules && rules->tries != metadata::kUnlimitedTries &&
                                                  held.job.receipt.deliveries >= rules->tries);
  print_job(logged_verb_of(result.verdict->kind), held,
            dies ? result.cause + "; that was its last try" : result.cause);
}

void WorkerLog::stuck(const HeldJob& held) const {
  print_job("cannot end the command of", held, "it still runs after SIGKILL");
}

void WorkerLog::print(std::string_view line) const {
  cli::print_notice(err_, "{}kontiki: {}\n", JobProcess::end_open_line(), line);
}

void WorkerLog::print_job(std::string_view done, const HeldJob& held, std::string_view cause) const {
  const std::string of_queue =
      wanted_.queues.size() > 1 ? fmt::format(" of '{}'", held.job.record.topic) : "";
  print(fmt::format("{} offset {} of partition {}{}{}: {}", done, held.job.receipt.offset,
                    held.job.receipt.partition, of_queue, logged_id_of(held.job), cause));
}

void WorkerLog::ruled(std::size_t queue, const std::vector<kafka_client::Verdict>& verdicts,
                      const kafka_client::Rulings& rulings) const {
  for (std::size_t i = 0; i < rulings.size(); ++i) {
    const coro::Outcome<> done =
        rulings[i] ? kafka_client::check(*rulings[i]) : unexpected(rulings[i].error());
    if (done) continue;
    print(fmt::format(
        "cannot acknowledge offset {} in partition {} of topic '{}', so the message may be delivered again. {}",
        verdicts[i].receipt.offset, verdicts[i].receipt.partition, wanted_.queues[queue].name.topic,
        done.error().message));
    break;
  }
}

}  // namespace kontiki::commands
