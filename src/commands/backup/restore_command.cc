// `kontiki restore`: recreates the contents of a backup in a cluster that does not have its topics.
#include "base/limits.h"
#include "commands/backup/backup_list.h"
#include "commands/backup/queue_parts.h"
#include "commands/backup/restorer.h"
#include "commands/common/client_commands.h"

#include <fmt/format.h>

#include <utility>

namespace kontiki::commands {
namespace {

void print_backups(Io& io, const BackupStore& store, const std::vector<ListedBackup>& backups, bool as_json) {
  Table table({"BACKUP", "STATE", "TOPICS", "MESSAGES"});
  json::array rows;
  for (const ListedBackup& one : backups) {
    const auto known = [&](std::size_t count) {
      return one.state >= ListedBackup::State::kIncomplete ? static_cast<std::int64_t>(count) : -1;
    };
    table.add({store.address_of(one.name), std::string(name_of(one.state)), number_text(known(one.topics)),
               number_text(known(one.messages))});
    rows.push_back({{"backup", store.address_of(one.name)},
                    {"state", name_of(one.state)},
                    {"begun_ms", one.begun_ms},
                    {"cluster_id", one.cluster_id},
                    {"topics", number_json(known(one.topics))},
                    {"messages", number_json(known(one.messages))}});
  }
  print_rows(io.out, as_json, rows, table, "");
}

// The newest backup may be that of a new and empty cluster. So the user has to choose one.
Outcome<Manifest> read_manifest(Io& io, BackupStore& store, const RestoreOptions& options) {
  const auto text = store.get(kManifestFile);
  if (text) return parse_manifest(*text, store.address_of(kManifestFile));
  if (bucket::is_url(options.place) && text.error().code != ExitCode::kNotFound)
    return unexpected(text.error());
  const auto backups = list_backups(store, "");
  if (!backups && bucket::is_url(options.place)) return unexpected(backups.error());
  if (!backups || backups->empty())
    return failed(ExitCode::kNotFound,
                  fmt::format("{} is not a finished backup: {}", options.place, text.error().message));
  print_backups(io, store, *backups, options.json);
  return failed(ExitCode::kUsage, fmt::format("{} holds {}; name the one to restore", options.place,
                                              count_of(backups->size(), "backup")));
}

int run_restore(Io& io, const RestoreOptions& given) {
  RestoreOptions options = given;
  const auto store = BackupStore::open(options.place, options.access);
  if (!store) return fail(io, store.error());
  auto manifest = read_manifest(io, **store, options);
  if (!manifest) return fail(io, manifest.error());
  const BackupReader reader(**store, manifest->parts);
  return run_in_session(io, [&](Session& session) -> Outcome<void> {
    if (!options.is_only_named)
      if (auto added = add_parts_to_restore(session, io.err, *manifest, options.topics); !added) return added;
    auto plan = plan_restore(io, session, options, reader, std::move(*manifest));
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
      "kontiki restore s3://my-bucket/kontiki\n"
      "kontiki restore monday --topic jobs");
  auto& options = runs_on_cluster(command, run_restore);
  command
      .path("FOLDER", options.place,
            "a backup in a folder, or s3://NAME/PREFIX/BACKUP; a place with several backups lists them")
      .required();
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
  add_bucket_flags(command, options.access);
  command.json(options.json);
}

}  // namespace kontiki::commands
