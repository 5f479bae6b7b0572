// Declarations of the commands that talk to a cluster. Each function adds subcommands to its argument. One thread.
#pragma once

#include "commands/terminal/shared.h"

#include <string>
#include <string_view>

namespace kontiki::commands {

void add_client_commands(Syntax kontiki);
// Adds only the command with this name, and returns false if there is none.
bool add_client_command(Syntax kontiki, std::string_view name);
void add_version_command(Syntax kontiki, std::string version);

// The parts of add_client_commands().
void add_topic_commands(Syntax kontiki);
void add_topic_settings_command(Syntax topic);
void add_trim_command(Syntax topic);
void add_delayed_command(Syntax topic);
void add_produce_command(Syntax kontiki);
void add_consume_command(Syntax kontiki);
void add_group_commands(Syntax kontiki);
void add_lag_command(Syntax group);
void add_group_alter_command(Syntax group);
void add_group_create_command(Syntax group);
void add_queue_commands(Syntax kontiki);
void add_dlq_commands(Syntax kontiki);
void add_schedule_commands(Syntax kontiki);
void add_schema_commands(Syntax kontiki);
void add_transaction_commands(Syntax kontiki);
void add_user_commands(Syntax kontiki);
void add_user_key_commands(Syntax user);
void add_acl_commands(Syntax kontiki);
void add_quota_commands(Syntax kontiki);
void add_client_list_command(Syntax kontiki);
void add_cluster_command(Syntax kontiki);
void add_health_commands(Syntax cluster);
void add_mirror_commands(Syntax kontiki);
void add_backup_command(Syntax kontiki);
void add_restore_command(Syntax kontiki);
void add_profile_commands(Syntax kontiki);
void add_bench_command(Syntax kontiki);

}  // namespace kontiki::commands
