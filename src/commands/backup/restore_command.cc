// `kontiki restore`: recreates the contents of a backup in a cluster that does not have its topics, or merges a queue.
#include "backup/contents/queue_parts.h"
#include "backup/files/backup_list.h"
#include "backup/merging/merger.h"
#include "backup/restoring/bucket_topics.h"
#include "backup/restoring/restore_planner.h"
#include "backup/restoring/restored_rules.h"
#include "backup/restoring/restorer.h"
#include "base/limits.h"
#include "bucket/bucket.h"
#include "cli/notice.h"
#include "commands/backup/backup_flags.h"
#include "commands/common/client_commands.h"
#include "commands/common/common_flags.h"

#include <fmt/format.h>

#include <utility>

namespace kontiki::commands {
namespace {

struct RestoreFlags : backup::RestoreOptions {
  bool omits_rules = false;
};

void print_backups(Io& io, const backup::BackupStore& store, const std::vector<backup::ListedBackup>& backups,
                   bool as_json) {
  Table table({"BACKUP", "STATE", "TOPICS", "MESSAGES"});
  json::array rows;
  for (const backup::ListedBackup& one : backups) {
    const auto known = [&](std::size_t count) {
      return one.state >= backup::ListedBackup::State::kIncomplete ? static_cast<std::int64_t>(count) : -1;
    };
    table.add({store.address_of(one.name), std::string(backup::name_of(one.state)),
               number_text(known(one.topics)), number_text(known(one.messages))});
    rows.push_back({{"backup", store.address_of(one.name)},
                    {"state", backup::name_of(one.state)},
                    {"begun_ms", one.begun_ms},
                    {"cluster_id", one.cluster_id},
                    {"topics", number_json(known(one.topics))},
                    {"messages", number_json(known(one.messages))}});
  }
  print_rows(io.out, as_json, rows, table, "");
}

// The newest backup may be that of a new and empty cluster. So the user has to choose one.
Outcome<backup::Manifest> read_manifest(Io& io, backup::BackupStore& store,
                                        const backup::RestoreOptions& options) {
  const auto text = store.get(backup::kManifestFile);
  if (text) return backup::parse_manifest(*text, store.address_of(backup::kManifestFile));
  if (bucket::is_url(options.place) && text.error().code != ExitCode::kNotFound)
    return unexpected(text.error());
  const auto backups = backup::list_backups(store, "");
  if (!backups && bucket::is_url(options.place)) return unexpected(backups.error());
  if (!backups || backups->empty())
    return failed(ExitCode::kNotFound,
                  fmt::format("{} is not a finished backup: {}", options.place, text.error().message));
  print_backups(io, store, *backups, options.json);
  return failed(ExitCode::kUsage, fmt::format("{} holds {}; name the one to restore", options.place,
                                              count_of(backups->size(), "backup")));
}

// It puts the new names into the manifest and the options.
Outcome<backup::Renaming> rename_chosen(Io& io, backup::RestoreOptions& options, backup::Manifest& manifest) {
  if (options.new_name.empty()) return backup::Renaming();
  if (!options.is_only_named) options.topics = backup::with_saved_parts(io.err, manifest, options.topics);
  auto renaming = backup::Renaming::of(manifest, options.topics, options.new_name);
  if (!renaming) return renaming;
  for (const kafka::Schedule& schedule : manifest.schedules)
    if (!renaming->topic(schedule.queue).empty())
      cli::print_notice(io.err,
                        "kontiki: the copy does not get schedule '{}', so that its jobs do not run twice\n",
                        printable(schedule.name));
  renaming->apply(manifest);
  for (std::string& name : options.topics) name = renaming->topic(name);
  // An import could change the versions of the original's subjects.
  options.omits_schemas = true;
  return renaming;
}

Outcome<void> show_restore_plan(Io& io, Session& session, const backup::RestoreOptions& options,
                                const backup::RestorePlan& plan) {
  const backup::Manifest& manifest = plan.manifest;
  const std::size_t rules = manifest.rules.size() + plan.rules_of_copies;
  const auto schemas = options.omits_schemas
                           ? Outcome<std::size_t>(0)
                           : backup::restore_schemas(session, plan.reader, options.topics, plan.schema_marks,
                                                     manifest.schemas, true);
  if (!schemas) return unexpected(schemas.error());
  Table table({"TOPIC", "PARTITIONS", "MESSAGES"});
  json::array names;
  for (const backup::SavedTopic& topic : manifest.topics) {
    table.add({topic.name, number_text(topic.partitions),
               number_text(plan.is_from_bucket(topic) ? -1 : topic.records.count)});
    names.emplace_back(topic.name);
  }
  if (options.json) {
    json::object fields{
        {"dry_run", true},
        {"topics", manifest.topics.size()},
        {"topic_names", names},
        {"messages", plan.bucket == nullptr ? json::value(manifest.messages()) : json::value()},
        {"groups", manifest.groups.size()},
        {"rules", rules},
        {"quotas", manifest.quotas.size()},
        {"schemas", *schemas},
        {"schedules", manifest.schedules.size()},
        {"lacks", backup::lacks_json(manifest.lacks)}};
    if (plan.bucket != nullptr) plan.bucket->add_objects_json(fields);
    print_json(io.out, fields);
    return {};
  }
  backup::tell_lacks(io.err, manifest);
  table.print(io.out);
  if (plan.bucket != nullptr) fmt::print(io.out, "would read {}\n", plan.bucket->objects_text());
  fmt::print(io.out, "would restore these topics, {}, {}, {}, {} and {}; nothing was changed\n",
             count_of(manifest.groups.size(), "group"), count_of(manifest.schedules.size(), "schedule"),
             count_of(*schemas, "schema"), count_of(rules, "rule"),
             count_of(manifest.quotas.size(), "quota"));
  return {};
}

int run_restore(Io& io, const RestoreFlags& given) {
  RestoreFlags options = given;
  if ((options.merges || !options.new_name.empty()) && options.topics.size() != 1)
    return fail(io,
                {ExitCode::kUsage, fmt::format("{} takes exactly one --topic; run the command once for each",
                                               options.merges ? "--merge" : "--as")});
  if (options.place.empty() && options.bucket.empty())
    return fail(io,
                {ExitCode::kUsage, "FOLDER is required, unless --bucket names the objects of tiered topics"});
  // The flags of buckets may be meant only for --bucket.
  const bool is_folder_beside_bucket = !options.bucket.empty() && !bucket::is_url(options.place);
  const auto store =
      backup::BackupStore::open(options.place, is_folder_beside_bucket ? bucket::Access() : options.access);
  if (!store) return fail(io, store.error());
  for (const std::string& place : {options.place, options.bucket})
    if (const std::string warning = bucket::endpoint_warning(place, options.access); !warning.empty())
      cli::print_notice(io.err, "kontiki: {}\n", warning);
  auto manifest = options.place.empty() ? backup::Manifest() : read_manifest(io, **store, options);
  if (!manifest) return fail(io, manifest.error());
  std::unique_ptr<backup::BucketTopics> tiered;
  const auto find_tiered = [&](Session& session) -> Outcome<void> {
    auto found = backup::BucketTopics::find(io, session, options, *manifest);
    if (!found) return unexpected(found.error());
    tiered = std::move(*found);
    return {};
  };
  if (const int code = options.bucket.empty() ? 0 : run_in_session(io, find_tiered); code != 0) return code;
  if (const auto checked = backup::check_chosen_topics(options, *manifest); !checked)
    return fail(io, checked.error());
  const auto saved_rules = manifest->rules;
  if (options.omits_rules) manifest->rules.clear();
  auto renaming = rename_chosen(io, options, *manifest);
  if (!renaming) return fail(io, renaming.error());
  const backup::BackupReader reader(**store, manifest->parts, std::move(*renaming));
  return run_in_session(io, [&](Session& session) -> Outcome<void> {
    if (options.merges) return backup::merge_queue(io, session, options, reader, std::move(*manifest));
    if (!options.is_only_named && options.new_name.empty())
      if (auto added = backup::add_parts_to_restore(session, io.err, *manifest, options.topics); !added)
        return added;
    if (auto fits = options.topics.empty() ? backup::check_rules_fit(session, *manifest) : Outcome<void>{};
        !fits)
      return fits;
    auto plan = backup::plan_restore(io, session, options, reader, std::move(*manifest), tiered.get());
    if (!plan) return unexpected(plan.error());
    if (!options.new_name.empty() && !options.omits_rules)
      if (auto denied =
              backup::deny_copies_like_originals(io, session, *plan, saved_rules, options.is_dry_run);
          !denied)
        return denied;
    if (options.is_dry_run) return show_restore_plan(io, session, options, *plan);
    catch_interrupts();
    return backup::carry_out_restore(io, session, options, *plan);
  });
}

}  // namespace

void add_restore_command(Syntax kontiki) {
  const Syntax command = kontiki.command(
      "restore", "Load a backup into a cluster that lacks its topics, or continue an interrupted restore",
      "kontiki restore monday -b new1:9092\nkontiki restore monday --replication-factor 1 --keep-expired\n"
      "kontiki restore s3://my-bucket/kontiki\n"
      "kontiki restore monday --topic jobs --as jobs-monday --dry-run\n"
      "kontiki restore monday --topic jobs --merge\n"
      "kontiki restore monday --bucket s3://my-bucket/tiered");
  auto& options = runs_on_cluster(command, run_restore);
  command.path("FOLDER", options.place,
               "a backup in a folder, or s3://NAME/PREFIX/BACKUP; a place with several backups lists them");
  const auto topics = command.texts(
      "-t,--topic TOPIC", options.topics,
      "restore only this topic or queue and its groups, without rules, quotas and users; may be repeated");
  command.boolean("--only-named", options.is_only_named, kOnlyNamedHelp).needs(topics);
  const auto merge =
      command
          .boolean("--merge", options.merges,
                   "undo a purge: add the unfinished jobs and dead letters that the queue lacks")
          .needs(topics);
  command
      .boolean("--again", options.merges_again, "merge a backup that was merged before, after another purge")
      .needs(merge);
  command
      .boolean("--without-letters", options.is_only_named,
               "merge only the jobs, since a purge deletes no dead letter")
      .needs(merge);
  command
      .name("--as NAME", options.new_name,
            "give the topic or queue this name, and restore it beside the original")
      .needs(topics)
      .excludes(merge);
  command.boolean("--dry-run", options.is_dry_run,
                  "check the backup and the cluster, show what would be restored, and change nothing");
  command
      .number("-r,--replication-factor N", options.replication_factor, 1, limits::kReplicasMax,
              "replicas of each partition (default: as saved; the cluster's default in place of 1 or 2)")
      .excludes(merge);
  command.boolean("--without-schemas", options.omits_schemas,
                  "leave the schemas out; the ids in the records may then name other schemas");
  command
      .boolean("--without-rules", options.omits_rules,
               "add no ACLs, although users whom they kept out may then read the messages")
      .excludes(merge);
  const auto keep_expired =
      command
          .boolean("--keep-expired", options.keeps_expired,
                   "set retention.ms=-1 on topics with messages that are older than their retention")
          .excludes(merge);
  const auto keep_needed =
      command
          .boolean("--keep-needed", options.keeps_needed,
                   "do that only for topics that would lose unread messages, or all their messages")
          .excludes(merge)
          .excludes(keep_expired);
  command
      .boolean("--drop-expired", options.drops_expired,
               "let retention delete those messages, even unread ones or all of a topic")
      .excludes(merge)
      .excludes(keep_expired)
      .excludes(keep_needed);
  const auto tiered =
      command
          .name("--bucket ADDRESS", options.bucket,
                "take tiered topics from their objects at s3://NAME/PREFIX; FOLDER may then be left out")
          .excludes(merge);
  command
      .texts("--topic-id ID", options.topic_ids,
             "choose among topics with one name in the bucket; may be repeated")
      .needs(tiered);
  command
      .boolean("--skip-missing", options.skips_missing,
               "go on without the messages of missing or damaged objects")
      .excludes(merge);
  add_bucket_flags(command, options.access);
  command.json(options.json);
}

}  // namespace kontiki::commands
