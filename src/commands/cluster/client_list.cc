// `kontiki client list`: the clients that are connected to the brokers.
#include "cli/notice.h"
#include "cli/units.h"
#include "commands/common/client_commands.h"
#include "commands/common/common_flags.h"
#include "commands/terminal/shared.h"
#include "kafka_client/connected_clients.h"

#include <fmt/format.h>

#include <string>

namespace kontiki::commands {
namespace {

struct ClientListOptions {
  std::string text = {};
  bool json = false;
};

// "1.0 MiB/s of 2.0 MiB/s".
std::string rate_and_quota(double rate, double quota) {
  return byte_rate_text(rate) + (quota > 0 ? " of " + byte_rate_text(quota) : "");
}

std::string throttling_text(const kafka_client::ClientAtBroker& one) {
  if (one.is_throttled) return "now";
  return one.throttled_ms > 0 ? "earlier" : "-";
}

Outcome<void> run_client_list(Io& io, Session& session, const ClientListOptions& options) {
  const auto listed = session.run(kafka_client::list_connected_clients(session.client()), "list the clients");
  if (!listed) return unexpected(listed.error());
  Table table({"user", "client id", "host", "software", "broker", "connections", "requests/s", "in", "out",
               "throttled"});
  json::array all;
  for (const kafka_client::ClientAtBroker& one : listed->clients) {
    if (!one.has_text(options.text)) continue;
    all.push_back(kafka_client::client_json(one));
    table.add({or_dash(one.user), or_dash(one.client_id), one.host,
               or_dash(one.software_name) + (one.software_version.empty() ? "" : " " + one.software_version),
               std::to_string(one.broker), std::to_string(one.connections),
               fmt::format("{:.1f}", one.request_rate),
               rate_and_quota(one.received_byte_rate, one.producer_byte_rate),
               rate_and_quota(one.sent_byte_rate, one.consumer_byte_rate), throttling_text(one)});
  }
  print_rows(io.out, options.json, all, table, "no such clients");
  if (listed->left_out > 0)
    cli::print_notice(io.err, "kontiki: this list leaves out the {} quietest clients\n", listed->left_out);
  if (listed->silent_brokers.empty()) return {};
  return failed(ExitCode::kUnreachable,
                fmt::format("the list lacks the clients of broker {}, which did not answer",
                            join(listed->silent_brokers)));
}

}  // namespace

void add_client_list_command(Syntax kontiki) {
  const Syntax list =
      kontiki.family("client", "Show the clients that are connected")
          .command("list", "List the clients of each broker, with software, rates and throttling",
                   "kontiki client list\nkontiki client list billing");
  ClientListOptions& options = runs_connected(list, run_client_list);
  list.text("TEXT", options.text, "only clients with this text in their user, client id, host or software");
  list.json(options.json);
}

}  // namespace kontiki::commands
