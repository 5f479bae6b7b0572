// `kontiki cluster health` and `kontiki cluster drain`: checks whose result is the exit code.
#include "cli/colour.h"
#include "client/commands/client_commands.h"
#include "client/commands/cluster_command.h"
#include "client/commands/common_flags.h"
#include "client/connection/routes.h"
#include "client/requests/health.h"
#include "client/requests/offsets.h"
#include "client/terminal/json.h"
#include "client/terminal/progress.h"
#include "client/terminal/table.h"
#include "client/terminal/times.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <chrono>
#include <cstdint>
#include <functional>
#include <string>
#include <string_view>
#include <thread>

namespace kontiki::client {
namespace {

struct HealthOptions {
  std::int32_t broker = 0;
  bool waits = false;
  std::int64_t timeout_ms = 300'000;
  bool json = false;
};

using Judge = std::function<Finding(const Survey&)>;

// A new client each time, because the cluster may not have started yet.
Finding look_once(const Judge& judge) {
  const auto client = connect_inspector("");
  if (!client) return {client.error().code, {client.error().message}};
  Routes routes(**client);
  const auto survey = survey_cluster(routes);
  return survey ? judge(*survey) : Finding{survey.error().code, {survey.error().message}};
}

Finding look_until_ok(Io& io, std::int64_t timeout_ms, const Judge& judge) {
  constexpr std::chrono::milliseconds kPause{300};
  const auto deadline = SteadyClock::now() + std::chrono::milliseconds(timeout_ms);
  Progress progress(io.err, "waiting:");
  while (true) {
    Finding finding = look_once(judge);
    const bool may_pass = finding.code == ExitCode::kDegraded || finding.code == ExitCode::kUnavailable ||
                          finding.code == ExitCode::kUnreachable;
    if (!may_pass || SteadyClock::now() >= deadline) return finding;
    progress.say(finding.problems.front().substr(0, 70));
    std::this_thread::sleep_for(kPause);
  }
}

int run_health(Io& io, const HealthOptions& options) {
  std::string size;
  const auto [code, problems] =
      look_until_ok(io, options.waits ? options.timeout_ms : 0, [&](const Survey& survey) {
        const ClusterSummary summary = summarize(survey.cluster);
        size = fmt::format("{} running, {}", count_of(survey.cluster.brokers.size(), "broker"),
                           count_of(summary.partitions, "partition"));
        return judge_health(survey);
      });
  const auto [status, colour] =
      code == ExitCode::kOk ? std::pair("healthy", cli::Colour::kGreen)
      : code == ExitCode::kDegraded
          ? std::pair("degraded", cli::Colour::kYellow)
          : std::pair<const char*, cli::Colour>(code == ExitCode::kUnavailable ? "unavailable" : "unknown",
                                                cli::Colour::kRed);
  if (options.json) {
    print_json(io.out,
               json::object{{"status", status}, {"problems", json::array(problems.begin(), problems.end())}});
  } else if (std::string_view(status) == "unknown") {
    return fail(io, {code, problems.front()});
  } else {
    fmt::print(io.out, "{}: {}\n", cli::coloured(io.out, colour, status), size);
    for (const std::string& problem : problems) fmt::print(io.out, "  {}\n", problem);
  }
  return static_cast<int>(code);
}

int run_drain(Io& io, const HealthOptions& options) {
  const auto [code, problems] = look_until_ok(
      io, options.timeout_ms, [&](const Survey& survey) { return judge_drain(survey, options.broker); });
  if (code != ExitCode::kOk)
    return fail(io,
                {code, fmt::format("do not stop broker {}: {}", options.broker, fmt::join(problems, "; "))});
  fmt::print(io.out,
             "broker {} can be stopped: the metadata and every partition keep a majority without it\n",
             options.broker);
  return 0;
}

}  // namespace

void add_health_commands(Syntax cluster) {
  constexpr std::string_view kTimeoutHelp = "stop waiting after this time, such as 30s (default 5m)";
  const Syntax health = cluster.command(
      "health", "Check that all brokers run and all replicas are in step; the exit code is the result",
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
}

}  // namespace kontiki::client
