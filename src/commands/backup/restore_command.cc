// `kontiki restore`: recreates the contents of a backup in a cluster that does not have its topics.
#include "base/limits.h"
#include "commands/backup/queue_parts.h"
#include "commands/backup/restorer.h"
#include "commands/common/client_commands.h"

#include <utility>

namespace kontiki::commands {
namespace {

int run_restore(Io& io, const RestoreOptions& given) {
  RestoreOptions options = given;
  auto manifest = read_manifest(options.folder);
  if (!manifest) return fail(io, manifest.error());
  return run_in_session(io, [&](Session& session) -> Outcome<void> {
    if (!options.is_only_named)
      if (auto added = add_parts_to_restore(session, io.err, *manifest, options.topics); !added) return added;
    auto plan = plan_restore(io, session, options, std::move(*manifest));
    if (!plan) return unexpected(plan.error());
    catch_interrupts();
    return carry_out_restore(io, session, options, *plan);
  });
}

}  // namespace

void add_restore_command(Syntax kontiki) {
  const Syntax command = kontiki.command(
      "restore", "Load a backup into a cluster that lacks its topics, or continue an interrupted restore",
      "kontiki restore monday -b new1:9092\nkontiki restore monday --replication-factor 1 --keep-expired\n"
      "kontiki restore monday --topic jobs");
  auto& options = runs_on_cluster(command, run_restore);
  command.path("FOLDER", options.folder, "a folder that `kontiki backup` wrote").required();
  const auto topics = command.texts(
      "-t,--topic TOPIC", options.topics,
      "restore only this topic or queue and its groups, without rules, quotas and users; may be repeated");
  command.boolean("--only-named", options.is_only_named, kOnlyNamedHelp).needs(topics);
  command.number("-r,--replication-factor N", options.replication_factor, 1, limits::kReplicasMax,
                 "replicas of each partition (default: as saved)");
  command.boolean("--without-schemas", options.omits_schemas,
                  "leave the schemas out; the ids in the records may then name other schemas");
  command.boolean("--keep-expired", options.keeps_expired,
                  "set retention.ms=-1 on topics with messages that are older than their retention");
  command.json(options.json);
}

}  // namespace kontiki::commands
