#include "commands/common/client_commands.h"

#include <algorithm>
#include <array>

namespace kontiki::commands {
namespace {

struct ClientCommand {
  std::string_view name;
  void (*add)(Syntax kontiki);
};

constexpr auto kClientCommands = std::to_array<ClientCommand>({
    {"topic", add_topic_commands},
    {"produce", add_produce_command},
    {"consume", add_consume_command},
    {"group", add_group_commands},
    {"queue", add_queue_commands},
    {"dlq", add_dlq_commands},
    {"schedule", add_schedule_commands},
    {"schema", add_schema_commands},
    {"transaction", add_transaction_commands},
    {"user", add_user_commands},
    {"acl", add_acl_commands},
    {"quota", add_quota_commands},
    {"client", add_client_list_command},
    {"cluster", add_cluster_command},
    {"mirror", add_mirror_commands},
    {"backup", add_backup_command},
    {"restore", add_restore_command},
    {"profile", add_profile_commands},
    {"bench", add_bench_command},
});

}  // namespace

void add_client_commands(Syntax kontiki) {
  for (const ClientCommand& command : kClientCommands) command.add(kontiki);
}

bool add_client_command(Syntax kontiki, std::string_view name) {
  const auto* command = std::ranges::find(kClientCommands, name, &ClientCommand::name);
  if (command == kClientCommands.end()) return false;
  command->add(kontiki);
  return true;
}

}  // namespace kontiki::commands
