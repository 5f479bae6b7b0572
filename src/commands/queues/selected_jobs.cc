#include "commands/queues/selected_jobs.h"

#include "base/printable.h"
#include "cli/notice.h"
#include "commands/common/common_flags.h"
#include "kafka_client/jobs/job_json.h"

#include <fmt/format.h>

#include <charconv>
#include <utility>

namespace kontiki::commands {
namespace {

constexpr std::int64_t kJobsBetweenReports = 10'000;
constexpr std::size_t kHintedErrorsMax = 5;

struct SelectionOptions {
  std::string queue;
  kafka_client::JobSelection selection;
  kafka_client::Steer how = kafka_client::Steer::kRun;
  bool json = false;
};

struct CountedSelection {
  kafka_client::Queue queue;
  kafka_client::JobSelection selection;
  kafka_client::JobTally tally = {};

  std::string text() const { return count_of(static_cast<std::size_t>(tally.jobs), "job"); }
};

Outcome<CountedSelection> count_exactly(Session& session, const kafka_client::Queue& queue,
                                        const kafka_client::JobSelection& selection) {
  CountedSelection counted{queue, selection};
  do {
    const auto step =
        session.run(kafka_client::count_selected_jobs(session.client(), queue, selection, counted.tally),
                    fmt::format("count the jobs of the queue '{}'", queue.name));
    if (!step) return unexpected(step.error());
  } while (!counted.tally.cursor.empty());
  return counted;
}

// The result is not counted yet.
Outcome<CountedSelection> find_selection(Io& io, Session& session, const SelectionOptions& options) {
  const auto queue = session.run(kafka_client::find_queue(session.client(), options.queue),
                                 fmt::format("count the jobs of the queue '{}'", options.queue));
  if (!queue) return unexpected(queue.error());
  const auto selection = with_stored_error(io, session, *queue, options.selection);
  if (!selection) return unexpected(selection.error());
  return CountedSelection{*queue, *selection};
}

std::string visible_error(const std::string& error) {
  std::string text = printable(error);
  text.erase(text.find_last_not_of(' ') + 1);
  text.erase(0, text.find_first_not_of(' '));
  return text;
}

Syntax::Take take_hex_key(std::optional<std::string>& into) {
  return [&into](const std::string& text) -> Syntax::Taken {
    into.emplace();
    for (std::size_t at = text.starts_with("0x") ? 2 : 0; at < text.size(); at += 2) {
      const char* digits = text.data() + at;
      unsigned char byte = 0;
      if (at + 2 > text.size() || std::from_chars(digits, digits + 2, byte, 16).ptr != digits + 2)
        return unexpected(std::string("must have two hexadecimal digits for each byte, such as 0x00ff"));
      into->push_back(static_cast<char>(byte));
    }
    return {};
  };
}

void warn_of_unknown_errors(Io& io, std::int64_t jobs) {
  if (jobs > 0)
    cli::print_notice(
        io.err,
        "kontiki: left out {} whose error is not known; choose by --name or --state to include them\n",
        count_of(static_cast<std::size_t>(jobs), "job"));
}

Outcome<void> run_job_count(Io& io, Session& session, const SelectionOptions& options) {
  const auto chosen = find_selection(io, session, options);
  if (!chosen) return unexpected(chosen.error());
  const auto counted = count_exactly(session, chosen->queue, chosen->selection);
  if (!counted) return unexpected(counted.error());
  warn_of_unknown_errors(io, counted->tally.without_error);
  if (options.json) {
    print_json(io.out, kafka_client::tally_json(counted->tally));
    return {};
  }
  fmt::print(io.out, "{}\n", counted->text());
  Table table({"jobs", "last error"});
  std::int64_t others = counted->tally.jobs;
  bool lacks_errors = false;
  for (const auto& row : counted->tally.by_pattern.most_frequent(kafka_client::kShownErrorsMax)) {
    table.add({number_text(row.count), row.text.empty() ? "(none known)" : printable(row.text)});
    others -= row.count;
    lacks_errors |= row.text.empty();
  }
  if (others > 0) table.add({number_text(others), "(others)"});
  if (counted->tally.jobs > 0) table.print(io.out);
  if (lacks_errors && options.selection.state == "retrying")
    cli::print_notice(
        io.err,
        "kontiki: no error is known if a job was snoozed, if its worker has no handler for its name, "
        "or if its error was not kept; `kontiki queue job list {} --state retrying` shows the jobs\n",
        options.queue);
  return {};
}

Outcome<void> confirm_sweep(Io& io, const std::string& action) {
  if (!client_config().profile.empty()) return confirm(io, action);
  const bool asks = may_ask(io);
  cli::print_notice(io.err, "kontiki: {}{}", action, asks ? "? [y/N] " : "\n");
  return asks ? await_yes(io) : Outcome<void>{};
}

// The result is ready for the real run, which takes only the jobs that this one has found.
Outcome<kafka_client::JobSweep> preview_sweep(Session& session, const kafka_client::Queue& queue,
                                              const kafka_client::JobSelection& selection,
                                              kafka_client::Steer how) {
  kafka_client::JobSweep sweep{.is_dry_run = true};
  do {
    const auto step = session.run(
        kafka_client::steer_selected_jobs(session.client(), queue, how, selection, INT64_MAX, sweep),
        fmt::format("count the jobs of the queue '{}'", queue.name));
    if (!step) return unexpected(step.error());
  } while (!sweep.cursor.empty());
  sweep.is_dry_run = false;
  return sweep;
}

Outcome<void> run_job_sweep(Io& io, Session& session, const SelectionOptions& options) {
  if (options.selection.is_empty())
    return failed(ExitCode::kUsage,
                  "choose the jobs by --state, --why, --key, --name, --batch or --error-contains");
  const bool cancels = options.how == kafka_client::Steer::kCancel;
  const auto& why = options.selection.why;
  if (!cancels && (options.selection.state == "ready" || !kafka_client::can_be_run(why.value_or(""))))
    return failed(ExitCode::kUsage,
                  fmt::format("only a job that waits for {} can be run now", kafka_client::kWaitsThatRun));
  const auto chosen = find_selection(io, session, options);
  if (!chosen) return unexpected(chosen.error());
  auto previewed = preview_sweep(session, chosen->queue, chosen->selection, options.how);
  if (!previewed) return unexpected(previewed.error());
  kafka_client::JobSweep& sweep = *previewed;
  const std::int64_t total = std::exchange(sweep.steered.found, 0);
  const std::string all = count_of(static_cast<std::size_t>(total), "job");
  const std::string action = fmt::format("{} {} of queue {}", cancels ? "cancel" : "run", all, options.queue);
  if (cancels && sweep.parents > 0)
    cli::print_notice(io.err, "kontiki: this also cancels the unfinished children of {}\n",
                      count_of(static_cast<std::size_t>(sweep.parents), "job"));
  bool has_more = total > 0;
  if (auto confirmed = has_more ? confirm_sweep(io, action) : Outcome<void>{}; !confirmed) return confirmed;
  while (has_more) {
    auto step = session.run(kafka_client::steer_selected_jobs(session.client(), chosen->queue, options.how,
                                                              chosen->selection, kJobsBetweenReports, sweep),
                            action, "`kontiki queue job count` shows how many are left");
    has_more = !sweep.cursor.empty();
    if (has_more || !step) cli::print_notice(io.err, "kontiki: {} of {} done\n", sweep.steered.found, all);
    if (!step) return step;
  }
  warn_of_unknown_errors(io, sweep.without_error);
  if (total > sweep.steered.found)
    cli::print_notice(io.err, "kontiki: left {} that no longer passed the filter\n",
                      count_of(static_cast<std::size_t>(total - sweep.steered.found), "job"));
  if (const std::int64_t left = sweep.steered.found - sweep.steered.changed; left > 0)
    cli::print_notice(
        io.err, "kontiki: left {} that {}\n", count_of(static_cast<std::size_t>(left), "job"),
        cancels || (why && why != "delay" && why != "backoff") ? "had ended meanwhile"
        : chosen->queue.rules.has_batches
            ? "did not wait for a delay or a back-off; --why batch runs followers"
            : "did not wait for a delay or a back-off; --why sleep, signal or children ends those waits");
  const std::string jobs = count_of(static_cast<std::size_t>(sweep.steered.changed), "job");
  if (options.json)
    print_json(io.out, kafka_client::sweep_json(sweep));
  else
    fmt::print(io.out, "{}\n", cancels ? "cancelled " + jobs : "made " + jobs + " due now");
  return {};
}

SelectionOptions& runs_on_selection(Syntax command,
                                    Outcome<void> (*run)(Io&, Session&, const SelectionOptions&)) {
  SelectionOptions& options = runs_connected(command, run);
  command.name("QUEUE", options.queue, "name of the queue").required();
  add_selection_flags(command, options.selection, {"ready", "retrying", "waiting", "unfinished"},
                      "ready, retrying, waiting or unfinished");
  command.json(options.json);
  return options;
}

}  // namespace

Syntax::Take take_optional(std::optional<std::string>& into) {
  return [&into](const std::string& text) -> Syntax::Taken {
    into = text;
    return {};
  };
}

void add_text_filter_flags(Syntax command, kafka_client::TextFilter& into) {
  for (const kafka_client::TextFilterField& field : kafka_client::kTextFilterFields) {
    const auto take = [given = &(into.*field.text)](const std::string& text) -> Syntax::Taken {
      if (text.empty()) return unexpected("must not be empty");
      *given = text;
      return {};
    };
    command.on_value(field.flag, take, field.help);
  }
}

void add_selection_flags(Syntax command, kafka_client::JobSelection& into,
                         const std::vector<std::string>& states, std::string_view state_help) {
  command.on_value("--state STATE", take_optional(into.state), state_help).one_of(states);
  command
      .on_value(
          "--why REASON", take_optional(into.why),
          "only jobs that wait for this: delay, backoff, key, key-limit, transaction, batch, sleep, signal or children")
      .one_of({kafka_client::kJobWaits.begin() + 1, kafka_client::kJobWaits.end()});
  const auto key =
      command.on_value("--key KEY", take_optional(into.key), "only unfinished jobs with this key");
  command
      .on_value("--key-hex HEX", take_hex_key(into.key),
                "the same for a binary key, as `queue stats` shows it")
      .excludes(key);
  command.on_value("--error TEXT", take_optional(into.error),
                   "only waiting jobs with exactly this last error");
  add_text_filter_flags(command, into.text);
}

Outcome<kafka_client::JobSelection> with_stored_error(Io& io, Session& session,
                                                      const kafka_client::Queue& queue,
                                                      kafka_client::JobSelection selection) {
  const std::string given = visible_error(selection.error.value_or(""));
  if (given.empty()) return selection;
  const auto exact = session.run(kafka_client::list_selected_jobs(session.client(), queue, selection, 1, ""),
                                 "find the error");
  if (!exact) return unexpected(exact.error());
  if (!exact->jobs.empty()) return selection;
  const auto all =
      count_exactly(session, queue, {selection.state.value_or("waiting"), selection.why, selection.key});
  if (!all) return unexpected(all.error());
  for (const auto& row : all->tally.by_pattern.most_frequent())
    if (row.text != row.first_error && visible_error(row.text) == given)
      cli::print_notice(io.err,
                        "kontiki: this text stands for several errors; choose them with --error-like\n");
  std::vector<std::string> alike, longer;
  for (const auto& row : all->tally.by_error.most_frequent()) {
    const std::string& error = row.text;
    if (error == *selection.error) return selection;
    const std::string visible = visible_error(error);
    if (visible == *selection.error) alike.push_back(error);
    if (visible.contains(given) && longer.size() < kHintedErrorsMax) longer.push_back(visible);
  }
  if (alike.size() > 1)
    return failed(
        ExitCode::kUsage,
        "several errors look like --error; take the exact text from `kontiki queue job count --json`");
  if (!alike.empty())
    selection.error = alike.front();
  else
    for (const std::string& error : longer)
      cli::print_notice(io.err,
                        "kontiki: --error-contains takes a part; --error takes a whole error, such as: {}\n",
                        error);
  return selection;
}

void add_selected_job_commands(Syntax job) {
  runs_on_selection(
      job.command("count", "Count unfinished jobs, grouped by their last error",
                  "kontiki queue job count mail --state retrying\nkontiki queue job count mail --key acme"),
      run_job_count);
  const Syntax run = job.command("run-all", "Make all jobs due now that pass a filter",
                                 "kontiki queue job run-all mail --state retrying");
  runs_on_selection(run, run_job_sweep);
  add_yes_flag(run);
  const Syntax cancel = job.command("cancel-all", "End all unfinished jobs that pass a filter",
                                    "kontiki queue job cancel-all mail --key acme");
  runs_on_selection(cancel, run_job_sweep).how = kafka_client::Steer::kCancel;
  add_yes_flag(cancel);
}

}  // namespace kontiki::commands
