#include "commands/common/client_commands.h"

namespace kontiki::commands {

void add_client_commands(Syntax kontiki) {
  add_topic_commands(kontiki);
  add_produce_command(kontiki);
  add_consume_command(kontiki);
  add_group_commands(kontiki);
  add_queue_commands(kontiki);
  add_dlq_commands(kontiki);
  add_schedule_commands(kontiki);
  add_schema_commands(kontiki);
  add_transaction_commands(kontiki);
  add_user_commands(kontiki);
  add_acl_commands(kontiki);
  add_quota_commands(kontiki);
  add_client_list_command(kontiki);
  add_cluster_command(kontiki);
  add_mirror_commands(kontiki);
  add_backup_command(kontiki);
  add_restore_command(kontiki);
  add_profile_commands(kontiki);
  add_bench_command(kontiki);
}

}  // namespace kontiki::commands
