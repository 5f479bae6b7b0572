#include "commands/queues/queue_work.h"

#include "cli/notice.h"
#include "commands/common/common_flags.h"
#include "commands/workers/job_worker.h"
#include "kafka_client/jobs/queues.h"

#include <fmt/format.h>

#include <algorithm>
#include <charconv>

namespace kontiki::commands {
namespace {

constexpr std::int32_t kQueueWeightMax = 1000;

struct QueueWorkOptions {
  std::vector<kafka_client::Wanted::Queue> queues = {};
  WorkOptions work = {};
};

// NAME or NAME:WEIGHT.
Syntax::Taken add_wanted_queue(std::vector<kafka_client::Wanted::Queue>& queues, const std::string& text) {
  const std::size_t colon = text.find(':');
  const std::string name = text.substr(0, colon);
  std::int32_t weight = 0;
  if (colon != std::string::npos) {
    const auto [end, error] = std::from_chars(text.data() + colon + 1, text.data() + text.size(), weight);
    if (error != std::errc{} || end != text.data() + text.size() || weight < 1 || weight > kQueueWeightMax)
      return unexpected(fmt::format("must be NAME or NAME:WEIGHT, with a weight from 1 to {}, not '{}'",
                                    kQueueWeightMax, text));
  }
  if (std::ranges::any_of(queues, [&](const auto& one) { return one.name.topic == name; }))
    return unexpected(fmt::format("names '{}' twice", name));
  queues.push_back({{name, name}, weight});
  return {};
}

// It runs beside the worker, and after its first takes, so that a missing leader or right holds back no job.
coro::Task<> name_copied_queues(Io& io, kafka_client::Client& client,
                                std::vector<kafka_client::Queue> queues) {
  co_await client.loop().pause(2 * coro::kSecondUs);
  for (kafka_client::Queue& queue : queues)
    queue.rules.dead_letter_topic.clear();  // a worker needs no right to it
  const auto counting = kafka_client::count_jobs(client, queues);
  const std::vector<kafka_client::JobCounts> counts = co_await counting;
  for (std::size_t i = 0; i < counts.size(); ++i)
    if (counts[i].is_copy)
      cli::print_notice(
          io.err,
          "kontiki: queue '{}' is a mirror's copy, and hands out no job until `kontiki mirror promote`\n",
          queues[i].name);
}

Outcome<void> run_queue_work(Io& io, Session& session, const QueueWorkOptions& options) {
  if (auto checked = check_format(options.work.format); !checked) return checked;
  std::vector<kafka_client::Wanted::Queue> queues = options.queues;
  const bool has_weights = std::ranges::any_of(queues, [](const auto& one) { return one.weight > 0; });
  std::vector<kafka_client::Queue> found;
  for (kafka_client::Wanted::Queue& one : queues) {
    if (has_weights) one.weight = std::max(one.weight, 1);
    const auto queue = session.run(kafka_client::find_queue(session.client(), one.name.topic));
    if (!queue) return unexpected(queue.error());
    if (options.work.stores_result && queue->rules.results_ms == 0)
      cli::print_notice(
          io.err,
          "kontiki: queue '{0}' keeps no results, so only the parents of child jobs get the output; "
          "`kontiki queue alter {0} --results 1d` keeps it for all jobs\n",
          queue->name);
    if (queue->rules.is_paused)
      cli::print_notice(io.err, "kontiki: queue '{0}' is paused; `kontiki queue resume {0}` ends that\n",
                        queue->name);
    found.push_back(*queue);
  }
  const coro::Task<> naming = name_copied_queues(io, session.client(), std::move(found));
  return work_on_queues(io, session, std::move(queues), options.work);
}

}  // namespace

void add_queue_work_command(Syntax queue) {
  const Syntax command = queue.command("work", "Run a command for each job",
                                       "kontiki queue work jobs --exec ./work.sh\n"
                                       "kontiki queue work jobs --exec ./work.sh --jobs 8 --job-timeout 10m\n"
                                       "kontiki queue work urgent:3 normal:1 --exec ./work.sh");
  auto& options = runs_connected(command, run_queue_work);
  command
      .on_value(
          "QUEUE", [&options](const std::string& text) { return add_wanted_queue(options.queues, text); },
          "a queue is served while those before it are empty; with NAME:WEIGHT, all are served in that proportion")
      .comma_separated()
      .required();
  const auto exec =
      command
          .name(
              "--exec COMMAND", options.work.exec,
              "run this shell command with each job as its input; exit code 0 accepts, 65 rejects, others try again")
          .required();
  add_job_flags(command, exec, options.work);
  command.boolean("--result", options.work.stores_result,
                  "store the standard output of the command as the result of its job");
  command.number("-n,--count N", options.work.count, 1, Syntax::kLongMax,
                 "stop after this many runs of the command");
  command.boolean("-e,--exit-at-end", options.work.exit_at_end,
                  "stop when the jobs that exist at the start are finished, except those with a long delay");
  command.text("-f,--format FORMAT", options.work.format, kFormatHelp);
  command.json(options.work.json);
}

}  // namespace kontiki::commands
