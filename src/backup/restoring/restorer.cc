#include "backup/restoring/restorer.h"

#include "backup/contents/facts_file.h"
#include "backup/contents/saved_schemas.h"
#include "backup/contents/unfinished_file.h"
#include "backup/files/shared.h"
#include "backup/restoring/bucket_topics.h"
#include "backup/restoring/first_places.h"
#include "backup/restoring/record_loader.h"
#include "backup/restoring/restore_report.h"
#include "backup/restoring/restore_skips.h"
#include "backup/restoring/restored_job_batches.h"
#include "backup/restoring/restored_results.h"
#include "cli/notice.h"
#include "kafka_client/groups.h"
#include "kafka_client/jobs/schedules.h"
#include "kafka_client/mirrors/queue_state.h"
#include "kafka_client/quotas.h"
#include "metadata/result_topics.h"
#include "metadata/settings/queue_restoring.h"
#include "metadata/settings/queue_rules.h"
#include "metadata/settings/topic_configs.h"
#include "metadata/tiering.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

namespace kontiki::backup {
namespace {

using kafka_client::SettingChanges;

class Restore {
 public:
  Restore(Io& io, Session& session, const RestoreOptions& options, RestorePlan& plan)
      : io_(io), session_(session), options_(options), plan_(plan), manifest_(plan.manifest) {
    for (const SavedTopic& topic : manifest_.topics) topics_[topic.name] = &topic;
  }

  Outcome<void> run() {
    tell_lacks(io_.err, manifest_);
    if (!plan_.begun.empty()) cli::print_notice(io_.err, "kontiki: an interrupted restore is continued\n");
    if (!options_.omits_schemas) {
      const auto schemas = restore_schemas(session_, plan_.reader, options_.topics, plan_.schema_marks,
                                           manifest_.schemas, false);
      if (!schemas) return unexpected(schemas.error());
      schemas_ = *schemas;
    }
    if (plan_.finished.empty()) {
      if (const auto loaded = load_topics(); !loaded)
        return incomplete(interrupted() ? interruption() : loaded.error());
      for (const SavedGroup& group : manifest_.groups)
        if (goes_on()) restore_offsets(group);
      if (const auto set = goes_on() ? restore_unfinished() : Outcome<void>{}; !set)
        return incomplete(set.error());
      if (const auto set = goes_on() ? restore_facts() : Outcome<void>{}; !set)
        return incomplete(set.error());
    }
    if (const auto set = goes_on() ? set_mark() : Outcome<void>{}; !set) return incomplete(set.error());
    if (const auto set = goes_on() ? skip_lost_offsets(session_, plan_) : Outcome<void>{}; !set)
      return incomplete(set.error());
    if (const auto set = goes_on() ? restore_ids_in_gaps() : Outcome<void>{}; !set)
      return incomplete(set.error());
    if (const auto set = goes_on() ? restore_batches(io_.err, session_, plan_) : Outcome<void>{}; !set)
      return incomplete(set.error());
    // Retention starts here, when everything that depends on the records is done. A group can name only a topic that takes dead
    // letters.
    finish_topics(true);
    for (const SavedGroup& group : manifest_.groups)
      if (goes_on()) restore_settings(group);
    finish_topics(false);
    restore_schedules();
    // Quotas would slow the restore down, and the ACLs may lock its user out. So these two come last.
    if (goes_on() && !manifest_.quotas.empty() &&
        succeeded(session_.run(kafka_client::change_quotas(session_.client(), manifest_.quotas),
                               "set the quotas", "`kontiki quota list` shows which quotas were set")))
      quotas_ = manifest_.quotas.size();
    if (!goes_on()) return incomplete(*stop_);
    const std::vector<std::string> users = users_without_password();
    if (!manifest_.rules.empty() &&
        succeeded(session_.run(kafka_client::create_rules(session_.client(), manifest_.rules), "add the rule",
                               "`kontiki acl list` shows which rules were added")))
      rules_ = manifest_.rules.size();
    if (!stop_) remove_mark();
    if (stop_) return incomplete(*stop_);
    print_restored(io_, options_, plan_,
                   {manifest_.groups.size() - failed_groups_.size(), rules_ + plan_.rules_of_copies, quotas_,
                    schemas_, schedules_, users, problems_});
    if (problems_.empty() && manifest_.lacks.empty()) return {};
    if (problems_.empty())
      return failed(
          ExitCode::kNotDelivered,
          "the restore has ended, but the backup was incomplete; the cluster lacks the parts named above");
    return failed(ExitCode::kRefused,
                  fmt::format("these parts were not restored:\n  {}", fmt::join(problems_, "\n  ")));
  }

 private:
  static unexpected<Failure> incomplete(const Failure& cause) {
    return failed(cause.code,
                  cause.message + "; the restore is incomplete: run the same command again to continue it");
  }

  bool goes_on() {
    if (interrupted()) stop_ = interruption();
    return !stop_;
  }

  Outcome<void> load_topics() {
    for (const SavedTopic& topic : manifest_.topics) {
      if (!goes_on()) return unexpected(*stop_);
      if (plan_.is_from_bucket(topic))
        if (auto loaded = plan_.bucket->load(io_, session_, options_, plan_, topic); !loaded) return loaded;
      if (plan_.begun.contains(topic.name) || plan_.is_from_bucket(topic)) continue;
      const auto settings = first_settings(topic, plan_, plan_.with_append_times.contains(topic.name));
      const std::int32_t replicas =
          plan_.with_default_replicas.contains(topic.name) ? -1 : topic.replication_factor;
      if (auto created = create_topic(session_, {topic.name, topic.partitions, replicas, settings}); !created)
        return created;
    }
    for (const SavedTopic& topic : manifest_.topics)
      if (auto known =
              session_.run(kafka_client::await_setting(session_.client(), kafka_client::SettingsOf::kTopic,
                                                       topic.name, "retention.ms", "-1"),
                           fmt::format("confirm retention.ms of topic '{}'", topic.name));
          !known)
        return known;
    const auto cluster = session_.cluster();
    if (!cluster) return unexpected(cluster.error());
    const TopicIds ids = topic_ids_of(*cluster);
    for (const SavedTopic& topic : manifest_.topics)
      if (auto loaded = load_records(topic, ids); !loaded) return loaded;
    return {};
  }

  Outcome<void> load_records(const SavedTopic& topic, const TopicIds& ids) {
    kafka_client::Offsets bases, starts;
    OffsetRanges present = plan_.begun[topic.name];
    for (const TopicPartition& at : topic.all_partitions()) {
      bases[at] = plan_.offsets.base(at);
      present[at.partition].end -= bases[at];
      // Other topics keep their gap, so that no consumer's offset is out of range.
      if (topic.frees_finished() && bases[at] > 0) starts[at] = bases[at];
    }
    if (plan_.is_from_bucket(topic) || (topic.records.count == 0 && starts.empty())) return {};
    if (auto skipped = skip_offsets(session_, bases); !skipped) return skipped;
    BatchForm form = batch_form_of(topic, topic);
    form.has_one_time = plan_.with_append_times.contains(topic.name);
    RecordLoader loader(session_, topic.name, form, plan_.reader.renaming().saved_topic(topic.name));
    Progress progress(io_.err, "restored");
    std::size_t lost_letters = 0, count = 0;
    const auto queue = metadata::takes_results(topic.settings)
                           ? topics_.find(metadata::queue_of_results(topic.name))
                           : topics_.end();
    std::string result_job;
    auto read = plan_.reader.read_records(topic, [&](RecordView record) -> Outcome<bool> {
      progress.show(++count);
      first_places_.mark(record);
      if (!plan_.offsets.translate_letter(record, ids)) ++lost_letters;
      drop_times_of_letter(record, topic);
      if (queue != topics_.end()) translate_result(record, *queue->second, plan_.offsets, ids, result_job);
      std::int64_t& written = present[record.partition].end;
      if (topic.has_batches)
        if (const auto gap = skip_hole(session_, plan_, loader, record, written); !gap)
          return unexpected(gap.error());
      if (written-- > 0) return true;
      if (const auto added = loader.add(record); !added) return unexpected(added.error());
      return true;
    });
    if (!read) return read;
    if (auto flushed = loader.flush(); !flushed) return flushed;
    if (lost_letters > 0)
      cli::print_notice(
          io_.err,
          "kontiki: topic '{}' has {} without content whose original is not restored; a redrive refuses those\n",
          topic.name, count_of(lost_letters, "dead letter"));
    const auto ranges = log_ranges(session_, topic.name);
    if (!ranges) return unexpected(ranges.error());
    for (const auto& [partition, range] : *ranges)
      if (range.end != plan_.offsets.end({topic.name, partition}))
        return failed(
            ExitCode::kRefused,
            fmt::format(
                "another producer, or a late batch of a killed restore, has written to topic '{}'; stop all producers, delete the topic, and run the restore again",
                topic.name));
    if (starts.empty()) return {};
    const std::string what = fmt::format("trim topic '{}'", topic.name);
    return session_.run(kafka_client::delete_records(session_.client(), starts, what), what);
  }

  kafka_client::GroupOffsets translated_offsets(const SavedGroup& group) const {
    kafka_client::GroupOffsets offsets;
    for (const auto& [at, one] : group.offsets) {
      // A share group would begin at the end of a partition that it had not read yet, such as an added one, and skip its backlog.
      if (group.is_share && !offsets.contains({at.topic, 0}))
        if (const auto topic = topics_.find(at.topic); topic != topics_.end())
          for (std::int32_t number = 0; number < topic->second->partitions; ++number)
            offsets[{at.topic, number}].offset = plan_.offsets.base({at.topic, number});
      offsets[at] = {plan_.offsets.translate(at, one.offset), one.metadata};
    }
    return offsets;
  }

  void restore_offsets(const SavedGroup& group) {
    if (group.offsets.empty()) return;
    auto restored = group.is_share ? require_share_groups(session_) : Outcome<void>{};
    if (!restored)
      restored.error().message = fmt::format("group '{}': {}", group.name, restored.error().message);
    if (restored)
      restored = session_.run(kafka_client::move_offsets(session_.client(), group.name, group.is_share,
                                                         translated_offsets(group)),
                              fmt::format("set the offsets of group '{}'", group.name));
    if (!succeeded(restored)) failed_groups_.insert(group.name);
  }

  // Only a queue parks jobs, so a deep one has to be a queue already. It hands out, ends and deletes nothing.
  static SettingChanges holding_settings() {
    return {{std::string(metadata::kQueuePaused), "true"},
            {std::string(metadata::kQueueRestoring), "true"},
            {std::string(metadata::kQueueDeadLetters), ""},  // their topic takes none yet
            {"retention.finished.ms", "-1"}};
  }

  Outcome<void> hold_deep_queues() {
    for (const SavedTopic& topic : manifest_.topics) {
      if (!plan_.deep_queues.contains(topic.name)) continue;
      SettingChanges changes = holding_settings();
      for (const auto& [name, value] : topic.settings)
        if (name.starts_with("queue.") && name != metadata::kQueueResults) changes.emplace(name, value);
      if (auto changed = change_some(kafka_client::SettingsOf::kTopic, topic.name, changes); !changed)
        return changed;
    }
    return {};
  }

  Outcome<void> restore_unfinished() {
    if (auto held = hold_deep_queues(); !held) return held;
    return read_unfinished(plan_.reader, manifest_, [&](const UnfinishedPage& saved) -> Outcome<void> {
      UnfinishedPage page = translated(saved, plan_.offsets);
      plan_.ranks.translate(page);
      if (failed_groups_.contains(page.group_id) || page.from_offset == page.end_offset) return {};
      const std::string what = fmt::format("set the unfinished messages of group '{}'", page.group_id);
      const auto set = session_.run(session_.client().ask_leader({page.topic, page.partition}, page, what,
                                                                 kafka_client::Wait(page.timeout_ms)),
                                    what);
      if (!set) return unexpected(set.error());
      return {};
    });
  }

  Outcome<void> restore_facts() {
    if (!plan_.is_kontiki && manifest_.has_job_details)
      problems_.emplace_back(
          "the outcomes, errors and ids of jobs, and the order of delayed ones, because only Kontiki takes them");
    if (!plan_.is_kontiki) return {};
    const auto restore = [&](const kafka::SetFactsRequest& saved) -> Outcome<void> {
      if (kafka_client::is_batch_kind(saved.page.kind)) return {};
      return set_facts(session_, translated(saved, plan_.offsets));
    };
    if (auto set = read_steps(plan_.reader, manifest_, restore); !set) return set;
    return read_facts(plan_.reader, manifest_, restore);
  }

  // A partition takes only ids below its end, so these come after the gap behind the records.
  Outcome<void> restore_ids_in_gaps() {
    if (!plan_.is_kontiki) return {};
    return read_facts(plan_.reader, manifest_, [&](const kafka::SetFactsRequest& saved) -> Outcome<void> {
      for (const kafka::SetFactsRequest& request : ids_in_gaps(saved, plan_.offsets))
        if (auto set = set_facts(session_, request); !set) return set;
      return {};
    });
  }

  void restore_settings(const SavedGroup& group) {
    SettingChanges changes(group.settings.begin(), group.settings.end());
    // The group may be at work on other topics of this cluster.
    if (!options_.topics.empty() && !changes.empty()) {
      const auto present = session_.run(
          kafka_client::read_settings(session_.client(), kafka_client::SettingsOf::kGroup, group.name),
          fmt::format("read the settings of group '{}'", group.name));
      if (!present) {
        succeeded(unexpected(present.error()));
        return;
      }
      for (const auto& [name, value] : kafka_client::own_values_of(*present)) changes.erase(name);
    }
    if (!apply(kafka_client::SettingsOf::kGroup, group.name, changes) && group.offsets.empty())
      failed_groups_.insert(group.name);
  }

  // A schedule goes on with its next planned time, and keeps the beat of its interval. Many are created at once, since each
  // waits for all brokers.
  void restore_schedules() {
    constexpr std::size_t kAtOnce = 16;
    for (std::size_t next = 0; next < manifest_.schedules.size() && goes_on();) {
      std::vector<coro::Task<kafka_client::ChangedSchedule>> creations;
      for (; next < manifest_.schedules.size() && creations.size() < kAtOnce; ++next)
        creations.push_back(kafka_client::change_schedule(
            session_.client(), kafka::ChangeScheduleRequest::kCreate, manifest_.schedules[next]));
      for (const auto& creation : creations) {
        const auto created = session_.run(creation);
        if (created)
          ++schedules_;
        else
          succeeded(unexpected(created.error()));
      }
    }
  }

  Outcome<void> set_mark() {
    marked_ = plan_.marked;
    const auto loading = std::ranges::find_if(
        manifest_.topics, [&](const SavedTopic& one) { return !plan_.finished.contains(one.name); });
    if (!marked_.empty() || loading == manifest_.topics.end()) return {};
    marked_ = loading->name;
    return change_some(kafka_client::SettingsOf::kTopic, marked_,
                       {{kRestoreMarkSetting, restore_mark(manifest_)}});
  }

  void remove_mark() {
    if (unmarking_.empty()) return;
    const auto removed = change_some(kafka_client::SettingsOf::kTopic, marked_, unmarking_);
    if (removed || rules_ == 0 || removed.error().code != ExitCode::kRefused) return void(succeeded(removed));
    cli::print_notice(
        io_.err,
        "kontiki: the restored ACLs do not let this user remove the restore's mark, which has no effect on the "
        "topic; an administrator removes it with `kontiki topic alter {} --unset {}`\n",
        marked_, kRestoreMarkSetting);
  }

  void finish_topics(bool of_dead_letters) {
    for (const SavedTopic& topic : manifest_.topics)
      if (topic.settings.contains(std::string(metadata::kTakesDeadLetters)) == of_dead_letters)
        finish_topic(topic);
  }

  // The dead letters of a queue may go to another queue, which comes first. So does the topic of its results.
  void finish_topic(const SavedTopic& topic) {
    // A run that left its mark may have applied only some settings of a topic.
    if ((plan_.marked.empty() && plan_.finished.contains(topic.name)) ||
        !finishing_.insert(topic.name).second)
      return;
    const auto letters = metadata::topic_config_value(topic.settings, metadata::kQueueDeadLetters);
    const auto target = topics_.find(letters);
    if (target != topics_.end()) finish_topic(*target->second);
    if (const auto results = topics_.find(metadata::results_topic(topic.name)); results != topics_.end())
      finish_topic(*results->second);
    SettingChanges changes = final_settings(topic);
    if (topic.name == marked_) {
      unmarking_[kRestoreMarkSetting] = changes[kRestoreMarkSetting];
      changes.erase(kRestoreMarkSetting);
    }
    if (goes_on()) apply(kafka_client::SettingsOf::kTopic, topic.name, changes);
  }

  SettingChanges final_settings(const SavedTopic& topic) {
    SettingChanges changes;
    for (const auto& [name, value] : metadata::loading_configs()) changes[name] = std::nullopt;
    if (plan_.deep_queues.contains(topic.name))
      for (const auto& [name, value] : holding_settings()) changes[name] = std::nullopt;
    if (plan_.with_append_times.contains(topic.name))
      changes[std::string(metadata::kQueueRestoring)] = std::nullopt;
    if (plan_.is_from_bucket(topic)) changes[std::string(metadata::kLocalRetentionBytes)] = std::nullopt;
    SettingValues inherited = topic.inherited;
    // A topic of a cluster without this setting left the choice to each writer. No key may move to another partition.
    inherited.emplace("key.partitioner", "per-writer");
    if (!plan_.defaults.contains("key.partitioner")) inherited.erase("key.partitioner");
    for (const auto& [name, value] : inherited)
      if (plan_.defaults[name] != value) changes[name] = value;
    for (const auto& [name, value] : topic.settings) changes[name] = value;
    if (topic.records.count > 0 && !topic.has_only_waiting &&
        changes.erase(std::string(metadata::kDeliveryTopic)) > 0) {
      changes["retention.ms"] = changes["retention.bytes"] = "-1";
      problems_.push_back(fmt::format(
          "delivery.topic and the retention of topic '{}', because this backup does not say which messages still wait: with "
          "that setting, delivered and cancelled ones would be delivered again; make a new backup, or copy those that you "
          "need to a topic that has the setting",
          topic.name));
    }
    return changes;
  }

  Outcome<void> change_some(kafka_client::SettingsOf kind, const std::string& name,
                            const SettingChanges& changes) {
    const std::string owner =
        fmt::format("{} '{}'", kind == kafka_client::SettingsOf::kTopic ? "topic" : "group", name);
    return session_.run(kafka_client::change_settings(session_.client(), kind, name, changes),
                        "alter " + owner,
                        fmt::format("the settings of {} may or may not have changed", owner));
  }

  // A backup of Kafka may have settings that Kontiki refuses. Then the others are set one by one. False if one is not set.
  bool apply(kafka_client::SettingsOf kind, const std::string& name, const SettingChanges& changes) {
    if (changes.empty()) return true;
    const auto all = change_some(kind, name, changes);
    if (all || all.error().code == ExitCode::kUnreachable) return succeeded(all);
    bool is_whole = true;
    for (const auto& change : changes) {
      if (succeeded(change_some(kind, name, {change}))) continue;
      is_whole = false;
      if (change.first != "cleanup.policy" && change.first != metadata::kDeliveryTopic) continue;
      // Retention would delete records that should be compacted, or that still wait.
      problems_.push_back(fmt::format("the other settings of topic '{}'", name));
      break;
    }
    return is_whole;
  }

  // A refusal leaves out one part. Without an answer the restore stops, and can be continued.
  bool succeeded(const Outcome<void>& step) {
    if (step) return true;
    problems_.push_back(step.error().message);
    if (step.error().code == ExitCode::kUnreachable) stop_ = step.error();
    return false;
  }

  std::vector<std::string> users_without_password() {
    std::vector<std::string> missing = manifest_.users;
    if (missing.empty()) return missing;
    // All saved users are listed if the cluster does not show its own.
    if (const auto present = session_.wait(kafka_client::list_users(session_.client())))
      for (const kafka_client::ScramUser& user : *present) std::erase(missing, user.user);
    return missing;
  }

  Io& io_;
  Session& session_;
  const RestoreOptions& options_;
  RestorePlan& plan_;
  const Manifest& manifest_;
  FirstPlaces first_places_{manifest_, plan_.offsets, plan_.reader.renaming()};
  std::map<std::string_view, const SavedTopic*> topics_;  // by name
  std::string marked_;                                    // the topic with the mark
  SettingChanges unmarking_;                              // gives it its saved value
  std::set<std::string> failed_groups_;
  std::set<std::string> finishing_;  // topics whose settings are applied, or about to be
  std::size_t rules_ = 0;            // that are restored
  std::size_t schemas_ = 0;          // that are restored
  std::size_t quotas_ = 0;           // that are restored
  std::size_t schedules_ = 0;        // that are restored
  std::optional<Failure> stop_;      // why no further step is taken
  std::vector<std::string> problems_;
};

}  // namespace

Outcome<void> carry_out_restore(Io& io, Session& session, const RestoreOptions& options, RestorePlan& plan) {
  return Restore(io, session, options, plan).run();
}

}  // namespace kontiki::backup
