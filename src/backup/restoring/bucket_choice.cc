// BucketTopics: the choice of the folders that a restore reads.
#include "backup/files/shared.h"
#include "backup/restoring/bucket_topics.h"
#include "backup/restoring/restore_plan.h"
#include "cli/notice.h"
#include "metadata/settings/key_partitioner.h"
#include "metadata/tiering.h"

#include <fmt/format.h>

#include <algorithm>
#include <set>
#include <utility>

namespace kontiki::backup {
namespace {

using LogsById = std::map<Uuid, StoredLogs>;

Outcome<bucket::Bucket> open_tier_bucket(const RestoreOptions& options) {
  const auto address = bucket::Address::parse(options.bucket);
  if (!address) return failed(ExitCode::kUsage, "--bucket " + address.error());
  if (const auto checked = bucket::check_place(options.bucket, options.access); !checked)
    return failed(ExitCode::kUsage, checked.error());
  return bucket::Bucket::open(*address, options.access);
}

// The brokers' disks may be much smaller than the topic, and no object names the old local retention.
SavedTopic topic_of_objects(const std::string& name, const Uuid& id) {
  SavedTopic topic;
  topic.name = name;
  topic.id = id;
  topic.settings = {{"cleanup.policy", "delete"},
                    {"retention.ms", "-1"},
                    {"retention.bytes", "-1"},
                    {std::string(metadata::kRemoteStorage), "true"},
                    {std::string(metadata::kLocalRetentionMs), "3600000"}};
  topic.inherited.emplace(metadata::kKeyPartitioner, metadata::kPartitionerOfNewTopics);
  return topic;
}

// The backup knows which messages were deleted. The bucket may have kept their objects until the cluster was lost.
void leave_out_deleted(const SavedTopic& topic, StoredLogs& logs) {
  for (auto& [partition, log] : logs) {
    const std::int64_t start = topic.start_of(partition);
    std::erase_if(log, [start](const StoredObject& object) { return object.below <= start; });
    if (log.empty() || log.front().missing_from < 0) continue;
    StoredObject& first = log.front();
    first.missing_from = start < first.name.first.value ? std::max(first.missing_from, start) : -1;
  }
  std::erase_if(logs, [](const auto& one) { return one.second.empty(); });
}

class FolderChoice {
 public:
  FolderChoice(Io& io, const RestoreOptions& options, bucket::Bucket& bucket, Manifest& manifest)
      : io_(io), options_(options), bucket_(bucket), manifest_(manifest) {}

  // `present` has the topics of the cluster.
  Outcome<LogsById> choose(const TopicIds& present) && {
    const auto folders = list_topic_folders(bucket_);
    if (!folders) return unexpected(folders.error());
    std::map<std::string, std::vector<Uuid>> by_name;
    for (const TopicFolder& folder : *folders)
      if (is_wanted(folder.topic)) by_name[folder.topic].push_back(folder.id);
    if (auto obeyed = keep_named_ids(by_name); !obeyed) return unexpected(obeyed.error());
    for (SavedTopic& topic : manifest_.topics) {
      if (!is_wanted(topic.name)) continue;
      if (auto taken = take_saved(topic, by_name[topic.name], present); !taken)
        return unexpected(taken.error());
      by_name.erase(topic.name);
    }
    for (const auto& [name, ids] : by_name)
      if (auto taken = take_unsaved(name, ids, present); !taken) return unexpected(taken.error());
    std::ranges::sort(manifest_.topics, {}, &SavedTopic::name);
    return std::move(chosen_);
  }

 private:
  bool is_wanted(const std::string& name) const {
    return options_.topics.empty() || std::ranges::count(options_.topics, name) > 0;
  }

  // An interrupted restore may have uploaded a part of the topic again.
  bool is_of_target(const std::string& name, const Uuid& id, const TopicIds& present) const {
    const auto target = present.find(options_.new_name.empty() ? name : options_.new_name);
    return target != present.end() && target->second == id;
  }

  Outcome<void> keep_named_ids(std::map<std::string, std::vector<Uuid>>& by_name) const {
    std::set<std::string> named;
    for (const std::string& text : options_.topic_ids) {
      const auto id = Uuid::parse(text);
      const auto owner = std::ranges::find_if(
          by_name, [&](const auto& one) { return id && std::ranges::count(one.second, *id) > 0; });
      if (!id || owner == by_name.end() || !named.insert(owner->first).second)
        return failed(ExitCode::kNotFound,
                      fmt::format("--topic-id {} names no folder of a chosen topic in {}, or a second one",
                                  printable(text), options_.bucket));
      const auto saved = std::ranges::find(manifest_.topics, owner->first, &SavedTopic::name);
      if (saved != manifest_.topics.end() && saved->id != id)
        return failed(ExitCode::kUsage,
                      fmt::format("the backup has another topic '{}' than that of --topic-id {}; restore "
                                  "that one without the backup",
                                  owner->first, text));
      owner->second = {*id};
    }
    return {};
  }

  Outcome<void> take_saved(SavedTopic& topic, const std::vector<Uuid>& ids, const TopicIds& present) {
    for (const Uuid& id : ids)
      if (id != topic.id && !is_of_target(topic.name, id, present))
        cli::print_notice(
            io_.err, "kontiki: the bucket also has another topic '{}', with the id {}; it is not restored\n",
            topic.name, id.text());
    if (!topic.id) return {};
    const Uuid id = *topic.id;
    auto logs = std::ranges::count(ids, id) > 0 ? list_stored_logs(bucket_, {topic.name, id}) : StoredLogs();
    if (!logs) return unexpected(logs.error());
    const std::int32_t stored_partitions = logs->empty() ? 0 : logs->rbegin()->first + 1;
    leave_out_deleted(topic, *logs);
    if (logs->empty() && !manifest_.left_in_bucket.contains(id)) return {};
    // The topic may have become tiered after the backup.
    SettingValues tiered = topic.settings;
    tiered[std::string(metadata::kRemoteStorage)] = "true";
    if (const auto refusal = metadata::check_tiering({}, tiered))
      return failed(ExitCode::kRefused,
                    fmt::format("topic '{}' was no plain log when the backup was made; restore it without "
                                "the backup, or without --bucket",
                                topic.name));
    topic.settings = std::move(tiered);
    topic.partitions = std::max(topic.partitions, stored_partitions);
    chosen_[id] = std::move(*logs);
    return {};
  }

  Outcome<void> take_unsaved(const std::string& name, const std::vector<Uuid>& ids, const TopicIds& present) {
    LogsById found;
    for (const Uuid& id : ids) {
      auto logs = list_stored_logs(bucket_, {name, id});
      if (!logs) return unexpected(logs.error());
      if (!logs->empty()) found[id] = std::move(*logs);
    }
    if (found.size() > 1)
      std::erase_if(found, [&](const auto& one) { return is_of_target(name, one.first, present); });
    if (found.empty()) return {};
    if (found.size() > 1) return unexpected(several_topics(name, found));
    SavedTopic& topic = manifest_.topics.emplace_back(topic_of_objects(name, found.begin()->first));
    topic.partitions = found.begin()->second.rbegin()->first + 1;
    cli::print_notice(io_.err,
                      "kontiki: no backup has the settings of topic '{}'; it gets {}, as its objects "
                      "show, and keeps its messages for ever\n",
                      name, count_of(static_cast<std::size_t>(topic.partitions), "partition"));
    chosen_.merge(found);
    return {};
  }

  Failure several_topics(const std::string& name, const LogsById& found) const {
    std::string message =
        fmt::format("{} has {} topics named '{}'; choose one:", options_.bucket, found.size(), name);
    for (const auto& [id, logs] : found) {
      std::size_t objects = 0;
      std::int64_t newest_ms = -1;
      for (const auto& [partition, log] : logs) {
        objects += log.size();
        for (const StoredObject& object : log) newest_ms = std::max(newest_ms, object.name.newest_ms);
      }
      message += fmt::format("\n  --topic-id={} has {}{}", id.text(), count_of(objects, "object"),
                             newest_ms < 0 ? "" : ", with messages up to " + time_text(newest_ms));
    }
    return {ExitCode::kUsage, message};
  }

  Io& io_;
  const RestoreOptions& options_;
  bucket::Bucket& bucket_;
  Manifest& manifest_;
  LogsById chosen_;
};

}  // namespace

Outcome<std::unique_ptr<BucketTopics>> BucketTopics::find(Io& io, Session& session,
                                                          const RestoreOptions& options, Manifest& manifest) {
  auto opened = open_tier_bucket(options);
  if (!opened) return unexpected(opened.error());
  if (auto required = session.run(session.client().require_kontiki("restore from a bucket")); !required)
    return unexpected(required.error());
  const auto cluster = session.cluster();
  if (!cluster) return unexpected(cluster.error());
  auto all = std::make_unique<BucketTopics>(std::move(*opened));
  auto chosen = FolderChoice(io, options, all->bucket_, manifest).choose(topic_ids_of(*cluster));
  if (!chosen) return unexpected(chosen.error());
  for (auto& [id, logs] : *chosen) all->topics_[id].logs = std::move(logs);
  for (const std::string& name : options.topics)
    if (std::ranges::count(manifest.topics, name, &SavedTopic::name) == 0)
      return failed(ExitCode::kNotFound,
                    fmt::format("{} has no objects of topic '{}'{}", options.bucket, name,
                                options.place.empty() ? "" : ", and the backup lacks it"));
  if (options.place.empty() && chosen->empty())
    return failed(ExitCode::kNotFound,
                  fmt::format("{} has no objects of tiered topics; give the address that the brokers had as "
                              "--bucket, or name a backup without --bucket",
                              options.bucket));
  for (const SavedTopic& topic : manifest.topics)
    if (!all->has(topic) && metadata::is_tiered(topic.settings) &&
        (options.topics.empty() || std::ranges::count(options.topics, topic.name) > 0))
      cli::print_notice(io.err,
                        "kontiki: {} has no objects of topic '{}'; it gets only what the backup has\n",
                        options.bucket, topic.name);
  return all;
}

}  // namespace kontiki::backup
