// `kontiki queue`: creates, lists, describes, alters, purges, pauses, resumes and deletes queues.
#include "base/limits.h"
#include "base/printable.h"
#include "cli/controls.h"
#include "cli/units.h"
#include "commands/common/client_commands.h"
#include "commands/common/idle_warnings.h"
#include "commands/common/warn.h"
#include "commands/queues/queue_flags.h"
#include "commands/queues/queue_job.h"
#include "commands/queues/queue_job_batch.h"
#include "commands/queues/queue_rule_text.h"
#include "commands/queues/queue_work.h"
#include "commands/terminal/shared.h"
#include "kafka_client/jobs/key_order.h"
#include "kafka_client/jobs/purge.h"
#include "kafka_client/jobs/queue_json.h"
#include "kafka_client/jobs/schedules.h"

#include <fmt/format.h>

#include <string>
#include <vector>

namespace kontiki::commands {
namespace {

struct QueueOptions {
  std::string name;
  QueueFlags flags;
  std::int16_t replication_factor = -1;
  bool adopts = false;
  bool is_forced = false;
  bool names_only = false;
  bool json = false;
};

template <class T>
Outcome<T> run_on_queue(Session& session, const coro::Task<T>& task, std::string_view verb,
                        const QueueOptions& options) {
  auto outcome = session.run(task, fmt::format("{} queue '{}'", verb, options.name));
  if (!outcome) return unexpected(with_setting_hint(outcome.error(), options.flags.settings));
  return outcome;
}

std::string age_of_jobs(const kafka_client::JobCounts& counts) {
  return counts.ready > 0 ? cli::duration_text(counts.oldest_ready_ms / 1000 * 1000) : "-";
}

void print_rules(Io& io, const kafka_client::Queue& queue) {
  const auto line = [&](std::string_view name, const std::string& value) {
    fmt::print(io.out, "  {:<13} {}\n", name, value);
  };
  line("partitions", std::to_string(queue.partitions));
  for (const metadata::QueueRule& rule : metadata::queue_rule_table())
    if (is_worth_showing(rule, queue.rules)) line(rule_label(rule), rule_text(rule, queue));
}

Outcome<void> print_change(Io& io, const Outcome<kafka_client::Queue>& queue, std::string_view verb,
                           bool as_json) {
  if (!queue) return unexpected(queue.error());
  if (as_json) {
    print_json(io.out, kafka_client::queue_json(*queue));
    return {};
  }
  fmt::print(io.out, "{} queue {}\n", verb, queue->name);
  print_rules(io, *queue);
  return {};
}

void warn_of_idle_rules(Io& io, Session& session, const std::string& name,
                        const kafka_client::QueueChange& change) {
  auto settings = kafka_client::settings_of(change);
  if (!settings) return;
  settings->emplace(metadata::kQueueEnable, "true");
  warn_of_idle_settings(io, session, kafka_client::SettingsOf::kTopic, name, *settings);
}

Outcome<void> run_queue_create(Io& io, Session& session, const QueueOptions& options) {
  const auto change = options.flags.change();
  if (!change) return unexpected(change.error());
  const kafka_client::NewQueue wanted{options.name, *change, options.replication_factor, options.adopts};
  const auto warning = session.wait(kafka_client::new_queue_warning(session.client(), wanted));
  const auto queue =
      run_on_queue(session, kafka_client::create_queue(session.client(), wanted), "create", options);
  if (queue) print_warning(io, warning);
  if (queue) warn_of_idle_rules(io, session, options.name, *change);
  return print_change(io, queue, "created", options.json);
}

Outcome<void> run_queue_alter(Io& io, Session& session, const QueueOptions& options) {
  const auto change = options.flags.change();
  if (!change) return unexpected(change.error());
  const auto settings = kafka_client::settings_of(*change);
  if (settings && settings->empty() && !change->partitions)
    return failed(ExitCode::kUsage, "nothing to change; see `kontiki queue alter --help`");
  const kafka_client::SettingChanges rules = settings.value_or(change->settings);
  const auto warning = session.run(kafka_client::guard_key_order(session.client(), options.name, rules),
                                   fmt::format("alter queue '{}'", options.name));
  if (!warning) return unexpected(warning.error());
  print_warning(io, *warning);
  if (settings)
    print_warning(io, session.wait(kafka_client::fifo_warning(session.client(), options.name, *settings)));
  const auto queue = run_on_queue(session, kafka_client::alter_queue(session.client(), options.name, *change),
                                  "alter", options);
  if (queue) warn_of_idle_rules(io, session, options.name, *change);
  return print_change(io, queue, "altered", options.json);
}

template <bool kPauses>
Outcome<void> run_queue_pause(Io& io, Session& session, const QueueOptions& options) {
  const auto queue = run_on_queue(session, kafka_client::set_paused(session.client(), options.name, kPauses),
                                  kPauses ? "pause" : "resume", options);
  if (!queue || options.json) return print_change(io, queue, "", true);
  fmt::print(io.out, "{} queue {}\n", kPauses ? "paused" : "resumed", options.name);
  return {};
}

Outcome<void> run_queue_list(Io& io, Session& session, const QueueOptions& options) {
  const auto queues = session.run(kafka_client::find_queues(session.client()), "list the queues");
  if (!queues) return unexpected(queues.error());
  if (options.names_only) {
    for (const kafka_client::Queue& queue : *queues) fmt::print(io.out, "{}\n", queue.name);
    return {};
  }
  const auto counts = session.run(kafka_client::count_jobs(session.client(), *queues), "count the jobs");
  if (!counts) return unexpected(counts.error());
  Table table({"queue", "ready", "locked", "waiting", "dead", "oldest ready", "state"});
  json::array rows;
  for (std::size_t i = 0; i < queues->size(); ++i) {
    const kafka_client::Queue& queue = (*queues)[i];
    const kafka_client::JobCounts& jobs = (*counts)[i];
    rows.push_back(kafka_client::queue_json(queue, jobs));
    table.add({queue.name, number_text(jobs.ready), number_text(jobs.locked), number_text(jobs.waiting),
               number_text(jobs.dead), age_of_jobs(jobs),
               jobs.is_copy                             ? "copy"
               : queue.rules.is_paused                  ? "paused"
               : jobs.limited_by != BindingLimit::kNone ? "limited"
                                                        : "running"});
  }
  print_rows(io.out, options.json, rows, table, "no queues; `kontiki queue create NAME` makes one");
  return {};
}

Outcome<void> run_queue_describe(Io& io, Session& session, const QueueOptions& options) {
  const auto report = run_on_queue(session, kafka_client::describe_queue(session.client(), options.name),
                                   "describe", options);
  if (!report) return unexpected(report.error());
  if (options.json) {
    print_json(io.out, kafka_client::queue_json(*report));
    return {};
  }
  const kafka_client::JobCounts& jobs = report->counts;
  fmt::print(io.out, "{}: {} ready, {} locked, {} waiting ({} of them delayed), {} dead\n", options.name,
             jobs.ready, jobs.locked, jobs.waiting, jobs.delayed, number_text(jobs.dead));
  if (jobs.retrying() > 0)
    fmt::print(
        io.out,
        "  retrying      {} of the waiting jobs; `kontiki queue job count {} --state retrying` shows their errors\n",
        jobs.retrying(), options.name);
  const auto print_waits = [&](std::string_view label, std::int64_t count, std::string_view why) {
    if (count > 0)
      fmt::print(io.out, "  {:<13} {} of the waiting jobs; `kontiki queue job list {} --why {}` shows them\n",
                 label, count, options.name, why);
  };
  print_waits("followers", jobs.followers, "batch");
  print_waits("sleeping", jobs.sleeping, "sleep");
  print_waits("need a signal", jobs.awaiting_signal, "signal");
  print_waits("parents", jobs.awaiting_children, "children");
  if (jobs.is_copy)
    fmt::print(io.out, "it is a mirror's copy, and hands out no job until `kontiki mirror promote`\n");
  print_rules(io, report->queue);
  if (report->keep_ms)
    fmt::print(io.out, "  keep          {}\n",
               *report->keep_ms < 0 ? "forever" : cli::duration_text(*report->keep_ms));
  constexpr std::string_view kLoss =
      "  unfinished    deleted beyond {}, because retention.unfinished=false\n";
  if (report->unfinished_ms >= 0) fmt::print(io.out, kLoss, cli::duration_text(report->unfinished_ms));
  if (report->unfinished_bytes >= 0) fmt::print(io.out, kLoss, cli::size_text(report->unfinished_bytes));
  if (jobs.ready > 0) fmt::print(io.out, "  oldest ready  {}\n", age_of_jobs(jobs));
  const metadata::QueueRules& rules = report->queue.rules;
  if (jobs.limited_by == BindingLimit::kRate)
    fmt::print(io.out, "the limit binds: the rate of {} holds ready jobs back\n", job_rate_text(rules.rate));
  if (jobs.limited_by == BindingLimit::kConcurrency)
    fmt::print(io.out, "the limit binds: the concurrency of {} holds ready jobs back\n", rules.concurrency);
  if (const auto& key = jobs.blocking_key)
    fmt::print(io.out, "the key '{}' holds up {} in partition {}\n",
               cli::without_controls(kontiki::printable(key->key)),
               count_of(static_cast<std::size_t>(key->jobs), "job"), key->partition);
  return {};
}

Outcome<void> run_queue_purge(Io& io, Session& session, const QueueOptions& options) {
  const auto purge = [&](const kafka_client::PurgeChoice& choice) {
    return run_on_queue(session, kafka_client::purge_queue(session.client(), options.name, choice), "purge",
                        options);
  };
  const auto jobs_of = [&](const kafka_client::Purged& purged) {
    return fmt::format("{} of queue {}", count_of(static_cast<std::size_t>(purged.jobs), "job"),
                       options.name);
  };
  const auto preview = purge({.is_dry_run = true});
  if (!preview) return unexpected(preview.error());
  if (auto confirmed = confirm(io, (preview->cancels ? "cancel " : "delete ") + jobs_of(*preview));
      !confirmed)
    return confirmed;
  const auto purged = purge({.ends = preview->ends});
  if (!purged) return unexpected(purged.error());
  if (options.json)
    print_json(io.out, {{"name", options.name}, {"purged", purged->jobs}});
  else
    fmt::print(io.out, "{} {}\n", purged->cancels ? "cancelled" : "deleted", jobs_of(*purged));
  return {};
}

Outcome<void> run_queue_delete(Io& io, Session& session, const QueueOptions& options) {
  print_warning(io, session.wait(kafka_client::schedules_warning(session.client(), options.name)));
  const std::vector<std::string> topics(1, options.name);
  print_warning(io, session.wait(kafka_client::readers_warning(session.client(), topics)));
  if (auto confirmed = confirm(io, "delete queue " + options.name); !confirmed) return confirmed;
  auto deleted =
      run_on_queue(session, kafka_client::delete_queue(session.client(), options.name, options.is_forced),
                   "delete", options);
  if (!deleted) return deleted;
  if (options.json)
    print_json(io.out, json::object{{"name", options.name}});
  else
    fmt::print(io.out, "deleted queue {}\n", options.name);
  return {};
}

QueueOptions& runs_on_queue(Syntax command, Outcome<void> (*run)(Io&, Session&, const QueueOptions&)) {
  QueueOptions& options = runs_connected(command, run);
  command.name("QUEUE", options.name, "name of the queue").required();
  command.json(options.json);
  return options;
}

}  // namespace

void add_queue_commands(Syntax kontiki) {
  const Syntax queue =
      kontiki.family("queue", "Create, list, work off, purge, pause and delete queues of jobs");
  const Syntax create = queue.command(
      "create", "Create a queue with its group and its dead letters",
      "kontiki queue create jobs\nkontiki queue create mail --tries 10 --backoff 10s..1h --ordered\n"
      "kontiki queue create sms --rate 100/s --concurrency 20 --key-rate 5/s --key-concurrency 2 --fair\n"
      "kontiki queue create orders --adopt");
  QueueOptions& creating = runs_on_queue(create, run_queue_create);
  add_queue_flags(create, creating.flags);
  const auto adopt = create.boolean(
      "--adopt", creating.adopts,
      "make an existing topic a queue; its messages become jobs, and its retention counts for finished ones");
  create
      .number("-r,--replication-factor N", creating.replication_factor, 1, limits::kReplicasMax,
              "replicas of each partition (default: the brokers' default)")
      .excludes(adopt);

  add_queue_work_command(queue);
  add_queue_job_commands(queue);
  add_queue_batch_command(queue);

  const Syntax list = queue.command("list", "List all queues with their ready, locked, waiting and dead jobs",
                                    "kontiki queue list\nkontiki queue list --json");
  QueueOptions& listing = runs_connected(list, run_queue_list);
  list.json(listing.json);
  list.boolean("--names", listing.names_only, "write only the names");
  runs_on_queue(
      queue.command("describe", "Show the jobs and the settings of a queue", "kontiki queue describe jobs"),
      run_queue_describe);

  const Syntax alter = queue.command(
      "alter", "Change settings of a queue",
      "kontiki queue alter jobs --tries unlimited --backoff 10m\nkontiki queue alter jobs --keep 7d");
  add_queue_flags(alter, runs_on_queue(alter, run_queue_alter).flags);

  const Syntax purge =
      queue.command("purge", "Delete the ready, locked and waiting jobs of a queue; dead letters stay",
                    "kontiki queue purge jobs");
  runs_on_queue(purge, run_queue_purge);
  add_yes_flag(purge);
  runs_on_queue(queue.command("pause", "Stop handing out jobs; the queue still takes new ones",
                              "kontiki queue pause jobs"),
                run_queue_pause<true>);
  runs_on_queue(queue.command("resume", "Hand out jobs again", "kontiki queue resume jobs"),
                run_queue_pause<false>);

  const Syntax remove =
      queue.command("delete", "Delete an empty queue with its group and its dead-letter topic",
                    "kontiki queue delete jobs\nkontiki queue delete jobs --force");
  remove.boolean("--force", runs_on_queue(remove, run_queue_delete).is_forced,
                 "also delete unfinished jobs and dead letters");
  add_yes_flag(remove);
}

}  // namespace kontiki::commands
