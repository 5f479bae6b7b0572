// `kontiki group create`: creates a share group with dead letters, for workers that may only read.
#include "commands/common/client_commands.h"
#include "commands/common/common_flags.h"
#include "commands/terminal/shared.h"
#include "kafka_client/jobs/new_group.h"

#include <fmt/format.h>

#include <string>

namespace kontiki::commands {
namespace {

struct GroupCreateOptions {
  std::string group;
  std::string topic;
};

Outcome<void> create_share_group(Io& io, Session& session, const GroupCreateOptions& options) {
  const kafka_client::QueueName name{options.topic, options.group};
  const auto made = session.run(kafka_client::declare_group(session.client(), name),
                                fmt::format("create group '{}'", options.group));
  if (!made) return unexpected(made.error());
  fmt::print(io.out, "share group {} reads topic {}, and {}\n", printable(options.group), options.topic,
             made->dead_letter_topic.empty() ? "its settings turn dead letters off"
                                             : "its dead letters go to " + made->dead_letter_topic);
  return {};
}

}  // namespace

void add_group_create_command(Syntax group) {
  const Syntax command =
      group.command("create", "Create a share group with dead letters, for workers that may only read",
                    "kontiki group create packers --topic orders");
  auto& options = runs_connected(command, create_share_group);
  command.name("GROUP", options.group, "name of the group").required();
  command.name("-t,--topic TOPIC", options.topic, "topic that the group reads").required();
}

}  // namespace kontiki::commands
