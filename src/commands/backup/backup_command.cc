// `kontiki backup`: saves a running cluster into a folder or a bucket, through Kafka's protocol.
#include "backup/contents/queue_parts.h"
#include "backup/files/backup_list.h"
#include "backup/saving/cluster_saver.h"
#include "bucket/bucket.h"
#include "cli/notice.h"
#include "commands/backup/backup_flags.h"
#include "commands/common/client_commands.h"
#include "commands/common/common_flags.h"
#include "commands/terminal/shared.h"

#include <fmt/format.h>

#include <cstdint>
#include <filesystem>
#include <string>
#include <vector>

namespace kontiki::commands {
namespace {

struct BackupOptions {
  std::string place;
  bucket::Access access;
  bool omits_records = false;
  bool saves_tiered = true;
  std::vector<std::string> topics;  // empty: all
  bool is_only_named = false;
  std::int64_t wait_ms = backup::kBackupWaitMs;
  bool json = false;
};

void print_backup(Io& io, const BackupOptions& options, const backup::BackupJob& job, std::size_t schemas) {
  const backup::Manifest& manifest = job.manifest;
  if (options.json) {
    json::object fields{{"topics", manifest.topics.size()},
                        {"messages", manifest.messages()},
                        {"groups", manifest.groups.size()},
                        {"rules", manifest.rules.size()},
                        {"users", manifest.users.size()},
                        {"quotas", manifest.quotas.size()},
                        {"schemas", schemas},
                        {"schedules", manifest.schedules.size()},
                        {"expired", job.expired},
                        {"lacks", backup::lacks_json(manifest.lacks)}};
    if (bucket::is_url(options.place)) fields["backup"] = job.writer.address();
    return print_json(io.out, fields);
  }
  fmt::print(io.out, "saved {}, {}, {}, {} and {} in {}\n", count_of(manifest.topics.size(), "topic"),
             count_of(manifest.messages(), "message"), count_of(manifest.groups.size(), "group"),
             count_of(manifest.rules.size(), "rule"), count_of(manifest.users.size(), "user name"),
             job.writer.address());
  if (!manifest.quotas.empty()) fmt::print(io.out, "saved {}\n", count_of(manifest.quotas.size(), "quota"));
  if (!manifest.schedules.empty())
    fmt::print(io.out, "saved {}\n", count_of(manifest.schedules.size(), "schedule"));
  if (schemas > 0) fmt::print(io.out, "saved {}\n", count_of(schemas, "schema"));
  if (!manifest.left_in_bucket.empty())
    fmt::print(io.out, "left the uploaded messages of {} in their bucket; a restore needs --bucket\n",
               count_of(manifest.left_in_bucket.size(), "tiered topic"));
  if (job.expired > 0)
    fmt::print(io.out, "left out up to {} that expired, finished or were purged meanwhile\n",
               count_of(static_cast<std::size_t>(job.expired), "message"));
}

// In a bucket, each backup gets a new folder below the prefix.
Outcome<std::unique_ptr<backup::BackupWriter>> open_backup_writer(Session& session,
                                                                  backup::BackupStore& store,
                                                                  const std::string& place) {
  if (bucket::is_url(place)) {
    const auto cluster = session.cluster();
    if (!cluster) return unexpected(cluster.error());
    return backup::BackupWriter::compressed(store,
                                            backup::new_backup_name(cluster->cluster_id, wall_clock_ms()));
  }
  std::error_code unreadable;
  if (std::filesystem::exists(place, unreadable) && !std::filesystem::is_empty(place, unreadable))
    return failed(ExitCode::kUsage, fmt::format("{} is not an empty folder; name a new one", place));
  return backup::BackupWriter::plain(place);
}

Outcome<void> run_backup(Io& io, Session& session, const BackupOptions& options) {
  const auto store = backup::BackupStore::open(options.place, options.access);
  if (!store) return unexpected(store.error());
  if (const std::string warning = bucket::endpoint_warning(options.place, options.access); !warning.empty())
    cli::print_notice(io.err, "kontiki: {}\n", warning);
  const auto writer = open_backup_writer(session, **store, options.place);
  if (!writer) return unexpected(writer.error());
  backup::BackupJob job{session, io.err, **writer, options.topics, options.wait_ms};
  job.saves_tiered = options.saves_tiered;
  const auto schemas = backup::save_cluster(job, !options.omits_records, options.is_only_named);
  if (!schemas) return unexpected(schemas.error());
  print_backup(io, options, job, *schemas);
  if (job.manifest.lacks.empty()) return {};
  for (const backup::BackupLack& lack : job.manifest.lacks)
    cli::print_notice(io.err, "kontiki: {}\n", printable(lack.message));
  return failed(
      ExitCode::kNotDelivered,
      fmt::format("the backup {} is incomplete; it can be restored, but keep the previous backup too",
                  job.writer.address()));
}

}  // namespace

void add_backup_command(Syntax kontiki) {
  const Syntax command = kontiki.command(
      "backup", "Save messages, jobs, settings, offsets, schedules, schemas, rules, quotas and users",
      "kontiki backup monday\nkontiki backup s3://my-bucket/kontiki\n"
      "kontiki backup orders-only --topic orders");
  auto& options = runs_connected(command, run_backup);
  command.path("FOLDER", options.place, "a new or empty folder, or s3://NAME/PREFIX").required();
  const auto no_records =
      command.boolean("--no-records", options.omits_records, "save everything but the messages and jobs");
  command
      .on_switch(
          "--records", [&options](bool is_on) { options.omits_records |= !is_on; },
          "save the messages and jobs (the default)")
      .excludes(no_records);
  command
      .duration("--wait DURATION", options.wait_ms,
                "how long to wait for an open transaction or a redrive that hides messages (default: 30s)")
      .excludes(no_records);
  const auto take_tiered = [&options](const std::string& word) -> Syntax::Taken {
    options.saves_tiered = word == "true";
    return {};
  };
  command
      .on_value("--backup-tiered BOOL", take_tiered,
                "false: leave out the messages that tiered topics have in their bucket (default: true)")
      .one_of({"true", "false"})
      .excludes(no_records);
  const auto topics = command.texts(
      "-t,--topic TOPIC", options.topics,
      "save only this topic or queue and its offsets, without rules, quotas and users; may be repeated");
  command.boolean("--only-named", options.is_only_named, kOnlyNamedHelp).needs(topics);
  add_bucket_flags(command, options.access);
  command.json(options.json);
}

}  // namespace kontiki::commands
