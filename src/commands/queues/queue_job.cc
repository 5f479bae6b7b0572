// `kontiki queue job`: lists, shows, cancels and runs single jobs. `kontiki queue stats`: the figures of a queue.
#include "commands/queues/queue_job.h"

#include "base/utf8.h"
#include "cli/units.h"
#include "commands/common/common_flags.h"
#include "commands/common/warn.h"
#include "commands/queues/job_steps.h"
#include "commands/queues/job_wait.h"
#include "commands/queues/selected_jobs.h"
#include "commands/terminal/shared.h"
#include "kafka/dead_letter.h"
#include "kafka_client/jobs/earlier_moves.h"
#include "kafka_client/jobs/job_batch_fields.h"
#include "kafka_client/jobs/job_json.h"
#include "kafka_client/steps/delivery.h"
#include "kafka_client/steps/parent_link.h"
#include "kafka_client/steps/shown_steps.h"
#include "kafka_client/steps/signals.h"

#include <fmt/format.h>

#include <algorithm>
#include <ranges>
#include <string>
#include <utility>
#include <vector>

namespace kontiki::commands {
namespace {

constexpr std::size_t kJobCellBytesMax = 40;

struct JobOptions {
  std::string queue;
  std::vector<std::string> ids;
  std::int32_t partition = -1;
  std::vector<std::int64_t> offsets;
  kafka_client::JobSelection selection;
  std::int64_t count = 100;
  std::string cursor;
  std::int64_t timeout_ms = 0;
  kafka_client::JobSignal signal;
  kafka_client::ChildChoice children;
  bool json = false;
};

Outcome<kafka_client::Queue> queue_of_jobs(Session& session, const JobOptions& options) {
  return session.run(kafka_client::find_queue(session.client(), options.queue),
                     fmt::format("find the queue '{}'", options.queue));
}

Outcome<std::vector<kafka_client::JobName>> names_of_jobs(const JobOptions& options,
                                                          const kafka_client::Queue& queue) {
  if (!options.ids.empty() && !options.offsets.empty())
    return failed(ExitCode::kUsage, "name the jobs by their IDs or by --offset, but not by both");
  if (options.ids.empty() && options.offsets.empty())
    return failed(ExitCode::kUsage, "name the job by its ID, or else by --partition and --offset");
  if (!options.offsets.empty() && options.partition < 0 && queue.partitions > 1)
    return failed(ExitCode::kUsage, "the queue has several partitions, so --offset needs --partition");
  std::vector<kafka_client::JobName> names;
  names.reserve(options.ids.size() + options.offsets.size());
  for (const std::string& id : options.ids) names.push_back({.id = id});
  for (const std::int64_t offset : options.offsets)
    names.push_back({.place = {std::max(options.partition, 0), offset}});
  return names;
}

struct NamedJob {
  kafka_client::Queue queue;
  kafka_client::JobName name;
};

Outcome<NamedJob> one_named_job(Session& session, const JobOptions& options) {
  const auto queue = queue_of_jobs(session, options);
  if (!queue) return unexpected(queue.error());
  const auto names = names_of_jobs(options, *queue);
  if (!names) return unexpected(names.error());
  if (names->size() > 1) return failed(ExitCode::kUsage, "name one job");
  return NamedJob{*queue, names->front()};
}

std::string rounded_duration(std::int64_t ms) {
  const std::int64_t unit_ms = ms >= 3'600'000 ? 60'000 : ms >= 1000 ? 1000 : 1;
  return cli::duration_text(std::max<std::int64_t>(ms, 0) / unit_ms * unit_ms);
}

std::string job_cell(std::string_view bytes) {
  const std::string text = short_text(bytes, kJobCellBytesMax);
  return printable(text) + (text.size() < bytes.size() ? "..." : "");
}

std::string job_cell(const std::optional<Slice>& field) {
  return field ? job_cell(field->text()) : "-";
}

// Such as "backoff for 12s", or the worker; empty if there is nothing to add to the state.
std::string job_detail(const kafka_client::QueueJob& job, std::int64_t now_ms) {
  const auto& facts = job.facts;
  std::string detail(facts.why != 0 ? kafka_client::why_text(job) : kafka_client::outcome_text(job));
  if (facts.why == kafka::ListJobsResponse::Job::kBatch)
    detail +=
        " " +
        job_cell(kafka_client::batch_fields_in(kafka_client::header_texts_of(facts)).after.value_or(""));
  if (facts.due_ms >= 0) detail += " for " + rounded_duration(facts.due_ms - now_ms);
  if (!facts.worker.empty())
    detail += fmt::format(
        "{}held by {}{}, lock ends in {}", detail.empty() ? "" : ", ", printable(facts.worker),
        facts.started_ms < 0 ? "" : ", running for " + rounded_duration(now_ms - facts.started_ms),
        rounded_duration(facts.lock_ends_ms - now_ms));
  return detail;
}

std::string job_age(const kafka_client::QueueJob& job, std::int64_t now_ms) {
  return job.facts.timestamp_ms < 0 ? "-" : rounded_duration(now_ms - job.facts.timestamp_ms);
}

Outcome<void> run_job_list(Io& io, Session& session, const JobOptions& options) {
  const auto queue = queue_of_jobs(session, options);
  if (!queue) return unexpected(queue.error());
  const auto with_level = [&queue](std::string_view level, std::vector<std::string> cells) {
    if (queue->rules.has_priorities) cells.emplace(cells.begin() + 2, level);
    return cells;
  };
  Table table(with_level(
      "priority", {"partition", "offset", "id", "key", "age", "tries", "detail", "last error", "value"}));
  json::array jobs;
  auto stored = with_stored_error(io, session, *queue, options.selection);
  if (!stored) return unexpected(stored.error());
  kafka_client::JobSelection& selection = *stored;
  if (selection.is_empty() || (!selection.state && selection.sort == "priority")) selection.state = "ready";
  std::string cursor = options.cursor;
  std::int64_t left = options.count;
  do {
    auto page = session.run(kafka_client::list_selected_jobs(session.client(), *queue, selection,
                                                             static_cast<std::int32_t>(left), cursor),
                            fmt::format("list the jobs of the queue '{}'", options.queue));
    if (!page) return unexpected(page.error());
    if (page->has_late_letters)
      cli::print_notice(io.err, "kontiki: the list may be incomplete: {}\n", kafka_client::kLateLetters);
    const std::int64_t now_ms = wall_clock_ms();
    for (const kafka_client::QueueJob& job : page->jobs) {
      const auto& facts = job.facts;
      if (options.json)
        jobs.push_back(kafka_client::job_json(*queue, job, now_ms));
      else
        table.add(with_level(
            kafka_client::priority_text(*queue, job),
            {number_text(job.place.partition), number_text(job.place.offset),
             facts.id ? printable(kafka_client::text_or_hex(facts.id->text())) : "-", job_cell(facts.key),
             job_age(job, now_ms), number_text(facts.delivery_count),
             or_dash(job_detail(job, now_ms)) + (facts.progress ? ", at " + job_cell(facts.progress) : ""),
             or_dash(job_cell(facts.last_error)), job_cell(facts.value)}));
    }
    left -= std::ssize(page->jobs);
    cursor = std::move(page->cursor);
  } while (left > 0 && !cursor.empty());
  if (options.json)
    print_json(io.out, json::object{{"jobs", std::move(jobs)},
                                    {"cursor", cursor.empty() ? json::value() : json::value(cursor)}});
  else if (left == options.count)
    fmt::print(io.out, "no {} jobs\n",
               selection.why || selection.key || selection.error || !selection.text.is_empty()
                   ? "such"
                   : selection.state.value_or("such"));
  else
    table.print(io.out);
  if (!options.json && !cursor.empty()) fmt::print(io.out, "--cursor {} shows the next ones\n", cursor);
  return {};
}

void print_history(Io& io, const JobHistory& history, std::int64_t now_ms) {
  if (history == JobHistory()) return;
  fmt::print(io.out, "history{}\n", history.is_incomplete ? " (some tries are no longer known)" : "");
  Table table({"  try", "started", "locked for", "worker", "outcome", "error"});
  for (JobTry one : history.tries) {
    if (one.outcome == TryOutcome::kRunning) one.ended_ms = now_ms;
    table.add({fmt::format("  {}", one.attempt), one.started_ms < 0 ? "-" : time_text(one.started_ms),
               one.run_ms() < 0 ? "-" : rounded_duration(one.run_ms()), or_dash(printable(one.worker)),
               std::string(one.outcome_name()), or_dash(printable(one.error))});
  }
  if (!history.tries.empty()) table.print(io.out);
}

void print_job(Io& io, const kafka_client::Queue& queue, const kafka_client::QueueJob& job) {
  const auto& facts = job.facts;
  const std::int64_t now_ms = wall_clock_ms();
  const auto line = [&](std::string_view name, const std::string& value) {
    if (!value.empty()) fmt::print(io.out, "{:<11} {}\n", name, printable(value));
  };
  const std::string detail = job_detail(job, now_ms);
  if (facts.id) line("id", kafka_client::text_or_hex(facts.id->text()));
  line("state", fmt::format("{}{}", kafka_client::kJobStates.at(static_cast<std::size_t>(facts.state)),
                            detail.empty() ? "" : " (" + detail + ")"));
  if (facts.due_ms >= 0) line("due", time_text(facts.due_ms));
  line("priority", std::string(kafka_client::priority_text(queue, job)));
  const JobBatchFields fields = kafka_client::batch_fields_of(queue, job);
  line("batch", std::string(fields.batch.value_or("")));
  line("after", std::string(fields.after.value_or("")));
  line("when", std::string(fields.when.value_or("")));
  line("tries", number_text(facts.delivery_count));
  line("last error", facts.last_error);
  if (facts.progress) line("progress", std::string(facts.progress->text()));
  if (facts.ended_ms >= 0) line("ended", time_text(facts.ended_ms));
  if (facts.result) line("result", std::string(facts.result->text()));
  line("no result", facts.result_error);
  if (facts.run_ms >= 0) line("run time", rounded_duration(facts.run_ms));
  line("age", job_age(job, now_ms));
  line("partition", number_text(job.place.partition));
  line("offset", number_text(job.place.offset));
  if (job.letter)
    line("letter", fmt::format("{} --partition {} --offset {}", queue.rules.dead_letter_topic,
                               job.letter->partition, job.letter->offset));
  if (const auto parent = kafka_client::parent_of(facts))
    line("parent", fmt::format("{} --partition {} --offset {} (child {} of its call '{}')", parent->queue,
                               parent->partition, parent->offset, parent->index, parent->step));
  if (facts.key) line("key", kafka_client::text_or_hex(facts.key->text()));
  for (const auto& header : facts.headers)
    if (header.name.text() != kLetterHistoryHeader && !is_steps_header(header.name.text()) &&
        header.name.text() != kafka_client::kParentHeader &&
        (facts.trace.empty() || header.name.text() != kafka::kLetterOutputHeader))
      line("header", fmt::format("{}={}", kafka_client::text_or_hex(header.name.text()),
                                 header.value ? kafka_client::text_or_hex(header.value->text()) : ""));
  if (facts.value) line("value", kafka_client::text_or_hex(facts.value->text()));
  print_steps(io, job);
  if (job.history) print_history(io, *job.history, now_ms);
  if (!facts.trace.empty()) fmt::print(io.out, "trace\n");
  for (const auto part : std::views::split(facts.trace, '\n')) {
    std::string text(part.begin(), part.end());
    std::ranges::replace(text, '\t', ' ');
    fmt::print(io.out, "  {}\n", printable(text));
  }
}

Outcome<void> run_job_show(Io& io, Session& session, const JobOptions& options) {
  const auto named = one_named_job(session, options);
  if (!named) return unexpected(named.error());
  const auto job = session.run(kafka_client::find_job_with_steps(session.client(), named->queue, named->name),
                               "find the job");
  if (!job) return unexpected(job.error());
  if (job->has_late_letter)
    cli::print_notice(io.err, "kontiki: the job is incomplete: {}\n", kafka_client::kLateLetters);
  if (options.json)
    print_json(io.out, kafka_client::job_json(named->queue, *job, wall_clock_ms()));
  else
    print_job(io, named->queue, *job);
  return {};
}

Outcome<void> run_job_wait(Io& io, Session& session, const JobOptions& options) {
  const auto named = one_named_job(session, options);
  if (!named) return unexpected(named.error());
  return wait_for_job(io, session, named->queue, {named->name, options.timeout_ms, options.json});
}

Outcome<void> run_job_signal(Io& io, Session& session, const JobOptions& options) {
  const auto named = one_named_job(session, options);
  if (!named) return unexpected(named.error());
  if (auto offered = session.run(kafka_client::require_level_of_steps(session.client())); !offered)
    return offered;
  const auto job =
      session.run(kafka_client::signal_job(session.client(), named->queue, named->name, options.signal),
                  "send the signal", "send the same signal again, which counts once");
  if (!job) return unexpected(job.error());
  if (options.json)
    print_json(io.out, kafka_client::signalled_json(*job));
  else
    fmt::print(io.out, "{} signal {}\n", job->is_repeat ? "the job already has" : "sent",
               printable(options.signal.name));
  return {};
}

Outcome<void> run_job_children(Io& io, Session& session, const JobOptions& options) {
  const auto named = one_named_job(session, options);
  if (!named) return unexpected(named.error());
  const auto page =
      session.run(kafka_client::list_children(session.client(), named->queue, named->name, options.children),
                  "list the children");
  if (!page) return unexpected(page.error());
  if (options.json)
    print_json(io.out, kafka_client::children_json(*page));
  else
    print_children(io, *page, options.children.skip);
  return {};
}

template <kafka_client::Steer kHow>
Outcome<void> run_job_steering(Io& io, Session& session, const JobOptions& options) {
  constexpr bool kCancels = kHow == kafka_client::Steer::kCancel;
  constexpr bool kReleases = kHow == kafka_client::Steer::kRelease;
  const auto queue = queue_of_jobs(session, options);
  if (!queue) return unexpected(queue.error());
  const auto names = names_of_jobs(options, *queue);
  if (!names) return unexpected(names.error());
  const auto steered = session.run(kafka_client::steer_jobs(session.client(), *queue, kHow, *names),
                                   kCancels    ? "cancel the job"
                                   : kReleases ? "release the job"
                                               : "run the job",
                                   "`kontiki queue job show` tells the state of a job");
  if (!steered) return unexpected(steered.error());
  print_warning(io, steered->warning);
  const std::string jobs = count_of(static_cast<std::size_t>(steered->changed), "job");
  if (options.json)
    print_json(io.out, kafka_client::steered_json(*steered));
  else
    fmt::print(io.out, "{}\n",
               kCancels    ? "cancelled " + jobs
               : kReleases ? "released " + jobs
                           : "made " + jobs + " due now");
  if (!steered->unknown.empty())
    return failed(ExitCode::kNotFound, kafka_client::unknown_jobs_text(*queue, steered->unknown));
  return {};
}

void print_queue_stats(Io& io, const kafka_client::QueueStats& stats, const kafka_client::QueueKeys& keys) {
  fmt::print(io.out, "in the last {}: {} succeeded ({:.1f}/s), {} failed ({:.1f}/s)\n",
             rounded_duration(stats.span_ms), stats.succeeded, stats.succeeded_per_second, stats.failed,
             stats.failed_per_second);
  if (const auto& waits = stats.waits_ms; !waits.empty())
    fmt::print(io.out, "time in the queue: median {}, longest {}\n",
               rounded_duration(waits[waits.size() / 2]), rounded_duration(waits.back()));
  fmt::print(io.out, "finished and kept: {}\n", stats.finished);
  Table workers({"worker", "client", "host", "locked"});
  for (const kafka_client::QueueStats::Worker& one : stats.workers)
    workers.add(
        {printable(one.id), or_dash(printable(one.client_id)), or_dash(one.host), number_text(one.locked)});
  if (!stats.workers.empty()) workers.print(io.out);
  Table top({"key", keys.is_estimate ? "unfinished jobs, about" : "unfinished jobs"});
  const json::object shown = kafka_client::keys_json(keys);
  for (const json::value& one : shown.at("keys").as_array())
    top.add({std::string(one.at("key").as_string()) + (one.as_object().contains("is_cut") ? "..." : ""),
             number_text(one.at("jobs").as_int64())});
  if (!keys.keys.empty()) top.print(io.out);
}

Outcome<void> run_queue_stats(Io& io, Session& session, const JobOptions& options) {
  const auto queue = queue_of_jobs(session, options);
  if (!queue) return unexpected(queue.error());
  const std::string what = fmt::format("read the figures of the queue '{}'", options.queue);
  const auto stats = session.run(kafka_client::queue_stats(session.client(), *queue), what);
  if (!stats) return unexpected(stats.error());
  // A user who may not read the jobs gets the figures without the keys.
  const auto keys = session.wait(kafka_client::queue_keys(session.client(), *queue), what);
  if (!keys && keys.error().code != coro::Code::kForbidden)
    return unexpected(session.failure(keys.error(), what));
  if (!options.json) {
    print_queue_stats(io, *stats, keys.value_or(kafka_client::QueueKeys()));
    return {};
  }
  json::object shown = kafka_client::stats_json(*queue, *stats);
  if (keys)
    for (const auto& field : kafka_client::keys_json(*keys)) shown[field.key()] = field.value();
  print_json(io.out, shown);
  return {};
}

JobOptions& runs_on_jobs(Syntax command, Outcome<void> (*run)(Io&, Session&, const JobOptions&)) {
  JobOptions& options = runs_connected(command, run);
  command.name("QUEUE", options.queue, "name of the queue").required();
  command.json(options.json);
  return options;
}

JobOptions& runs_on_named_jobs(Syntax command, Outcome<void> (*run)(Io&, Session&, const JobOptions&)) {
  JobOptions& options = runs_on_jobs(command, run);
  const auto take_id = [&options](const std::string& id) -> Syntax::Taken {
    if (id.empty()) return unexpected("must not be empty");
    options.ids.push_back(id);
    return {};
  };
  const auto take_offset = [&options](const std::string& digits) -> Syntax::Taken {
    options.offsets.push_back(std::stoll(digits));
    return {};
  };
  command.on_value("ID", take_id, "the job's header x-opt-delivery-id, or else its unique id").greedy();
  const cli::Flag offset =
      command.on_value("--offset N", take_offset, "the job at this offset, in place of an id")
          .within(0, Syntax::kLongMax)
          .greedy();
  command.number("-p,--partition N", options.partition, 0, Syntax::kIntMax, "the partition of --offset")
      .needs(offset);
  return options;
}

void add_step_commands(Syntax job) {
  const Syntax signal =
      job.command("signal", "Send a signal to a job, which may wait for it now or later",
                  R"(kontiki queue job signal shop order-17 --name approval --value '{"by":"ada"}')");
  kafka_client::JobSignal& sent = runs_on_named_jobs(signal, run_job_signal).signal;
  signal.name("--name NAME", sent.name, "the name that the handler waits for").required();
  signal.text("--value TEXT", sent.value, "the handler gets this value, usually JSON (default null)");
  const Syntax children =
      job.command("children", "List the children of one call of a job",
                  "kontiki queue job children documents scan-7 --step tags --state failed");
  kafka_client::ChildChoice& choice = runs_on_named_jobs(children, run_job_children).children;
  children.name("--step NAME", choice.step, "the name of the call").required();
  children
      .on_value("--state STATE", take_optional(choice.state), "only accepted, failed or unfinished children")
      .one_of({kafka_client::kChildStates.begin(), kafka_client::kChildStates.end()});
  children.name("--within PATH", choice.within,
                "the call is one of the failed child that a list has shown with this path");
  children.number("--skip N", choice.skip, 0, Syntax::kIntMax, "leave out this many");
  children.number("-n,--count N", choice.limit, 1, Syntax::kIntMax, "list this many (default 100)");
}

}  // namespace

void add_queue_job_commands(Syntax queue) {
  const Syntax job = queue.family("job", "List, show, signal, cancel, run and release single jobs");
  const Syntax list = job.command("list", "List the jobs of a queue that are in one state",
                                  "kontiki queue job list mail --state waiting\n"
                                  "kontiki queue job list mail --state retrying --key acme --sort due\n"
                                  "kontiki queue job list mail --state dead -n 10 --json");
  JobOptions& listing = runs_on_jobs(list, run_job_list);
  add_selection_flags(list, listing.selection,
                      {"ready", "locked", "waiting", "retrying", "unfinished", "dead", "finished"},
                      "ready (default), locked, waiting, retrying, unfinished, dead or finished");
  list.on_value("--sort ORDER", take_optional(listing.selection.sort),
                "offset (default), due for waiting jobs, or priority for ready ones")
      .one_of({"offset", "due", "priority"});
  list.number("-n,--count N", listing.count, 1, 1'000'000, "list this many (default 100)");
  list.name("--cursor TEXT", listing.cursor, "go on behind the list that ended with this cursor");
  runs_on_named_jobs(job.command("show", "Show a job in any state; of several with one id, the newest",
                                 "kontiki queue job show mail order-17\n"
                                 "kontiki queue job show mail --partition 0 --offset 42"),
                     run_job_show);
  const Syntax wait = job.command("wait", "Wait for the end of a job, and print its result",
                                  "kontiki queue job wait mail order-17 --timeout 1m");
  wait.duration("--timeout DURATION", runs_on_named_jobs(wait, run_job_wait).timeout_ms,
                "then exit with 3 (default: no limit); an unknown job gives 4, and a failed one 5");
  runs_on_named_jobs(job.command("cancel", "End unfinished jobs without a dead letter",
                                 "kontiki queue job cancel mail order-17 order-18"),
                     run_job_steering<kafka_client::Steer::kCancel>);
  runs_on_named_jobs(
      job.command("run", "Make jobs due now that wait for a delay, a back-off, a batch or a step",
                  "kontiki queue job run mail order-17"),
      run_job_steering<kafka_client::Steer::kRun>);
  runs_on_named_jobs(
      job.command("release", "End the locks of jobs whose worker has died, at no cost of a try",
                  "kontiki queue job release mail order-17"),
      run_job_steering<kafka_client::Steer::kRelease>);
  add_step_commands(job);
  add_selected_job_commands(job);
  runs_on_jobs(
      queue.command("stats", "Show the workers of a queue, their results, and the keys with most jobs",
                    "kontiki queue stats mail"),
      run_queue_stats);
}

}  // namespace kontiki::commands
