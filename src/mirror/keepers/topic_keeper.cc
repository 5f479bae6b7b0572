#include "mirror/keepers/topic_keeper.h"

#include "base/check.h"
#include "kafka_client/mirrors/copied_state.h"
#include "metadata/move_targets.h"
#include "metadata/settings/key_partitioner.h"
#include "metadata/settings/queue_rules.h"
#include "metadata/settings/topic_configs.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <utility>

namespace kontiki::mirror {
namespace {

constexpr std::int64_t kGoneUs =
    2 * kSecondUs;  // a broker of the source may list an older state for a moment
constexpr std::size_t kDescribedAtOnce = 200;

Trouble deleted_topic() {
  return {states::kDeleted, "The source has deleted the topic. The copy stays as it is."};
}

Problem listing_problem(const std::string& topic, ErrorCode error) {
  return check(error == ErrorCode::kNone ? ErrorCode::kLeaderNotAvailable : error,
               fmt::format("use the topic '{}' at the source", topic))
      .error();
}

}  // namespace

std::vector<TopicPartition> partitions_in(const std::string& name, const Followed& topic) {
  std::vector<TopicPartition> all;
  for (std::int32_t number = 0; number < topic.partitions; ++number)
    if (topic.follows(number)) all.push_back({name, number});
  return all;
}

std::vector<TopicPartition> partitions_in(const FollowedTopics& topics) {
  std::vector<TopicPartition> all;
  for (const auto& [name, topic] : topics)
    for (TopicPartition& one : partitions_in(name, topic)) all.push_back(std::move(one));
  return all;
}

bool is_chosen_by(const metadata::Mirror& mirror, const std::string& topic) {
  return Scope(mirror).has(topic);
}

std::string setting_of(const Followed& topic, std::string_view name) {
  const auto found = topic.settings.find(std::string(name));
  return found == topic.settings.end() ? "" : found->second;
}

kafka_client::SettingChanges changes_towards(const SettingValues& wanted, const SettingValues& present,
                                             const SettingValues& refused) {
  const auto has = [](const SettingValues& values, const SettingValues::value_type& one) {
    const auto found = values.find(one.first);
    return found != values.end() && found->second == one.second;
  };
  kafka_client::SettingChanges changes;
  for (const auto& one : present)
    if (!wanted.contains(one.first)) changes[one.first] = std::nullopt;
  for (const auto& one : wanted)
    if (!has(present, one) && !has(refused, one)) changes[one.first] = one.second;
  return changes;
}

Task<FollowedTopics> TopicKeeper::round() {
  // The view is older than the list, so each of its copies had its topic before the list was made.
  const ViewRef view = co_await work_.current_view();
  Round now{view, view->mirrors.at(work_.id)};
  kafka::MetadataRequest everything;
  everything.topics.reset();
  const auto surveying = work_.source.survey(everything, now.mirror.mirror.source_cluster_id);
  const kafka::MetadataResponse listing = co_await surveying;
  offers_ = co_await offers_of(work_.source.client());
  const std::string& pinned = now.mirror.mirror.source_cluster_id;  // a recovery of the source changes its id
  if (pinned != *listing.cluster_id) co_await pin_cluster(*listing.cluster_id);
  sort_listed(now, listing);
  note_choice(now, listing);
  co_await ask_for_unlisted(now, listing);
  co_await stop_gone(now);
  co_await read_settings(now);
  co_await change_copies(now);
  note_troubles(std::move(now.troubles));

  const ViewRef after = co_await work_.current_view();
  FollowedTopics followed;
  stopped_.clear();
  for (const auto& [name, copy] : after->mirrors.at(work_.id).copies) {
    const auto wanted = now.wanted.find(name);
    if (!copy.copy.stop.empty() && scope_.has(name)) stopped_[name] = copy.copy;
    if (!copy.copy.has_ended() && wanted != now.wanted.end() && wanted->second.settings)
      followed[name] = {copy.id, copy.partitions, std::move(*wanted->second.settings), copy.copy.source_id,
                        copy.copy.stopped_partitions};
  }
  std::erase_if(left_out_,
                [&](const auto& one) { return one.second.empty() || !followed.contains(one.first); });
  note_missing_targets(now, followed);
  check_invariants(followed);
  co_return followed;
}

void TopicKeeper::check_invariants(const FollowedTopics& followed) const {
  for (const auto& [name, topic] : followed) {
    CHECK(scope_.has(name), "two keepers never share a topic");
    CHECK(stopped_.contains(name) == !topic.stopped.empty(),
          "a stopped partition is reported, and is not followed");
  }
}

void TopicKeeper::note_choice(const Round& now, const kafka::MetadataResponse& listing) {
  choice_notes_ = pattern_warnings(now.mirror, listing);
  const Scope chosen(now.mirror.mirror);
  for (const Listed& listed : listing.topics)
    if (has_moved(*now.view, now.mirror.mirror, listed) && chosen.has(*listed.name) &&
        now.view->moved.at(*listed.name).copy.mirror != work_.id)
      choice_notes_.push_back(fmt::format(
          "The topic '{}' was promoted by an earlier mirror, and is not copied again.", *listed.name));
}

Task<> TopicKeeper::pin_cluster(const std::string& cluster_id) {
  kafka::MirrorsRequest request{.action = kafka::MirrorsRequest::kAlter, .source_cluster_id = cluster_id};
  const Task<> changing = work_.change_mirror(std::move(request), "copy from this source");
  co_await changing;
}

void TopicKeeper::sort_listed(Round& now, const kafka::MetadataResponse& listing) const {
  const Scope chosen(now.mirror.mirror);
  for (const Listed& listed : listing.topics) {
    const std::string name = listed.name.value_or("");
    const auto copy = now.mirror.copies.find(name);
    const bool has_copy = copy != now.mirror.copies.end();
    const bool is_chosen =
        is_users_topic(listed) && chosen.has(name) && !has_moved(*now.view, now.mirror.mirror, listed);
    if (!scope_.has(name) || (!has_copy && !is_chosen)) continue;
    if (listed.error_code != ErrorCode::kNone || listed.partitions.empty())
      now.troubles[name] = work_.source.trouble_of(listing_problem(name, listed.error_code));
    else if (has_copy)
      sort_copy(now, listed, copy->second);
    else if (now.view->topics.contains(name))
      now.troubles[name] = taken_name(now.mirror.mirror);
    else
      now.wanted[name].listed = &listed;
  }
}

void TopicKeeper::sort_copy(Round& now, const Listed& listed, const CopyView& copy) const {
  const std::string& name = *listed.name;
  const std::string& stop = copy.copy.stop;
  const bool was_gone = stop == states::kDeleted || stop == states::kMadeAnew;
  const bool has_ids = !listed.topic_id.is_zero() && !copy.copy.source_id.is_zero();
  const bool is_other = has_ids ? listed.topic_id != copy.copy.source_id
                                : was_gone || std::ssize(listed.partitions) < copy.partitions;
  if (is_other) {
    if (stop != states::kMadeAnew) now.gone[name] = topic_made_anew();
    return;
  }
  // Only an older list of the source can have stopped it as gone. An older release has stored kFailing for a queue with
  // batches, which it could not copy.
  const bool goes_on = was_gone || stop == states::kFailing;
  if (goes_on) now.lifts.push_back({.name = name, .source_topic_id = copy.copy.source_id, .stop = ""});
  if (goes_on || !copy.copy.has_ended()) now.wanted[name].listed = &listed;
}

// A list also leaves out the topics that the user may not describe.
Task<> TopicKeeper::ask_for_unlisted(Round& now, const kafka::MetadataResponse& listing) {
  kafka::MetadataRequest request;
  for (const auto& [name, copy] : now.mirror.copies)
    if (!copy.copy.has_ended() && scope_.has(name) &&
        !std::ranges::binary_search(listing.topics, std::optional(name), {}, &Listed::name)) {
      request.topics->emplace_back().name = name;
      now.troubles[name] = work_.source.trouble_of(listing_problem(name, ErrorCode::kNone));
    }
  if (request.topics->empty()) co_return;
  const auto asking = work_.source.survey(std::move(request), now.mirror.mirror.source_cluster_id);
  const kafka::MetadataResponse answer = co_await asking;
  for (const Listed& one : answer.topics) {
    const std::string name = one.name.value_or("");
    if (!now.mirror.copies.contains(name) || now.troubles.erase(name) == 0) continue;
    if (one.error_code == ErrorCode::kUnknownTopicOrPartition)
      now.gone[name] = deleted_topic();
    else
      now.troubles[name] = work_.source.trouble_of(listing_problem(name, one.error_code));
  }
}

Task<> TopicKeeper::stop_gone(Round& now) {
  std::erase_if(gone_since_us_, [&now](const auto& one) { return !now.gone.contains(one.first); });
  for (const auto& one : now.gone) {
    const TopicId source_id = now.mirror.copies.at(one.first).copy.source_id;
    const std::int64_t since_us = gone_since_us_.try_emplace(one.first, work_.loop.now_us()).first->second;
    // Without an id, a new topic of this name would look like the old one.
    if (!source_id.is_zero() && work_.loop.now_us() - since_us < kGoneUs) continue;
    const Task<> stopping = work_.stop_copy(one.first, source_id, one.second);
    co_await stopping;
    gone_since_us_.erase(one.first);
  }
  const auto lifting = work_.change_copies(std::move(now.lifts));
  const auto answers = co_await lifting;
  for (const auto& answer : answers) {
    co_await check(answer.error_code, fmt::format("go on with the copy '{}'", answer.name),
                   answer.error_message);
    work_.journal.tell(fmt::format("copies topic {} again, since {}.", answer.name,
                                   now.mirror.copies.at(answer.name).copy.stop == states::kFailing
                                       ? "this cluster now takes batches"
                                       : "the source lists it with its old id"));
  }
}

Task<> TopicKeeper::read_settings(Round& now) {
  if (!offers_.has_settings) {
    for (auto& wanted : now.wanted) wanted.second.settings = kafka_client::copied_settings({});
    co_return;
  }
  for (auto next = now.wanted.begin(); next != now.wanted.end();) {
    kafka::DescribeConfigsRequest request;
    for (; next != now.wanted.end() && request.resources.size() < kDescribedAtOnce; ++next) {
      request.resources.push_back(
          {static_cast<std::int8_t>(kafka_client::SettingsOf::kTopic), next->first, std::nullopt});
      now.troubles[next->first].reason = "The source does not tell the settings of the topic.";
    }
    const auto response = co_await work_.source.client().ask_any(request);
    for (const auto& result : response.results) {
      const auto wanted = now.wanted.find(result.resource_name);
      if (wanted == now.wanted.end()) continue;
      const Outcome<> read =
          check(result.error_code, fmt::format("read the settings of '{}' at the source", wanted->first),
                result.error_message);
      if (read) {
        wanted->second.settings = kafka_client::copied_settings(result.configs);
        now.troubles.erase(wanted->first);
      } else {
        now.troubles[wanted->first] = work_.source.trouble_of(read.error());
      }
    }
  }
}

// A topic gets no copy while the source refuses to tell its settings. It may be a queue.
Task<> TopicKeeper::change_copies(Round& now) {
  std::vector<kafka::CopyTopicsRequest::Topic> changed;
  for (const auto& [name, wanted] : now.wanted) {
    if (!wanted.settings) continue;
    const auto found = now.mirror.copies.find(name);
    const CopyView fresh{.copy = {.source_id = wanted.listed->topic_id},
                         .configs = {{std::string(metadata::kKeyPartitioner), ""}}};
    const CopyView& copy = found == now.mirror.copies.end() ? fresh : found->second;
    SettingValues& refused = left_out_[name];
    std::erase_if(refused, [&](const auto& one) { return !wanted.settings->contains(one.first); });
    kafka::CopyTopicsRequest::Topic change{name, copy.copy.source_id,
                                           static_cast<std::int32_t>(wanted.listed->partitions.size())};
    for (auto& [setting, value] : changes_towards(*wanted.settings, copy.configs, refused)) {
      refused.erase(setting);
      change.configs.push_back({setting, std::move(value)});
    }
    if (change.partitions > copy.partitions || !change.configs.empty()) changed.push_back(std::move(change));
  }
  const auto changing = work_.change_copies(std::move(changed));
  const auto answers = co_await changing;
  for (const auto& answer : answers) {
    const Outcome<> made =
        check(answer.error_code, fmt::format("copy the topic '{}'", answer.name), answer.error_message);
    if (!made) {
      now.troubles[answer.name] = {states::kFailing, made.error().message};
      continue;
    }
    if (!now.mirror.copies.contains(answer.name))
      work_.journal.tell(fmt::format("has made a copy of topic {}.", answer.name));
    for (const std::string& setting : answer.left_out)
      left_out_[answer.name][setting] = (*now.wanted.at(answer.name).settings)[setting];
    if (!answer.left_out.empty())
      work_.journal.warn(fmt::format("leaves out settings of topic {} that this cluster refuses: {}.",
                                     answer.name, fmt::join(answer.left_out, ", ")));
  }
}

void TopicKeeper::note_missing_targets(const Round& now, const FollowedTopics& followed) {
  missing_targets_.clear();
  for (const auto& [name, topic] : followed)
    for (const auto& [target, records] : metadata::move_targets_of(name, topic.settings)) {
      if (now.view->topics.contains(target) || now.wanted.contains(target) ||
          is_chosen_by(now.mirror.mirror, target))
        continue;
      missing_targets_.push_back(fmt::format(
          "The topic '{}' sends its {} to '{}', which is not copied. Add that with `kontiki mirror alter --topics`.",
          name, records, target));
    }
}

void TopicKeeper::note_troubles(std::map<std::string, Trouble> troubles) {
  std::erase_if(setbacks_, [&](const auto& one) {
    if (!troubles.contains(one.first)) work_.journal.clear("topic " + one.first);
    return !troubles.contains(one.first);
  });
  for (const auto& [name, trouble] : troubles) {
    Setback& setback = setbacks_[name];
    setback.add(trouble, work_.loop.now_us());
    if (setback.is_shown) work_.journal.raise("topic " + name, trouble);
  }
}

std::optional<std::string> TopicKeeper::unsettled() const {
  if (!setbacks_.empty()) return setbacks_.begin()->second.trouble.reason;
  if (gone_since_us_.empty()) return std::nullopt;
  return fmt::format("The source does not list the topic '{}' as before.", gone_since_us_.begin()->first);
}

std::optional<std::string> TopicKeeper::diverged() const {
  for (const auto& [name, copy] : stopped_)
    if (copy.stop != states::kDeleted)
      return fmt::format("The copy '{}' has stopped. {}", name, copy.stop_reason);
  for (const auto& [name, setback] : setbacks_)
    if (setback.trouble.state == states::kNameTaken)
      return fmt::format("The topic '{}' has no copy. {}", name, setback.trouble.reason);
  return std::nullopt;
}

void TopicKeeper::report(TopicsProgress& into, std::vector<std::string>& notes) const {
  notes.insert(notes.end(), offers_.notes.begin(), offers_.notes.end());
  notes.insert(notes.end(), missing_targets_.begin(), missing_targets_.end());
  notes.insert(notes.end(), choice_notes_.begin(), choice_notes_.end());
  for (const auto& [name, setback] : setbacks_) {
    if (!setback.is_shown) continue;
    into[name].state = setback.trouble.state;
    into[name].reason = setback.trouble.reason;
  }
  for (const auto& [name, copy] : stopped_) {
    into[name].state = copy.stop;
    into[name].reason = copy.stop_reason;
  }
  for (const auto& [name, settings] : left_out_)
    for (const auto& [setting, value] : settings) into[name].left_out.push_back(setting);
}

}  // namespace kontiki::mirror
