#include "commands/cluster/site_comparison.h"

#include "kafka_client/jobs/schedules.h"
#include "kafka_client/mirrors/copied_state.h"
#include "kafka_client/mirrors/inspection.h"
#include "kafka_client/mirrors/queue_state.h"
#include "kafka_client/reader.h"
#include "kafka_client/removal.h"
#include "metadata/move_targets.h"
#include "metadata/settings/group_configs.h"
#include "metadata/settings/queue_rules.h"

#include <fmt/format.h>

#include <algorithm>
#include <map>
#include <re2/re2.h>
#include <set>
#include <utility>

namespace kontiki::commands {
namespace {

// A Kafka has no ties and no schedules.
struct SiteState {
  kafka_client::TiesByTopic ties;
  std::vector<kafka_client::Schedule> schedules;
  std::vector<kafka_client::Group> groups;
  std::map<std::string, kafka_client::SettingValues> settings;
  std::set<std::string> compacted;
  std::set<std::string> ordered;
};

// A group whose settings this user may not read could be ordered.
coro::Task<bool> may_be_ordered_group(kafka_client::Client& client, const std::string& group) {
  const auto reading = kafka_client::read_settings(client, kafka_client::SettingsOf::kGroup, group);
  const auto read = co_await attempt(reading);
  co_return !read || kafka_client::values_of(*read)[std::string(metadata::kShareOrdered)] == "true";
}

coro::Task<SiteState> read_site_state(kafka_client::Client& client, const std::vector<std::string>& topics) {
  SiteState state;
  const std::string all;
  if (co_await client.is_kontiki()) {
    state.ties = co_await kafka_client::describe_ties(client, topics);
    state.schedules = co_await kafka_client::list_schedules(client, all);
  }
  state.groups = co_await kafka_client::list_groups(client, all);
  for (const std::string& name : topics) {
    const auto read = co_await kafka_client::read_settings(client, kafka_client::SettingsOf::kTopic, name);
    state.settings[name] = kafka_client::copied_settings(read);
    if (kafka_client::values_of(read)["cleanup.policy"].contains("compact")) state.compacted.insert(name);
    if (kafka_client::values_of(read)[std::string(metadata::kQueueOrdered)] == "true")
      state.ordered.insert(name);
    if (!state.ties.contains(name)) continue;
    for (const std::string& group : state.ties.at(name).readers) {
      const bool is_ordered = co_await may_be_ordered_group(client, group);
      if (is_ordered) state.ordered.insert(name);
    }
  }
  co_return state;
}

// Each partition must have a leader, and the mirror's user must have the right to read.
coro::Task<> try_reading(kafka_client::Client& client, const TopicInfo& topic) {
  const std::vector<TopicPartition> partitions = partitions_in(topic);
  const auto ends = co_await kafka_client::offsets_at(client, partitions, kafka_client::kEnd);
  for (const auto& end : ends) co_await kafka_client::fetch_once(client, end.first, end.second);
}

// Returns the mirror of each copy that is not promoted.
Outcome<std::map<std::string, std::string>> survey_mirrors(Session& here, const std::string& name,
                                                           const kafka_client::MirrorChange& change,
                                                           SiteComparison& into) {
  const auto mirrors = here.run(kafka_client::list_mirrors(here.client()), "list the mirrors");
  if (!mirrors) return unexpected(mirrors.error());
  std::map<std::string, std::string> owners;
  for (const kafka_client::MirrorStatus& one : *mirrors) {
    const auto& stored = one.stored;
    for (const auto& topic : one.topics)
      if (topic.partitions > 0 && topic.state != kafka::mirror_state::kPromoted)
        owners[topic.name] = stored.name;
    if (stored.name != name) continue;
    into.namesake = one;
    const bool is_same =
        (stored.source_cluster_id.empty() || stored.source_cluster_id == into.source_cluster_id) &&
        stored.topics == change.topics.value_or("") && stored.exclude == change.exclude.value_or("");
    if (!is_same && one.state != kafka::mirror_state::kPromoted)
      return failed(ExitCode::kRefused,
                    fmt::format("mirror '{0}' exists with another source, --topics or --exclude; give those "
                                "of `kontiki mirror status {0}`, or choose another name",
                                name));
  }
  return owners;
}

Outcome<SiteComparison> choose_replaced(Sites sites, const std::string& mirror,
                                        const kafka_client::MirrorChange& change) {
  const re2::RE2 only(change.topics.value_or(""), re2::RE2::Quiet),
      except(change.exclude.value_or(""), re2::RE2::Quiet);
  if (!only.ok() || !except.ok())
    return failed(ExitCode::kUsage,
                  fmt::format("{} must be a regular expression: {}", only.ok() ? "--exclude" : "--topics",
                              (only.ok() ? except : only).error()));
  const auto here = sites.here.cluster();
  if (!here) return unexpected(here.error());
  const auto source = sites.source.cluster();
  if (!source) return failed_at_source(source.error());
  if (here->cluster_id == source->cluster_id)
    return failed(ExitCode::kRefused, "--from names this cluster itself; give the brokers of the other site");
  SiteComparison found{.source_cluster_id = source->cluster_id};
  const auto owners = survey_mirrors(sites.here, mirror, change, found);
  if (!owners) return unexpected(owners.error());
  for (const TopicInfo& topic : here->topics) {
    if (kafka_client::is_internal_at_any_cluster(topic.name) || re2::RE2::FullMatch(topic.name, except) ||
        (!only.pattern().empty() && !re2::RE2::FullMatch(topic.name, only)))
      continue;
    const TopicInfo* other = source->topic(topic.name);
    const auto owner = owners->find(topic.name);
    if (other == nullptr)
      found.only_here.push_back(topic.name);
    else if (owner == owners->end())
      found.replaced.push_back({.here = topic, .at_source = *other});
    else if (owner->second != mirror)
      return failed(
          ExitCode::kRefused,
          fmt::format(
              "topic '{}' is a copy of mirror '{}'; promote that, or leave the topic out with --exclude",
              topic.name, owner->second));
  }
  return found;
}

// `lineage` is that of the source's topic. A copy that is not promoted tells no cut.
Outcome<void> find_cuts(Session& source, const std::vector<Uuid>& lineage, ReplacedTopic& topic) {
  if (lineage.empty() || lineage.front() != topic.here.id) return {};
  const std::vector<TopicPartition> partitions = partitions_in(topic.at_source);
  auto cuts =
      source.run(kafka_client::known_offsets_at(source.client(), partitions, kafka::kPromotionTimestamp));
  if (!cuts) return failed_at_source(cuts.error());
  if (cuts->size() < partitions.size())
    return failed(ExitCode::kRefused,
                  fmt::format("topic '{}' of the source is a copy of this one, and shows no promotion; see "
                              "`kontiki mirror list` there",
                              topic.here.name));
  topic.cuts = std::move(*cuts);
  return {};
}

void compare_topic_settings(const kafka_client::SettingValues& theirs, ReplacedTopic& topic) {
  if (topic.here.partitions.size() != topic.at_source.partitions.size())
    topic.differences.push_back(fmt::format("It has {} here, and {} at the source.",
                                            count_of(topic.here.partitions.size(), "partition"),
                                            topic.at_source.partitions.size()));
  kafka_client::SettingValues named = theirs;
  named.insert(topic.settings.begin(), topic.settings.end());
  for (const auto& one : named) {
    const auto shown = [&one](const kafka_client::SettingValues& values) {
      return values.contains(one.first) ? fmt::format("'{}'", values.at(one.first)) : "not set";
    };
    if (shown(topic.settings) != shown(theirs))
      topic.differences.push_back(fmt::format("{} is {} here, and {} at the source.", one.first,
                                              shown(topic.settings), shown(theirs)));
  }
}

void compare_schedules(const SiteState& here, const SiteState& source, ReplacedTopic& topic) {
  const auto definition = [](kafka::Schedule schedule) {
    schedule.next_ms = schedule.created_ms = -1;
    return schedule;
  };
  for (const kafka_client::Schedule& one : here.schedules) {
    if (one.queue != topic.here.name) continue;
    topic.schedules.push_back(kafka_client::schedule_json(one));
    const auto other = std::ranges::find(source.schedules, one.name, &kafka::Schedule::name);
    if (other == source.schedules.end())
      topic.differences.push_back(fmt::format("The source lacks the schedule '{}'.", one.name));
    else if (definition(one) != definition(*other))
      topic.differences.push_back(fmt::format("The schedule '{}' differs at the source.", one.name));
  }
}

void compare_groups(const SiteState& here, const SiteState& source, ReplacedTopic& topic) {
  const std::string& name = topic.here.name;
  for (const kafka_client::Group& group : here.groups) {
    const std::size_t before = topic.offsets.size();
    for (auto at = group.offsets.lower_bound({name, 0}); at != group.offsets.end() && at->first.topic == name;
         ++at)
      topic.offsets.push_back(json::object{
          {"group", group.name}, {"partition", at->first.partition}, {"offset", at->second.offset}});
    if (topic.offsets.size() == before) continue;
    // A coordinator need not know a share group.
    const bool is_at_source =
        std::ranges::binary_search(source.groups, group.name, {}, &kafka_client::Group::name) ||
        group.name == kafka_client::own_share_group(name, topic.settings) ||
        (source.ties.contains(name) && std::ranges::count(source.ties.at(name).readers, group.name) > 0);
    if (!is_at_source)
      topic.differences.push_back(fmt::format("The source lacks the group '{}'.", group.name));
  }
}

// A broker would create a deleted topic of dead letters again, for a queue that is still there.
void put_targets_last(std::vector<ReplacedTopic>& topics) {
  std::set<std::string> targets;
  for (const ReplacedTopic& topic : topics)
    for (const metadata::MoveTarget& target : metadata::move_targets_of(topic.here.name, topic.settings))
      targets.insert(target.topic);
  std::ranges::sort(topics, {}, [&targets](const ReplacedTopic& topic) {
    return std::pair(targets.contains(topic.here.name), topic.here.name);
  });
}

}  // namespace

unexpected<Failure> failed_at_source(const Failure& failure) {
  return failed(failure.code, "at the source of --from and --from-config: " + failure.message);
}

Outcome<SiteComparison> compare_sites(Sites sites, const std::string& mirror,
                                      const kafka_client::MirrorChange& change) {
  kafka_client::Client& client = sites.here.client();
  if (const auto offered = sites.here.run(client.require_kontiki("replace topics")); !offered)
    return unexpected(offered.error());
  auto found = choose_replaced(sites, mirror, change);
  if (!found || found->replaced.empty()) return found;
  std::vector<std::string> names;
  for (const ReplacedTopic& topic : found->replaced) names.push_back(topic.here.name);
  if (const auto allowed = sites.here.run(kafka_client::check_may_delete(client, names)); !allowed)
    return unexpected(allowed.error());
  auto here = sites.here.run(read_site_state(client, names), "describe the topics");
  if (!here) return unexpected(here.error());
  auto source = sites.source.run(read_site_state(sites.source.client(), names), "describe the topics");
  if (!source) return failed_at_source(source.error());
  for (ReplacedTopic& topic : found->replaced) {
    const std::string& name = topic.here.name;
    if (const auto read = sites.source.run(try_reading(sites.source.client(), topic.at_source)); !read)
      return failed_at_source(read.error());
    if (const auto cut = find_cuts(sites.source, source->ties[name].earlier_ids, topic); !cut)
      return unexpected(cut.error());
    if (std::ranges::count(here->ties[name].earlier_ids, topic.at_source.id.value_or(Uuid())) > 0)
      topic.differences.emplace_back(
          "It was promoted from a copy of the source, so THIS site may be the newer one.");
    topic.settings = here->settings[name];
    topic.is_compacted = here->compacted.contains(name) || source->compacted.contains(name);
    topic.is_ordered = here->ordered.contains(name) || source->ordered.contains(name);
    compare_topic_settings(source->settings[name], topic);
    compare_schedules(*here, *source, topic);
    compare_groups(*here, *source, topic);
  }
  put_targets_last(found->replaced);
  return found;
}

}  // namespace kontiki::commands
