#include "commands/cluster/cluster_changes.h"

#include "commands/cluster/cluster_spread.h"
#include "commands/common/common_flags.h"
#include "kafka/messages/unregister_broker.h"

#include <fmt/format.h>

#include <cstdint>
#include <string>

namespace kontiki::commands {
namespace {

constexpr kafka_client::Wait kClusterChange(30'000);  // as long as a broker tries to get a majority to agree

struct RemoveOptions {
  std::int32_t id = 0;
};

Outcome<void> run_remove(Io& io, Session& session, const RemoveOptions& options) {
  const std::string what = fmt::format("remove broker {}", options.id);
  if (auto confirmed = confirm(io, what); !confirmed) return confirmed;
  const auto answer =
      session.run(session.client().ask_any(kafka::UnregisterBrokerRequest{options.id}, kClusterChange), what,
                  "run the command again to see whether the broker was removed");
  if (!answer) return unexpected(answer.error());
  if (answer->error_code != kafka::ErrorCode::kNone)
    return unexpected(refused(what, answer->error_code, answer->error_message));
  fmt::print(io.out, "broker {} was removed from the cluster\n", options.id);
  return {};
}

}  // namespace

void add_cluster_changes(Syntax cluster) {
  add_spread_command(cluster);
  const Syntax remove =
      cluster.command("remove", "Remove a stopped broker that has no replicas", "kontiki cluster remove 4");
  remove
      .number("ID", runs_connected(remove, run_remove).id, 0, Syntax::kIntMax, "the --node-id of the broker")
      .required();
  add_yes_flag(remove);
}

}  // namespace kontiki::commands
