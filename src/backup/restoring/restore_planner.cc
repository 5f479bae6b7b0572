#include "backup/restoring/restore_planner.h"

#include "backup/contents/facts_file.h"
#include "backup/contents/saved_steps.h"
#include "backup/contents/unfinished_file.h"
#include "backup/files/shared.h"
#include "backup/restoring/bucket_topics.h"
#include "backup/restoring/expired_messages.h"
#include "backup/restoring/restored_job_batches.h"
#include "backup/restoring/tiered_plan.h"
#include "base/limits.h"
#include "cli/notice.h"
#include "kafka_client/jobs/schedules.h"
#include "metadata/settings/queue_restoring.h"
#include "metadata/settings/queue_rules.h"
#include "metadata/settings/topic_configs.h"
#include "metadata/tiering.h"

#include <fmt/format.h>

#include <algorithm>
#include <optional>
#include <utility>

namespace kontiki::backup {
namespace {

// After a redrive from a queue, brokers show the queue's own offsets under the name of the redrive's group too. Restored, that
// group would never go on, and so keep every job on the disk.
void drop_redrives_of_queues(Manifest& manifest) {
  std::set<std::string> aliases;
  for (const SavedTopic& topic : manifest.topics)
    if (topic.value_of(metadata::kQueueEnable) == "true") aliases.insert(kafka::redrive_group(topic.name));
  std::erase_if(manifest.groups, [&](const SavedGroup& group) { return aliases.contains(group.name); });
}

unexpected<Failure> exists_already(const std::string& topic) {
  return failed(
      ExitCode::kRefused,
      fmt::format(
          "topic '{}' exists already, so nothing was restored; restore into an empty cluster, choose "
          "other topics with --topic, or give a new name with --as. A connected producer creates its topics, even while idle: stop it, or "
          "start the brokers with --auto-create-topics false",
          topic));
}

unexpected<Failure> holds_other_messages(const std::string& topic) {
  return failed(
      ExitCode::kRefused,
      fmt::format(
          "topic '{0}' is left from an incomplete restore, but differs from this backup; delete it with "
          "`kontiki topic delete {0}`, and run the restore again",
          topic));
}

// A restore changes headers.
// Earlier versions replaced a timestamp of -1 or 0 by the current time, and their restores may be continued.
struct RecordPrint {
  std::int64_t timestamp_ms = 0;
  std::optional<std::size_t> key;
  std::optional<std::size_t> value;

  static RecordPrint of(const RecordView& record) {
    const std::hash<std::string_view> hash;
    return {record.timestamp_ms, record.key.transform(hash), record.value.transform(hash)};
  }
  bool is_copy_of(const RecordPrint& saved) const {
    return key == saved.key && value == saved.value &&
           (saved.timestamp_ms <= 0 || timestamp_ms == saved.timestamp_ms);
  }
};

class RestorePlanner {
 public:
  RestorePlanner(Io& io, Session& session, const RestoreOptions& options, RestorePlan& plan)
      : io_(io), session_(session), options_(options), plan_(plan), topics_(plan.manifest.topics) {}

  Outcome<void> run() {
    const auto is_kontiki = session_.is_kontiki();
    if (!is_kontiki) return unexpected(is_kontiki.error());
    plan_.is_kontiki = *is_kontiki;
    if (auto checked = check_batches_fit(plan_); !checked) return checked;
    if (auto checked = check_cluster(); !checked) return checked;
    if (auto checked = check_facts(); !checked) return checked;
    if (auto looked = look_at_existing(); !looked) return looked;
    if (auto planned = plan_tiered_topics(io_, session_, options_, plan_); !planned) return planned;
    for (SavedTopic& topic : topics_)
      if (plan_.is_from_bucket(topic))
        if (auto planned = plan_.bucket->plan(io_, session_, options_, plan_, topic); !planned)
          return planned;
    fit_settings();
    if (auto checked = check_unfinished(); !checked) return checked;
    if (auto checked = check_schedules(); !checked) return checked;
    for (SavedTopic& topic : topics_)
      if (auto checked = check_records(topic); !checked) return checked;
    if (auto spared = refuse_expiry_losses(plan_.expiry_losses); !spared) return spared;
    if (auto kept = keep_order_of_members(io_.err, plan_); !kept) return kept;
    if (plan_.is_kontiki) plan_.offsets.avoid_old_offsets(plan_.manifest);
    plan_.ranks.settle(plan_.offsets);
    plan_.manifest.has_job_details |= !plan_.ranks.is_empty();
    for (const SavedTopic& topic : topics_) {
      if (auto checked = check_begun(topic); !checked) return checked;
      if (!plan_.offsets.needs_dates(topic.name)) continue;
      auto read = plan_.reader.read_records(topic, [&](const RecordView& record) {
        plan_.offsets.date(record);
        return true;
      });
      if (!read) return read;
    }
    return {};
  }

 private:
  Outcome<void> check_cluster() {
    const auto cluster = session_.cluster();
    if (!cluster) return unexpected(cluster.error());
    const auto brokers = std::ssize(cluster->brokers);
    for (SavedTopic& topic : topics_) {
      if (cluster->topic(topic.name) != nullptr) plan_.begun[topic.name];
      if (options_.replication_factor > 0) topic.replication_factor = options_.replication_factor;
      if (topic.replication_factor > brokers && !plan_.begun.contains(topic.name) &&
          !plan_.is_from_bucket(topic))
        return failed(
            ExitCode::kRefused,
            fmt::format(
                "topic '{}' needs {} brokers and the cluster has {}; start more, or add --replication-factor {}",
                topic.name, topic.replication_factor, brokers, brokers));
      if (!topic.has_only_waiting || options_.topics.empty()) continue;
      const std::string& target = topic.settings[std::string(metadata::kDeliveryTopic)];
      if (cluster->topic(target) == nullptr && std::ranges::count(options_.topics, target) == 0)
        return failed(
            ExitCode::kUsage,
            fmt::format("topic '{0}' delivers to '{1}', which does not exist; add --topic {1}, or create it",
                        topic.name, target));
    }
    if (topics_.empty()) return {};
    // The question takes the name of a topic that does not exist, and that the user may create.
    const auto absent = std::ranges::find_if(
        topics_, [&](const SavedTopic& topic) { return !plan_.begun.contains(topic.name); });
    if (absent == topics_.end()) return {};
    if (auto chosen = choose_default_replicas(absent->name); !chosen) return chosen;
    return learn_defaults(absent->name);
  }

  // A backup does not say whether somebody chose one or two replicas, or the cluster was small. So such topics get the
  // default of this cluster, unless that is lower. With the default they also grow when this cluster does.
  Outcome<void> choose_default_replicas(const std::string& absent) {
    constexpr std::int32_t kSafeReplicas = 3;
    const auto is_small = [](const SavedTopic& topic) { return topic.replication_factor < kSafeReplicas; };
    if (options_.replication_factor > 0 || std::ranges::none_of(topics_, is_small)) return {};
    const kafka_client::NewTopic trial{absent, 1, -1, {}, true};
    const auto usual = session_.run(kafka_client::create_topic(session_.client(), trial),
                                    fmt::format("create topic '{}'", absent));
    if (!usual) return unexpected(usual.error());
    for (const SavedTopic& topic : topics_)
      if (is_small(topic) && topic.replication_factor <= usual->replication_factor)
        plan_.with_default_replicas.insert(topic.name);
    return {};
  }

  // It names what the cluster cannot keep, where that is no reason to fail.
  void fit_settings() {
    for (SavedTopic& topic : topics_) {
      topic.settings.erase(std::string(metadata::kQueueMerged));
      if (has_restore_mark(topic.settings)) topic.settings.erase(kRestoreMarkSetting);
      if (const auto refusal = metadata::check_replica_configs(
              topic.inherited, static_cast<std::size_t>(topic.replication_factor))) {
        cli::print_notice(io_.err, "kontiki: topic '{}' does not get a default of its old brokers: {}\n",
                          topic.name, *refusal);
        topic.inherited.erase("min.insync.replicas");
      }
      if (topic.records.count == 0 || topic.value_of(kTimestampType) != kAppendTime) continue;
      // An older release may have begun the topic.
      if (plan_.with_append_times.contains(topic.name) ||
          (plan_.is_kontiki && !plan_.begun.contains(topic.name)))
        plan_.with_append_times.insert(topic.name);
      else
        cli::print_notice(io_.err,
                          "kontiki: the messages of topic '{}' keep their times, but as CreateTime; {}\n",
                          topic.name,
                          plan_.is_kontiki ? "an earlier restore has begun the topic that way"
                                           : "only Kontiki can restore LogAppendTime");
    }
  }

  Outcome<void> check_unfinished() {
    // The key is the topic.
    std::map<std::string, std::size_t> runs;
    auto read =
        read_unfinished(plan_.reader, plan_.manifest, [&](const UnfinishedPage& page) -> Outcome<void> {
          runs[page.topic] += page.runs.size();
          plan_.ranks.add(page);
          return {};
        });
    if (!read || runs.empty()) return read;
    if (!plan_.is_kontiki)
      return failed(
          ExitCode::kRefused,
          "the backup says which jobs are finished, and only Kontiki can take that; restore it into "
          "Kontiki, or choose other topics with --topic");
    find_deep_queues(runs);
    return {};
  }

  Outcome<void> check_facts() {
    if (const auto topic = std::ranges::find_if(topics_, &SavedTopic::has_steps); topic != topics_.end())
      if (auto checked = check_steps_fit(session_, *topic, "restored"); !checked) return checked;
    const auto pass = [](const kafka::SetFactsRequest&) { return Outcome<void>{}; };
    if (auto read = read_steps(plan_.reader, plan_.manifest, pass); !read) return read;
    return read_facts(plan_.reader, plan_.manifest, [this](const kafka::SetFactsRequest& saved) {
      plan_.manifest.has_job_details |= !saved.page.rows.empty();
      return Outcome<void>{};
    });
  }

  void find_deep_queues(const std::map<std::string, std::size_t>& runs) {
    constexpr std::size_t kDeepRuns = 20'000;
    for (const SavedTopic& topic : topics_) {
      const auto found = runs.find(topic.name);
      if (found != runs.end() && found->second > kDeepRuns &&
          metadata::topic_config_value(topic.settings, metadata::kQueueEnable) == "true")
        plan_.deep_queues.insert(topic.name);
    }
  }

  // A refusal of a schedule is found before anything is restored.
  Outcome<void> check_schedules() {
    if (plan_.manifest.schedules.empty()) return {};
    const auto nothing_restored = [](const Failure& cause) {
      if (cause.code == ExitCode::kUnreachable) return failed(cause.code, cause.message);
      return failed(ExitCode::kRefused,
                    cause.message + "; nothing was restored: mend that, or choose other topics with --topic");
    };
    const std::string all_queues;
    const auto present =
        session_.run(kafka_client::list_schedules(session_.client(), all_queues), "list the schedules");
    if (!present) return nothing_restored(present.error());
    std::set<std::string> zones;
    for (const kafka::Schedule& saved : plan_.manifest.schedules) {
      const auto taken = std::ranges::lower_bound(*present, saved.name, {}, &kafka::Schedule::name);
      if (taken != present->end() && taken->name == saved.name && taken->queue != saved.queue)
        return failed(
            ExitCode::kRefused,
            fmt::format("queue '{1}' has a schedule '{0}' already, so nothing was restored; delete it "
                        "with `kontiki schedule delete {0}`, or choose other topics with --topic",
                        saved.name, taken->queue));
      if (plan_.begun.contains(saved.queue) || !zones.insert(saved.zone).second) continue;
      const auto checked = session_.run(kafka_client::check_schedule_fields(session_.client(), saved),
                                        fmt::format("create schedule '{}'", saved.name));
      if (!checked) return nothing_restored(checked.error());
    }
    return {};
  }

  Outcome<void> learn_defaults(const std::string& name) {
    auto defaults = session_.run(kafka_client::default_topic_settings(session_.client(), name),
                                 fmt::format("create topic '{}'", name));
    if (!defaults) return unexpected(defaults.error());
    plan_.defaults = std::move(*defaults);
    return {};
  }

  Outcome<void> look_at_existing() {
    const std::string mark = restore_mark(plan_.manifest);
    for (auto& [name, ranges] : plan_.begun) {
      const auto settings =
          session_.run(kafka_client::read_settings(session_.client(), kafka_client::SettingsOf::kTopic, name),
                       fmt::format("read the settings of topic '{}'", name));
      if (!settings) return unexpected(settings.error());
      SettingValues values = kafka_client::values_of(*settings);
      if (!has_loading_settings(values)) {
        plan_.finished.insert(name);
        plan_.in_use.insert(name);
      }
      if (values[kTimestampType] == kAppendTime) plan_.with_append_times.insert(name);
      if (values[kRestoreMarkSetting] != mark) continue;
      plan_.marked = name;
      plan_.finished.insert(name);
    }
    // A restore creates all its topics before it finishes one.
    const bool is_last_step = plan_.begun.size() == topics_.size() &&
                              (plan_.finished.size() < topics_.size() || !plan_.marked.empty());
    if (!plan_.finished.empty() && !is_last_step) return exists_already(*plan_.finished.begin());
    if (plan_.begun.empty()) return {};
    // If this user may not create such a topic, the defaults stay unknown, and the saved ones are set on each topic.
    if (plan_.begun.size() == topics_.size())
      if (auto learnt = learn_defaults(topics_.front().name.substr(0, 200) + "-defaults");
          !learnt && learnt.error().code != ExitCode::kRefused)
        return learnt;
    for (auto& [name, ranges] : plan_.begun) {
      auto found = log_ranges(session_, name);
      if (!found) return unexpected(found.error());
      ranges = std::move(*found);
    }
    return {};
  }

  Outcome<void> read_last_records(const std::string& topic, OffsetRanges ranges) {
    for (auto& [partition, range] : ranges) {
      if (range.begin != 0 && range.begin != plan_.offsets.base({topic, partition}))
        return holds_other_messages(topic);
      range.begin = std::max<std::int64_t>(range.end - 1, range.begin);
    }
    const auto deleted = read_ranges(session_, topic, ranges, [&](const RecordView& record) {
      last_[{topic, record.partition}] = RecordPrint::of(record);
      return true;
    });
    if (!deleted) return unexpected(deleted.error());
    if (*deleted > 0) return holds_other_messages(topic);
    return {};
  }

  Outcome<void> check_records(SavedTopic& topic) {
    ExpiredMessages expired(plan_.manifest, topic, wall_clock_ms());
    std::size_t count = 0;
    std::optional<Progress> progress(std::in_place, io_.err, "checked");
    auto read = plan_.reader.read_records(topic, [&](const RecordView& record) {
      progress->show(++count);
      plan_.offsets.add(record);
      if (!options_.topics.empty()) plan_.schema_marks.add(record);
      expired.add(record.partition, record.offset, record.timestamp_ms);
      return true;
    });
    progress.reset();
    if (!read) return read;
    const std::string notice = expired.settle(options_, !plan_.begun.empty(), plan_.expiry_losses);
    if (!notice.empty()) cli::print_notice(io_.err, "kontiki: {}\n", notice);
    return {};
  }

  // A record that is missing or foreign shifts all later ones. So the last one shows whether a partition begins as the backup does.
  void compare(const std::string& topic, const RecordView& record) {
    const TopicPartition partition{topic, record.partition};
    const auto last = last_.find(partition);
    if (last != last_.end() &&
        plan_.offsets.translate(partition, record.offset) + 1 == plan_.begun[topic][record.partition].end &&
        last->second.is_copy_of(RecordPrint::of(record)))
      matching_.insert(partition);
  }

  Outcome<void> check_begun(const SavedTopic& topic) {
    const auto begun = plan_.begun.find(topic.name);
    if (begun == plan_.begun.end() || plan_.is_from_bucket(topic)) return {};
    // A run that was killed behind a gap has its last record before that gap.
    for (auto& [number, range] : begun->second)
      range.end -= plan_.offsets.hole_before({topic.name, number}, range.end);
    // The mark names the backup, and says that all records are loaded.
    const bool is_finished = plan_.finished.contains(topic.name) || !plan_.marked.empty();
    if (std::ssize(begun->second) != topic.partitions)
      return is_finished ? exists_already(topic.name) : holds_other_messages(topic.name);
    if (!is_finished) {
      if (auto read = read_last_records(topic.name, begun->second); !read) return read;
      auto compared = plan_.reader.read_records(topic, [&](const RecordView& record) {
        compare(topic.name, record);
        return true;
      });
      if (!compared) return compared;
    }
    for (const auto& [number, range] : begun->second) {
      if (!plan_.finished.empty() && range.end < plan_.offsets.end({topic.name, number}))
        return exists_already(*plan_.finished.begin());
      const TopicPartition at{topic.name, number};
      const bool has_records = range.end > plan_.offsets.base(at) || last_.contains(at);
      if (!is_finished && has_records && !matching_.contains(at)) return holds_other_messages(topic.name);
    }
    return {};
  }

  Io& io_;
  Session& session_;
  const RestoreOptions& options_;
  RestorePlan& plan_;
  std::vector<SavedTopic>& topics_;
  // These are the last records of the partitions that an interrupted restore has written to.
  std::map<TopicPartition, RecordPrint> last_;
  // These partitions end with the record that the backup has there.
  std::set<TopicPartition> matching_;
};

}  // namespace

bool RestorePlan::is_from_bucket(const SavedTopic& topic) const {
  return bucket != nullptr && bucket->has(topic);
}

Outcome<RestorePlan> plan_restore(Io& io, Session& session, const RestoreOptions& options,
                                  const BackupReader& reader, Manifest manifest, BucketTopics* bucket) {
  if (!options.topics.empty()) manifest.keep_only(options.topics);
  drop_redrives_of_queues(manifest);
  RestoredOffsets offsets(manifest.topics);
  RestorePlan plan{reader, std::move(manifest), std::move(offsets), bucket};
  if (const auto checked = RestorePlanner(io, session, options, plan).run(); !checked)
    return unexpected(checked.error());
  return plan;
}

}  // namespace kontiki::backup
