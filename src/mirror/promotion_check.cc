#include "mirror/promotion_check.h"

#include "broker/admin/topic_pattern.h"
#include "kafka/messages/describe_groups.h"
#include "kafka/messages/list_offsets.h"
#include "kafka_client/mirrors/copied_state.h"
#include "kafka_client/mirrors/mirrors.h"
#include "metadata/move_targets.h"
#include "metadata/queues.h"
#include "metadata/settings/queue_rules.h"
#include "metadata/settings/topic_configs.h"
#include "mirror/keepers/companion.h"
#include "mirror/keepers/copied_job_batches.h"
#include "mirror/keepers/group_survey.h"
#include "mirror/lost_features.h"
#include "mirror/source_ends.h"
#include "mirror/writer_watch.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

namespace kontiki::mirror {
namespace {

class PromotionCheck {
 public:
  PromotionCheck(Work& work, ViewRef view, const std::string& only)
      : work_(work),
        source_(work.source.client()),
        view_(std::move(view)),
        mirror_(view_->mirrors.at(work.id)),
        only_(only),
        scope_(only, "") {}

  Task<Checklist> run(bool watches_writers) {
    kafka::MetadataRequest everything;
    everything.topics.reset();
    const auto surveying = work_.source.survey(everything, mirror_.mirror.source_cluster_id);
    const kafka::MetadataResponse listing = co_await surveying;
    sort_topics(listing);
    check_targets();
    for (const auto& [name, topic] : topics_) warn_of_ignored_settings(name, topic.settings, list_);
    WriterWatch writers(work_, partitions_in(topics_));
    co_await writers.begin();
    co_await check_records(writers.ends());
    co_await check_moved();
    co_await check_groups();
    co_await check_sight();
    const auto companions = make_companions(work_);
    for (const auto& companion : companions) co_await companion->check(topics_, list_);
    if (watches_writers) co_await writers.judge(list_);
    co_return std::move(list_);
  }

 private:
  using Listed = kafka::MetadataResponse::Topic;

  void sort_topics(const kafka::MetadataResponse& listing) {
    const Scope chosen(mirror_.mirror);
    std::map<std::string, const Listed*> at_source;
    std::vector<std::string> names;
    for (const Listed& listed : listing.topics) {
      if (!is_users_topic(listed)) continue;
      const std::string& name = *listed.name;
      at_source[name] = &listed;
      if (mirror_.copies.contains(name)) continue;
      if (chosen.has(name)) names.push_back(name);
      if (scope_.has(name)) sort_uncopied(listed, chosen.has(name));
    }
    for (const auto& [name, copy] : mirror_.copies) {
      names.push_back(name);
      if (scope_.has(name)) sort_copy(name, copy, at_source[name]);
    }
    for (const std::string& warning : pattern_warnings(mirror_, listing)) list_.warns("pattern", "", warning);
    if (const auto warning = broker::unmatched_pattern("--topics", only_, names))
      list_.blocks("pattern", "", *warning);
  }

  void sort_uncopied(const Listed& listed, bool is_chosen) {
    const std::string& name = *listed.name;
    if (has_moved(*view_, mirror_.mirror, listed)) {
      if (is_chosen) std::ranges::move(kafka_client::partitions_of(listed), std::back_inserter(moved_));
    } else if (!is_chosen) {
      list_.warns(
          "topic", name,
          fmt::format("The topic '{}' stays behind: the mirror's --topics or --exclude leaves it out.",
                      name));
    } else {
      list_.blocks(
          "topic", name,
          fmt::format("The topic '{}' has no copy. {}", name,
                      view_->topics.contains(name) ? named(taken_name(mirror_.mirror).reason, name)
                                                   : "Wait a moment, or see `kontiki mirror status`."));
    }
  }

  std::string named(std::string advice, const std::string& topic) const {
    return kafka_client::with_mirror_names(std::move(advice), work_.name, {&topic, 1});
  }

  void sort_copy(const std::string& name, const CopyView& copy, const Listed* listed) {
    const auto stopped = [&](const std::string& reason) {
      return fmt::format("The copy '{}' has stopped. {}", name, named(reason, name));
    };
    if (copy.copy.stop == states::kDeleted && listed == nullptr)
      list_.warns("topic", name, stopped(copy.copy.stop_reason));
    else if (!copy.copy.stop.empty())
      list_.blocks("topic", name, stopped(copy.copy.stop_reason));
    else if (listed == nullptr)
      list_.blocks("topic", name, stopped("The source does not show the topic to the mirror's user."));
    else if (!may_be_same_topic(listed->topic_id, copy.copy.source_id))
      list_.blocks("topic", name, stopped(topic_made_anew().reason));
    else if (std::ssize(listed->partitions) != copy.partitions)
      list_.blocks(
          "topic", name,
          fmt::format("The copy '{}' has {} of {} partitions. Wait a moment, or see `kontiki mirror status`.",
                      name, copy.partitions, listed->partitions.size()));
    else
      topics_[name] = {copy.id, copy.partitions, copy.configs, copy.copy.source_id};
  }

  // Messages would move into a topic that is no longer copied, or into one that is still read-only.
  void check_targets() {
    for (const auto& [name, copy] : mirror_.copies)
      for (const metadata::MoveTarget& target : metadata::move_targets_of(name, copy.configs)) {
        if (!mirror_.copies.contains(target.topic) || scope_.has(name) == scope_.has(target.topic)) continue;
        list_.blocks("topic", name,
                     fmt::format("The topic '{}' moves messages to '{}'. Give a --topics that matches both.",
                                 name, target.topic));
      }
  }

  Task<> check_records(const Offsets& first_ends) {
    constexpr std::int64_t kRecentMs = 60'000;
    const std::vector<TopicPartition> partitions = partitions_in(topics_);
    const auto asking =
        at_home(kafka_client::offsets_at(work_.home.client(), partitions, kafka_client::kEnd));
    const Offsets copied = co_await asking;
    const Offsets ends = co_await kafka_client::offsets_at(source_, partitions, kafka_client::kEnd,
                                                           kafka_client::Isolation::kUncommitted);
    const Offsets recent = co_await kafka_client::known_offsets_at(
        source_, partitions, std::max<std::int64_t>(0, work_.loop.clock.wall_ms() - kRecentMs));
    for (const auto& [name, topic] : topics_) {
      std::int64_t has = 0, lacks = 0;
      bool is_recent = false;
      for (const TopicPartition& at : partitions_in(name, topic)) {
        const std::int64_t here = kafka_client::offset_in(copied, at),
                           there = kafka_client::offset_in(ends, at);
        if (here > there)
          list_.blocks(
              "topic", name,
              fmt::format(
                  "Partition {} of the topic '{}' ends at offset {} at the source, and at {} in the copy. The source was cut back.",
                  at.partition, name, there, here));
        has += here;
        lacks += std::max<std::int64_t>(0, there - here);
        is_recent = is_recent || kafka_client::offset_in(recent, at) >= 0;
      }
      list_.brings(
          "topic", name,
          fmt::format("The copy '{}' has {} of {} offsets.{}{}", name, has, has + lacks,
                      lacks > 0 ? " A promotion waits for the rest." : "",
                      has_rule_of_batches(topic.settings)
                          ? " It is a queue, and gets the state of its jobs and batches."
                      : metadata::is_queue(topic.settings) ? " It is a queue, and gets the state of its jobs."
                                                           : ""));
      if (is_recent)
        list_.warns(
            "producer", name,
            fmt::format(
                "The topic '{}' has messages of the last minute. Make sure that its producers have stopped.",
                name));
    }
    const Task<> deciding = await_decisions(work_, first_ends);
    Outcome<> decided = co_await attempt(deciding);
    if (!decided && decided.error().code == Code::kConflict)
      list_.blocks("producer", "", decided.error().message);
    else
      co_await std::move(decided);
  }

  // A topic that this mirror has promoted is no part of the promotion. A topic of an earlier mirror may be expected in it.
  Task<> check_moved() {
    if (moved_.empty()) co_return;
    const Offsets cuts =
        co_await kafka_client::known_offsets_at(work_.home.client(), moved_, kafka::kPromotionTimestamp);
    const kafka_client::LogEnds ends = co_await kafka_client::known_ends(source_, moved_);
    std::map<std::string, std::int64_t> left;
    std::set<std::string> unknown;
    for (const TopicPartition& at : moved_) {
      const std::int64_t later = ends.messages_from(at, kafka_client::offset_in(cuts, at));
      if (later < 0)
        unknown.insert(at.topic);
      else if (later > 0)
        left[at.topic] += later;
    }
    for (const std::string& name : unknown)
      list_.warns(
          "topic", name,
          fmt::format(
              "The topic '{}' was promoted before. It is unknown whether the source has later messages.",
              name));
    for (const auto& [name, offsets] : left) {
      const std::string text =
          fmt::format("The topic '{}' was promoted before, and the source has {} later {} behind.", name,
                      offsets, offsets == 1 ? "offset, which stays" : "offsets, which stay");
      if (view_->moved.at(name).copy.mirror == work_.id)
        list_.warns("topic", name, text);
      else
        list_.blocks("topic", name,
                     fmt::format("{} Save them, and leave the topic out with {}.", text,
                                 named(excluding_command(mirror_.mirror), name)));
    }
  }

  Task<> check_groups() {
    if (topics_.empty()) co_return;
    const std::vector<kafka_client::Group> groups = co_await kafka_client::list_every_group(source_);
    const GroupSurvey survey = co_await survey_groups(work_, topics_, groups);
    judge_groups(survey, list_);
    warn_of_streams_groups(groups, survey, only_.empty(), list_);
    co_await warn_of_ignored_group_settings(source_, list_);
    const auto is_queue = [](const auto& one) { return metadata::is_queue(one.second.settings); };
    if (survey.groups.empty() && std::ranges::none_of(topics_, is_queue))
      list_.warns(
          "group", "",
          "No consumer group that the mirror's user may see has offsets in these topics. A group without offsets "
          "may begin at the end, and skip its backlog.");
    const auto reads = [this](const kafka_client::Group::Member& member) {
      return std::ranges::any_of(member.partitions,
                                 [this](const TopicPartition& at) { return topics_.contains(at.topic); });
    };
    for (const kafka_client::Group& group : groups)
      if (group.is_share() && std::ranges::any_of(group.members, reads))
        list_.warns(
            "group", group.name,
            fmt::format("The group '{}' still has workers at the source. Stop them, or some jobs run twice.",
                        group.name));
  }

  // Lists leave out hidden names without a sign. A user who may describe a name that does not exist has a rule for all names.
  Task<> check_sight() {
    const std::string probe = "kontiki-mirror-probe";
    kafka::MetadataRequest of_topic;
    of_topic.topics->emplace_back().name = probe;
    of_topic.allow_auto_topic_creation = false;
    auto link = co_await source_.take_link(kafka_client::kAnyBroker);
    kafka::MetadataResponse topics;
    if (link->version_of(kafka::ApiKey::kMetadata).value_or(0) >= 4)
      topics = co_await link->call(of_topic);  // older ones create it
    source_.give_back(std::move(link));
    if (std::ranges::count(topics.topics, ErrorCode::kTopicAuthorizationFailed, &Listed::error_code) > 0)
      list_.warns(
          "access", "topics",
          "The mirror's user may not describe every topic of the source. Hidden topics stay behind, and are not listed here.");
    const bool describes_groups = co_await source_.serves(kafka::ApiKey::kDescribeGroups);
    if (!describes_groups) co_return;
    kafka::DescribeGroupsRequest of_group;
    of_group.groups.push_back(probe);
    const auto groups = co_await source_.ask_any(of_group);
    if (std::ranges::count(groups.groups, ErrorCode::kGroupAuthorizationFailed,
                           &kafka::DescribeGroupsResponse::Group::error_code) > 0)
      list_.warns(
          "access", "groups",
          "The mirror's user may not describe every group of the source. The offsets of hidden groups stay behind.");
  }

  Work& work_;
  Client& source_;
  const ViewRef view_;
  const MirrorView& mirror_;
  const std::string only_;
  const Scope scope_;
  FollowedTopics topics_;  // the sound copies in the scope
  std::vector<TopicPartition> moved_;
  Checklist list_;
};

}  // namespace

Task<Checklist> check_promotion(Work& work, std::string only, bool watches_writers) {
  const ViewRef view = co_await work.current_view();
  PromotionCheck one(work, view, only);
  const Task<Checklist> running = one.run(watches_writers);
  co_return co_await running;
}

}  // namespace kontiki::mirror
