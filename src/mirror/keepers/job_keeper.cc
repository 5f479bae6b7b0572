#include "mirror/keepers/job_keeper.h"

#include "base/fnv.h"
#include "kafka/dead_letter.h"
#include "kafka/messages/alter_share_group_offsets.h"
#include "kafka/messages/delete_share_group_offsets.h"
#include "kafka_client/jobs/queues.h"
#include "kafka_client/jobs/share_records.h"
#include "metadata/queues.h"
#include "metadata/result_topics.h"
#include "metadata/settings/group_configs.h"
#include "metadata/settings/queue_rules.h"
#include "metadata/settings/topic_configs.h"
#include "mirror/keepers/copied_job_batches.h"
#include "mirror/keepers/job_pages.h"
#include "mirror/source_ends.h"

#include <fmt/format.h>

#include <algorithm>
#include <span>
#include <utility>

namespace kontiki::mirror {
namespace {

constexpr std::int64_t kCopyAgainUs = 30 * kSecondUs;  // the tries of a job may change while the counts stay

std::uint64_t digest_of(const kafka::CopyJobsRequest& page) {
  std::vector<std::int64_t> numbers{page.from_offset, page.end_offset};
  for (const kafka::UnfinishedRun& run : page.runs)
    numbers.insert(numbers.end(), {run.first_offset, run.last_offset, run.delivery_count, run.due_ms,
                                   run.rank_offset, run.rank_turn});
  return fnv1a(std::as_bytes(std::span(numbers)));
}

bool has_setting(const Followed& topic, std::string_view name) {
  return !setting_of(topic, name).empty();
}

std::string late_target_text(const std::string& target) {
  return fmt::format(
      "The copy of '{}' is behind, so the jobs that move there stay unfinished in this cluster.", target);
}

// Frees the jobs that the group has in the copies `held`, if the source has deleted it. The ties also lack a group that the
// mirror's user may not see, so each leader must confirm that. The topics that remain in `held` need another round.
Task<> forget_deleted_group(Work& work, HistoryGuard& guard, const FollowedTopics& topics,
                            const kafka_client::TiesByTopic& ties, const std::string& group,
                            std::map<std::string, TopicId>& held) {
  std::erase_if(held,
                [&](const auto& one) { return !ties.contains(one.first) || !topics.contains(one.first); });
  kafka::DeleteShareGroupOffsetsRequest request;
  request.group_id = group;
  std::vector<TopicPartition> partitions;
  for (auto& [name, id] : held) {
    id = TopicId();  // a group that returns is made again
    if (std::ranges::count(ties.at(name).readers, group) > 0 || !topics.at(name).stopped.empty()) continue;
    request.topics.push_back({name});
    for (TopicPartition& at : partitions_in(name, topics.at(name))) partitions.push_back(std::move(at));
  }
  if (partitions.empty()) co_return;
  const kafka_client::ShareRecords all =
      co_await kafka_client::describe_share_records(work.source.client(), group, partitions, 0);
  const auto is_gone = [](const auto& one) {
    return one.second.error_code == ErrorCode::kNone && one.second.start_offset < 0;
  };
  if (std::ranges::count_if(all, is_gone) != std::ssize(partitions)) co_return;
  co_await guard.confirm(topics, partitions);
  const ViewRef view = co_await work.current_view();  // a forced promotion may have come meanwhile
  for (const auto& topic : request.topics)
    if (!view->mirrors.at(work.id).copies.contains(topic.topic_name)) co_return;
  const std::string action = fmt::format("free the jobs of the deleted group '{}'", group);
  const auto asking = at_home(work.home.client().ask_coordinator(group, request, action));
  const auto answer = co_await attempt(asking);
  if (!answer && answer.error().passes()) co_await unexpected(answer.error());
  if (!answer) work.journal.raise("the group " + group, {states::kFailing, answer.error().message});
  if (!answer) co_return;
  for (const auto& topic : answer->responses) {
    co_await check(topic.error_code, action);
    held.erase(topic.topic_name);
  }
}

}  // namespace

Task<> JobKeeper::round(const FollowedTopics& topics, const std::vector<kafka_client::Group>& groups,
                        bool is_last) {
  ++round_;
  topics_ = &topics;
  late_targets_.clear();
  are_redriven_late_ = false;
  Client& source = work_.source.client();
  is_from_kontiki_ = co_await source.is_kontiki();
  if (is_last) copied_.clear();
  co_await read_ties();
  const std::vector<Reader> readers = co_await find_readers(topics, groups, is_last);
  std::vector<Spot> spots;
  const std::function<Task<>(std::size_t)> find = [&](std::size_t i) {
    return find_spots(topics, readers[i], spots);
  };
  const Task<> finding = run_each(readers.size(), find);
  Outcome<> found = co_await attempt(finding);
  if (found) readers_.clear();
  for (const Spot& spot : spots) readers_.insert(spot.group);
  for (const auto& [name, topic] : topics) {
    if (metadata::is_queue(topic.settings)) readers_.insert(name);
    if (!is_from_kontiki_ || !has_setting(topic, metadata::kDeliveryTopic)) continue;
    for (TopicPartition& at : partitions_in(name, topic))
      spots.push_back(
          {.at = std::move(at), .topic = &topic, .target = setting_of(topic, metadata::kDeliveryTopic)});
  }

  // A copy frees the records that all of its groups have finished, so it must know them all first.
  std::erase_if(spots, [&](const Spot& spot) {
    const auto is_missing = [&](const std::string& group) {
      return group != kafka_client::own_share_group(spot.at.topic, spot.topic->settings) &&
             !holds_[group].contains(spot.at.topic);
    };
    return !found && std::ranges::any_of(ties_[spot.at.topic].readers, is_missing);
  });
  std::set<TopicPartition> places;
  for (const Spot& spot : spots) places.insert(spot.at);
  const std::vector<TopicPartition> asked(places.begin(), places.end());
  Offsets ends;
  if (!asked.empty())
    ends = co_await kafka_client::known_offsets_at(work_.home.client(), asked, kafka_client::kEnd);
  for (Spot& spot : spots) spot.copy_end = kafka_client::offset_in(ends, spot.at);
  const std::function<Task<>(std::size_t)> copy = [&](std::size_t i) {
    return copy_unless_late(spots[i], is_last);
  };
  const Task<> copying = run_each(spots.size(), copy);
  Outcome<> copied = co_await attempt(copying);
  shown_late_targets_ = late_targets_;
  late_letters_.clear();
  for (const Spot& spot : spots) {
    if (spot.awaits_members) late_letters_.push_back(late_members_text(spot.at.topic));
    if (spot.awaits_redriven)
      late_letters_.push_back(fmt::format(
          "A copy is behind, so the redriven letters of '{}' stay open in this cluster.", spot.at.topic));
  }
  std::erase_if(copied_, [this](const auto& one) { return one.second.round != round_; });
  for (auto& one : holds_) {
    if (readers_.contains(one.first)) continue;
    if (!is_from_kontiki_) one.second.clear();  // Kafka has no ties
    const Task<> forgetting = forget_deleted_group(work_, guard_, topics, ties_, one.first, one.second);
    Outcome<> forgotten = co_await attempt(forgetting);
    if (copied) copied = std::move(forgotten);
  }
  std::erase_if(holds_, [](const auto& one) { return one.second.empty(); });
  co_await copy_lineages();
  co_await std::move(found);
  co_await std::move(copied);
}

void JobKeeper::report(std::vector<std::string>& notes) const {
  for (const std::string& target : shown_late_targets_) notes.push_back(late_target_text(target));
  notes.insert(notes.end(), late_letters_.begin(), late_letters_.end());
}

// The coordinators know neither a group that has only settings, nor every group of a queue or a redrive.
Task<std::vector<JobKeeper::Reader>> JobKeeper::find_readers(const FollowedTopics& topics,
                                                             const std::vector<kafka_client::Group>& groups,
                                                             bool is_last) {
  std::set<std::string> free_groups;
  std::vector<Reader> readers;
  if (is_from_kontiki_) {
    const auto listing = kafka_client::groups_with_settings(work_.source.client());
    auto configured = co_await attempt(listing);
    if (configured || configured.error().code != Code::kForbidden)
      free_groups = co_await std::move(configured);
  }
  for (const auto& [name, ties] : ties_) free_groups.insert(ties.readers.begin(), ties.readers.end());
  for (const kafka_client::Group& group : groups)
    group.is_share() ? void(free_groups.insert(group.name)) : void(free_groups.erase(group.name));
  for (const auto& topic : topics) {
    const std::string own = kafka_client::own_share_group(topic.first, topic.second.settings);
    const bool is_listed = free_groups.erase(own) > 0;
    const bool is_likely = own == topic.first || has_setting(topic.second, metadata::kTakesDeadLetters);
    if (is_listed || (is_from_kontiki_ && (is_likely || is_last))) readers.push_back({own, &topic});
  }
  for (const std::string& name : free_groups)
    if (!name.starts_with(kafka::kRedriveGroupPrefix)) readers.push_back({name});
  co_return readers;
}

Task<> JobKeeper::find_spots(const FollowedTopics& topics, const Reader& reader, std::vector<Spot>& into) {
  Client& source = work_.source.client();
  // The group of a queue that is not copied would cost a question for each partition of the mirror.
  if (reader.only == nullptr && is_from_kontiki_) {
    const auto finding = kafka_client::find_queue(source, reader.group);
    const auto queue = co_await attempt(finding);
    if (queue) co_return;
  }
  const std::vector<TopicPartition> partitions =
      reader.only == nullptr ? partitions_in(topics) : partitions_in(reader.only->first, reader.only->second);
  std::map<TopicPartition, Spot> begun;
  Outcome<> described;
  if (is_from_kontiki_) {
    const kafka_client::ShareRecords all =
        co_await kafka_client::describe_share_records(source, reader.group, partitions, 0);
    for (const auto& [at, one] : all) {
      if (described)
        described =
            check(one.error_code, fmt::format("read the jobs of the group '{}' at the source", reader.group));
      if (one.error_code != ErrorCode::kNone || one.start_offset < 0) continue;
      begun[at] = {
          .start = kafka_client::first_unfinished(one),
          .counts = {kafka_client::first_unfinished(one), one.lag, one.locked, one.backing_off, one.released,
                     one.moving_letters, one.delayed, one.end_offset, one.result_offset, one.steps_version},
          .has_steps = one.steps_version != 0};
    }
  } else {
    const kafka_client::GroupOffsets starts =
        co_await kafka_client::offsets_of_group(source, reader.group, true);
    for (const auto& [at, one] : starts) begun[at] = {.start = one.offset, .counts = {one.offset}};
  }
  std::map<std::string, TopicId> read;
  for (const auto& [at, spot] : begun)
    if (const auto topic = topics.find(at.topic); topic != topics.end()) read[at.topic] = topic->second.id;
  std::string target;
  if (!read.empty()) target = co_await letter_topic_of(reader);
  // A share group would begin at the end of a partition that it has not read yet, and skip its backlog.
  for (const TopicPartition& at : partitions) {
    if (!read.contains(at.topic)) continue;
    const Spot& known = begun[at];
    into.push_back({reader.group, at, &topics.at(at.topic), known.start, known.counts, -1, target});
    into.back().has_steps = known.has_steps;
    if (reader.group == at.topic && metadata::results_ms_of(into.back().topic->settings) > 0)
      into.back().results = metadata::results_topic(at.topic);
  }
  if (reader.only == nullptr && !read.empty()) co_await hold_topics(reader.group, read);
  // A mirror has the groups that its user may see, but a queue is nothing without its group.
  const bool is_of_queue = reader.only != nullptr && reader.only->first == reader.group;
  if (!described && (is_of_queue || described.error().code != Code::kForbidden))
    co_await std::move(described);
}

Task<std::string> JobKeeper::letter_topic_of(const Reader& reader) {
  if (reader.only != nullptr)
    co_return reader.only->first == reader.group
        ? setting_of(reader.only->second, metadata::kQueueDeadLetters)
        : std::string();
  if (!is_from_kontiki_) co_return std::string();
  const auto reading =
      kafka_client::read_settings(work_.source.client(), kafka_client::SettingsOf::kGroup, reader.group);
  auto settings = co_await attempt(reading);
  if (!settings && settings.error().code == Code::kForbidden) co_return std::string();
  const std::vector<kafka_client::Setting> read = co_await std::move(settings);
  co_return kafka_client::values_of(read)[std::string(metadata::kDeadLetterTopic)];
}

// This creates the group, and keeps retention from its unfinished records.
Task<> JobKeeper::hold_topics(const std::string& group, const std::map<std::string, TopicId>& topics) {
  if (holds_[group] == topics) co_return;
  kafka::AlterShareGroupOffsetsRequest request;
  request.group_id = group;
  for (const auto& [name, id] : topics) request.topics.push_back({name, {}});
  const std::string action = fmt::format("make the share group '{}'", group);
  const auto asking = at_home(work_.home.client().ask_coordinator(group, request, action));
  auto answer = co_await attempt(asking);
  if (!answer && answer.error().passes()) co_await unexpected(answer.error());
  if (!answer) work_.journal.raise("the group " + group, {states::kFailing, answer.error().message});
  if (answer) holds_[group] = topics;
}

// A late target is no trouble of the mirror, but a promotion must wait for it.
Task<> JobKeeper::copy_unless_late(Spot& spot, bool is_last) {
  const Task<> copying = copy_spot(spot);
  Outcome<> copied = co_await attempt(copying);
  if (copied || is_last ||
      !(late_targets_.contains(spot.target) || late_targets_.contains(spot.results) || spot.awaits_redriven ||
        spot.awaits_members)) {
    co_await std::move(copied);
    co_return;
  }
  if (spot.group.empty()) co_return;
  // An empty page lets the group begin at the copy's start, if it has not begun.
  const kafka::CopyJobsRequest empty{.from_offset = 0, .end_offset = 0};
  const Task<bool> sending = send(spot, empty);
  co_await sending;
}

Task<> JobKeeper::copy_spot(Spot& spot) {
  if (spot.copy_end < 0) co_await check(ErrorCode::kLeaderNotAvailable, "find the end of each copy");
  if (spot.group.empty()) {
    kafka::ListDelayedRequest probe{.topic = spot.at.topic, .partition = spot.at.partition, .records_max = 0};
    const auto page = co_await kafka_client::next_delayed_page(work_.source.client(), probe);
    spot.counts = {page.waiting, page.unread, std::ssize(page.moving)};
  }
  Copied& copied = copied_[{spot.group, spot.topic->id, spot.at.partition}];
  copied.round = round_;
  const bool has_tries = !spot.group.empty() && spot.counts[1] > 0;
  if (copied.counts == spot.counts && copied.copy_end == spot.copy_end &&
      !(has_tries && work_.loop.now_us() - copied.at_us >= kCopyAgainUs))
    co_return;
  copied.copy_end = -1;
  copied.may_have_steps |= spot.has_steps;
  if (spot.group.empty()) co_await copy_waiting(spot);
  bool is_whole = spot.group.empty();
  Outcome<> steps_copied;
  for (int passes = 0; passes < 3 && !is_whole; ++passes) {
    // A copy may lack the room for further steps until its jobs are finished. So a failure does not hold up those pages.
    const Task<> copying = copy_facts(spot, copied, kafka_client::Carrier::kEarlyFacts);
    steps_copied = co_await attempt(copying);
    is_whole = co_await copy_unfinished(spot, copied);
  }
  if (!is_whole)
    co_await check(ErrorCode::kRequestTimedOut, fmt::format("copy the jobs of the group '{}'", spot.group),
                   "it goes back again and again");
  co_await copy_facts(spot, copied, kafka_client::Carrier::kFacts);
  co_await std::move(steps_copied);
  copied.may_have_steps = spot.has_steps;
  copied.counts = spot.counts;
  copied.copy_end = spot.copy_end;
  copied.at_us = work_.loop.now_us();
}

// False if the group has gone back, so that the pages are needed again.
Task<bool> JobKeeper::copy_unfinished(Spot& spot, Copied& copied) {
  Client& source = work_.source.client();
  const std::set<std::uint64_t> before = std::exchange(copied.pages, {});
  const std::string action =
      fmt::format("list the unfinished jobs of the group '{}' at the source", spot.group);
  kafka::ListUnfinishedRequest request{.group_id = spot.group,
                                       .topic = spot.at.topic,
                                       .partition = spot.at.partition,
                                       .from_offset = spot.start,
                                       .first_offset = spot.start,
                                       .knows_steps = true};
  std::optional<kafka_client::DueTimes> aside;
  std::int64_t from = 0;
  for (bool has_more = true; has_more;) {
    kafka::ListUnfinishedResponse listed;
    if (spot.start >= 0 && is_from_kontiki_) {
      listed = co_await source.ask_leader(spot.at, request, action, Wait(request.timeout_ms));
    } else if (spot.start >= 0) {
      listed.runs.push_back({spot.start, spot.start});
      listed.end_offset = spot.start + 1;
    }
    listed.end_offset = std::max(listed.end_offset, request.from_offset);
    if (!aside && listed.has_jobs_aside) aside = co_await kafka_client::list_due_times(source, spot.at);
    if (!aside) aside.emplace();
    std::vector<kafka::CopyJobsRequest> pages = unfinished_pages(from, listed, *aside);
    for (kafka::CopyJobsRequest& page : pages) {
      const std::uint64_t digest = digest_of(page);
      const bool is_within_copy =
          page.end_offset <= spot.copy_end && std::ranges::all_of(page.runs, [&spot](const auto& run) {
            return run.rank_offset <= spot.copy_end;
          });
      if (!before.contains(digest)) {
        co_await await_redriven(spot, copied, page);
        co_await await_members(spot);
        const Task<bool> sending = apply(spot, std::move(page));
        const bool has_begun_anew = co_await sending;
        if (has_begun_anew) copied = {.round = round_};
        if (has_begun_anew) co_return false;
      }
      if (is_within_copy) copied.pages.insert(digest);
    }
    has_more = is_from_kontiki_ && spot.start >= 0 && listed.end_offset > request.from_offset &&
               listed.end_offset < spot.copy_end;
    from = request.from_offset = listed.end_offset;
  }
  co_return true;
}

Task<> JobKeeper::copy_waiting(const Spot& spot) {
  Client& source = work_.source.client();
  const std::int64_t scheduled_at_source = co_await kafka_client::scheduled_end_of(source, spot.at);
  const std::int64_t scheduled_end = std::min(scheduled_at_source, spot.copy_end);
  kafka::ListDelayedRequest request{
      .topic = spot.at.topic, .partition = spot.at.partition, .records_max = 1000};
  for (bool has_more = true; has_more;) {
    const kafka::ListDelayedRequest asked = request;
    const auto listed = co_await kafka_client::next_delayed_page(source, request);
    const Task<bool> sending = apply(spot, waiting_page(asked, listed, scheduled_end));
    co_await sending;
    has_more = listed.has_more;
  }
}

// Whether this cluster has all that the source's topic has now. True for a topic that the mirror does not copy.
Task<bool> JobKeeper::has_arrived(const std::string& target) {
  const bool is_followed = topics_->contains(target);
  if (!is_followed) {
    const ViewRef view = co_await work_.current_view();
    const MirrorView& mirror = view->mirrors.at(work_.id);
    if (view->moved.contains(target)) co_return true;
    if (!mirror.copies.contains(target) && !is_chosen_by(mirror.mirror, target)) co_return true;
  }
  Client& source = work_.source.client();
  const auto finding = source.topic(target);
  auto topic = co_await attempt(finding);
  if (!topic &&
      (topic.error().code == Code::kNoTopic || (!is_followed && topic.error().code == Code::kForbidden)))
    co_return true;
  const kafka_client::TopicRef found = co_await std::move(topic);
  const std::vector<TopicPartition> partitions = kafka_client::partitions_of(*found);
  Offsets ends = co_await kafka_client::offsets_at(source, partitions, kafka_client::kEnd,
                                                   kafka_client::Isolation::kUncommitted);
  std::erase_if(ends, [](const auto& one) { return one.second == 0; });
  if (!is_followed) co_return ends.empty();
  const Task<bool> reaching = reach_soon(work_, std::move(ends));
  co_return co_await reaching;
}

Task<> JobKeeper::await_target(const std::string& target) {
  bool is_late = late_targets_.contains(target);
  if (!is_late && !target.empty()) {
    const bool is_there = co_await has_arrived(target);
    is_late = !is_there;
  }
  if (is_late) {
    late_targets_.insert(target);
    const Problem late(Code::kUnavailable, late_target_text(target), ErrorCode::kRequestTimedOut);
    co_await unexpected(late);
  }
}

// The page is read already. A job that it finishes may have moved to a target, and must be there first.
Task<bool> JobKeeper::apply(const Spot& spot, kafka::CopyJobsRequest page) {
  const std::vector<TopicPartition> own{spot.at};
  co_await guard_.confirm(*topics_, own);
  co_await await_target(spot.target);
  co_await await_target(spot.results);
  const Task<bool> sending = send(spot, std::move(page));
  co_return co_await sending;
}

// Returns whether the group has begun anew.
Task<bool> JobKeeper::send(const Spot& spot, kafka::CopyJobsRequest page) {
  page.topic = spot.at.topic;
  page.topic_id = spot.topic->id;
  page.partition = spot.at.partition;
  page.group_id = spot.group;
  const std::string action = fmt::format("copy the jobs of the topic '{}'", spot.at.topic);
  bool may_have_begun_anew = false;  // in a try whose answer was lost
  auto step = [&]() -> Task<bool> {
    const bool is_repeat = std::exchange(may_have_begun_anew, true);
    const auto response = co_await work_.home.client().call_leader(spot.at, page, Wait(page.timeout_ms));
    co_await check(response.error_code, action);
    co_return response.has_begun_anew || (is_repeat && page.from_offset > 0);
  };
  const Task<bool> sending = at_home(work_.home.client().insist(step));
  co_return co_await sending;
}

}  // namespace kontiki::mirror
