// `kontiki cluster health`, `drain` and `restart`: checks whose result is the exit code, and a restart between them.
#include "base/printable.h"
#include "base/utf8.h"
#include "cli/colour.h"
#include "cli/notice.h"
#include "commands/cluster/cluster_command.h"
#include "commands/cluster/health.h"
#include "commands/cluster/restart_lock.h"
#include "commands/common/client_commands.h"
#include "commands/common/common_flags.h"
#include "commands/terminal/shared.h"
#include "commands/terminal/shell_command.h"
#include "kafka_client/warnings.h"
#include "model/finding.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <chrono>
#include <cstdint>
#include <functional>
#include <string>
#include <string_view>
#include <thread>

namespace kontiki::commands {
namespace {

struct HealthOptions {
  std::int32_t broker = 0;
  bool waits = false;
  std::int64_t timeout_ms = 300'000;
  bool json = false;
  std::string command;  // that restarts the broker
};

constexpr std::chrono::milliseconds kLookPause{300};
constexpr std::chrono::seconds kLevelWait{5};
constexpr std::chrono::minutes kLockWait{15};  // for the restarts of all other brokers

using Judge = std::function<Finding(Session&, Survey&)>;

// A new client each time, because the cluster may not have started yet.
Finding look_once(const Judge& judge) {
  const auto session = Session::connect("");
  if (!session) return {session.error().code, {session.error().message}};
  auto survey = survey_cluster(**session);
  return survey ? judge(**session, *survey) : Finding{survey.error().code, {survey.error().message}};
}

Finding look_until_ok(Io& io, std::int64_t timeout_ms, const Judge& judge, RestartLock* lock = nullptr) {
  const auto deadline = SteadyClock::now() + std::chrono::milliseconds(timeout_ms);
  Progress progress(io.err, "waiting:");
  while (true) {
    Finding finding = look_once(judge);
    const bool may_pass = finding.code == ExitCode::kDegraded || finding.code == ExitCode::kUnavailable ||
                          finding.code == ExitCode::kUnreachable;
    if (!may_pass || SteadyClock::now() >= deadline) return finding;
    progress.say(short_text(finding.problems.front(), 70));
    if (lock != nullptr) lock->keep();
    std::this_thread::sleep_for(kLookPause);
  }
}

json::array holders_json(const std::vector<metadata::LevelHolder>& holders) {
  json::array all;
  for (const auto& [broker, offered] : holders)
    all.push_back(json::object{{"broker", broker.value},
                               {"offered_level", offered ? json::value(*offered) : json::value()}});
  return all;
}

json::array findings_json(const std::vector<HealthFinding>& findings) {
  const auto number = [](std::int32_t value) { return value < 0 ? json::value() : json::value(value); };
  json::array all;
  for (const HealthFinding& one : findings)
    all.push_back(json::object{{"level", one.severity},
                               {"what", one.what},
                               {"advice", one.advice},
                               {"kind", one.kind},
                               {"broker", number(one.broker_id)},
                               {"topic", one.topic.empty() ? json::value() : json::value(one.topic)},
                               {"partition", number(one.partition)}});
  return all;
}

void print_finding(Io& io, const HealthFinding& finding) {
  const bool is_harmless =
      finding.severity == name_of(Severity::kWarning) || finding.severity == name_of(Severity::kNote);
  fmt::print(io.out, "  {}{}\n", is_harmless ? finding.severity + ": " : "", printable(finding.what));
  if (!finding.advice.empty()) fmt::print(io.out, "    {}\n", printable(finding.advice));
}

// The brokers ask each other for their levels once a second. So a broker that has just returned may still count as silent.
std::vector<metadata::LevelHolder> present_holders(const Survey& survey) {
  std::vector<metadata::LevelHolder> holders = survey.level_holders;
  std::erase_if(holders, [&](const metadata::LevelHolder& one) {
    return !one.offered && !survey.down.contains(one.broker.value);
  });
  return holders;
}

int run_health(Io& io, const HealthOptions& options) {
  std::string size;
  std::optional<std::uint32_t> level;
  std::vector<metadata::LevelHolder> holders;
  const Judge judge = [&](Session& session, Survey& survey) {
    if (const auto asked = ask_verdict(session, survey); !asked)
      return Finding{asked.error().code, {asked.error().message}};
    const ClusterSummary summary = summarize(survey.cluster);
    size = fmt::format("{} running, {}", count_of(running_brokers(survey), "broker"),
                       count_of(summary.partitions, "partition"));
    level = survey.level;
    holders = present_holders(survey);
    if (level) size += fmt::format(", feature level {}", *level);
    return judge_health(survey);
  };
  Finding finding = look_until_ok(io, options.waits ? options.timeout_ms : 0, judge);
  // The next command of a script may need the level that the last restart has made possible.
  const auto is_rising = [&] { return level && *level < metadata::kLevelMax && holders.empty(); };
  const auto risen_by = SteadyClock::now() + kLevelWait;
  while (options.waits && finding.code == ExitCode::kOk && is_rising() && SteadyClock::now() < risen_by) {
    std::this_thread::sleep_for(kLookPause);
    finding = look_until_ok(io, options.timeout_ms, judge);
  }
  const auto& [code, problems, details] = finding;
  const auto [status, colour] =
      code == ExitCode::kOk ? std::pair("healthy", cli::Colour::kGreen)
      : code == ExitCode::kDegraded
          ? std::pair("degraded", cli::Colour::kYellow)
          : std::pair<const char*, cli::Colour>(code == ExitCode::kUnavailable ? "unavailable" : "unknown",
                                                cli::Colour::kRed);
  if (options.json) {
    print_json(io.out, json::object{{"status", status},
                                    {"problems", json::array(problems.begin(), problems.end())},
                                    {"findings", findings_json(details)},
                                    {"feature_level", level ? json::value(*level) : json::value()},
                                    {"level_held_back_by", holders_json(holders)}});
  } else if (std::string_view(status) == "unknown") {
    return fail(io, {code, problems.front()});
  } else {
    fmt::print(io.out, "{}: {}\n", cli::coloured(io.out, colour, status), size);
    for (const HealthFinding& one : details) print_finding(io, one);
    if (!holders.empty())
      fmt::print(io.out, "  the feature level cannot rise: {}\n", metadata::describe_holders(holders));
  }
  return static_cast<int>(code);
}

unexpected<Failure> must_not_stop(const HealthOptions& options, const Finding& finding) {
  return failed(finding.code,
                fmt::format("do not stop broker {}: {}", options.broker, fmt::join(finding.problems, "; ")));
}

Outcome<void> wait_until_spared(Io& io, const HealthOptions& options, RestartLock* lock = nullptr) {
  bool hides_topics = false;
  const Judge judge = [&](Session& session, const Survey& survey) {
    Finding spared = judge_drain(survey, options.broker);
    if (spared.code != ExitCode::kOk) return spared;
    hides_topics = session.wait(kafka_client::may_hide_topics(session.client())).value_or(false);
    const auto failures = ask_redial(session, survey, options.broker);
    if (!failures) return Finding{failures.error().code, {failures.error().message}};
    if (failures->empty()) return spared;
    return Finding{ExitCode::kDegraded,
                   {fmt::format("it could not connect again: {}. {}", failures->front().what,
                                failures->front().advice)}};
  };
  const Finding finding = look_until_ok(io, options.timeout_ms, judge, lock);
  if (finding.code != ExitCode::kOk) return must_not_stop(options, finding);
  if (hides_topics)
    cli::print_notice(
        io.err,
        "kontiki: warning: this user may not describe every topic, and those that it cannot see "
        "may still need broker {}. Run `kontiki acl allow USER describe --topic '*'`.\n",
        options.broker);
  return {};
}

int run_drain(Io& io, const HealthOptions& options) {
  if (const auto spared = wait_until_spared(io, options); !spared) return fail(io, spared.error());
  fmt::print(io.out,
             "broker {} can be stopped: the metadata and every partition keep a majority without it\n",
             options.broker);
  return 0;
}

Outcome<void> take_restart_lock(Io& io, const HealthOptions& options, RestartLock& lock) {
  const auto deadline = SteadyClock::now() + kLockWait;
  Progress progress(io.err, "waiting:");
  while (true) {
    const auto attempt = lock.try_take();
    if (!attempt) return unexpected(attempt.error());
    if (*attempt == RestartLock::Attempt::kForbidden)
      cli::print_notice(
          io.err,
          "kontiki: warning: another broker may restart at the same time, because this user cannot take the "
          "lock. Run `kontiki acl allow USER read --group {}`.\n",
          RestartLock::kGroup);
    if (*attempt != RestartLock::Attempt::kBusy) return {};
    if (SteadyClock::now() >= deadline)
      return must_not_stop(options, {ExitCode::kDegraded,
                                     {fmt::format("other restarts have held the lock for {} minutes; see "
                                                  "`kontiki group describe {}`",
                                                  kLockWait.count(), RestartLock::kGroup)}});
    progress.say("another broker restarts");
    std::this_thread::sleep_for(kLookPause);
  }
}

Outcome<void> restart_under_lock(Io& io, const HealthOptions& options, RestartLock& lock) {
  if (auto spared = wait_until_spared(io, options, &lock); !spared) return spared;
  if (auto held = lock.confirm(); !held) return held;
  fmt::print(io.out, "the other brokers can do without broker {}: restarting it\n", options.broker);
  std::fflush(io.out);
  const auto code = run_shell_command(options.command, "", {}, [&] { lock.keep(); });
  if (!code) return unexpected(code.error());
  if (*code != 0)
    return failed(ExitCode::kRefused, fmt::format("`{}` ended with exit code {}", options.command, *code));
  const Finding back = look_until_ok(
      io, options.timeout_ms,
      [&](Session&, const Survey& survey) { return judge_return(survey, options.broker); }, &lock);
  if (back.code != ExitCode::kOk)
    return failed(back.code, fmt::format("broker {} is not back after its restart: {}; see its log",
                                         options.broker, fmt::join(back.problems, "; ")));
  fmt::print(io.out, "broker {} is running and has caught up\n", options.broker);
  return {};
}

int run_restart(Io& io, const HealthOptions& options) {
  // The lock needs a working cluster. A broker that is down may be the one whose restart holds the lock.
  const Finding first = look_until_ok(io, options.timeout_ms, [&](Session&, const Survey& survey) {
    const Finding finding = judge_drain(survey, options.broker);
    return finding.code == ExitCode::kDegraded && survey.metadata.leader >= 0 ? Finding{} : finding;
  });
  if (first.code != ExitCode::kOk) return exit_with(io, must_not_stop(options, first));
  return run_in_session(io, [&](Session& session) -> Outcome<void> {
    RestartLock lock(session, options.broker);
    if (auto taken = take_restart_lock(io, options, lock); !taken) return taken;
    const auto restarted = restart_under_lock(io, options, lock);
    if (const auto released = lock.release(); !released)
      cli::print_notice(io.err, "kontiki: warning: {}. It expires by itself.\n", released.error().message);
    return restarted;
  });
}

}  // namespace

void add_health_commands(Syntax cluster) {
  constexpr std::string_view kTimeoutHelp = "stop waiting after this time, such as 30s (default 5m)";
  const Syntax health = cluster.command(
      "health", "Say what is wrong with the cluster, and what to do; the exit code is the result",
      "kontiki cluster health\nkontiki cluster health --wait --timeout 2m");
  auto& checking = runs_on_cluster(health, run_health);
  const auto wait = health.boolean("--wait", checking.waits, "wait until the cluster is healthy");
  health.duration("--timeout DURATION", checking.timeout_ms, kTimeoutHelp).needs(wait);
  health.json(checking.json);

  const Syntax drain =
      cluster.command("drain", "Wait until a broker can be stopped without an outage; it changes nothing",
                      "kontiki cluster drain 2 && systemctl restart kontiki");
  auto& draining = runs_on_cluster(drain, run_drain);
  drain.number("ID", draining.broker, 0, Syntax::kIntMax, "the --node-id of the broker").required();
  drain.duration("--timeout DURATION", draining.timeout_ms, kTimeoutHelp);

  const Syntax restart = cluster.command(
      "restart",
      "Restart a broker by a command of yours, when the others can do without it and none of them restarts",
      "kontiki cluster restart 2 --exec 'systemctl restart kontiki'");
  auto& restarting = runs_on_cluster(restart, run_restart);
  restart.number("ID", restarting.broker, 0, Syntax::kIntMax, "the --node-id of the broker").required();
  restart.name("--exec COMMAND", restarting.command, "stops the broker and starts it again").required();
  restart.duration("--timeout DURATION", restarting.timeout_ms,
                   "wait so long for the other brokers, and again for this one (default 5m)");
}

}  // namespace kontiki::commands
