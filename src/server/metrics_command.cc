// `kontiki metrics`: writes the dashboard and the alert rules that fit this version's metrics.
#include "server/monitoring.h"
#include "server/server_commands.h"

#include <CLI/CLI.hpp>
#include <fmt/format.h>

namespace kontiki::server {

void add_metrics_commands(CLI::App& app, cli::Command& selected) {
  CLI::App* metrics = app.add_subcommand("metrics", "Write files for Grafana and Prometheus");
  metrics->require_subcommand(1);
  const auto add = [&](const char* name, const char* help, std::string (*text)()) {
    metrics->add_subcommand(name, help)->callback([&selected, text] {
      selected = [text](cli::Io& io) {
        fmt::print(io.out, "{}\n", text());
        return 0;
      };
    });
  };
  add("dashboard", "Write a Grafana dashboard (JSON) to standard output", grafana_dashboard);
  add("rules", "Write Prometheus alert rules (YAML) to standard output", alert_rules);
}

}  // namespace kontiki::server
