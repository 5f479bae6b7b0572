#include "mirror/keepers/group_keeper.h"

#include <fmt/format.h>

#include <algorithm>
#include <iterator>
#include <utility>

namespace kontiki::mirror {
namespace {

bool has_committed(const kafka_client::GroupOffsets& present, const TopicPartition& at,
                   const kafka_client::Committed& wanted) {
  const auto found = present.find(at);
  return found != present.end() && found->second.offset == wanted.offset &&
         found->second.metadata == wanted.metadata;
}

}  // namespace

kafka_client::GroupOffsets offsets_to_commit(const kafka_client::GroupOffsets& wanted,
                                             const kafka_client::GroupOffsets& present, const Offsets& ends) {
  kafka_client::GroupOffsets due;
  for (const auto& [at, one] : wanted) {
    const kafka_client::Committed cut{std::min(one.offset, kafka_client::offset_in(ends, at)), one.metadata};
    if (cut.offset >= 0 && !has_committed(present, at, cut)) due[at] = cut;
  }
  return due;
}

Task<> GroupKeeper::copy_offsets(const FollowedTopics& topics, const std::vector<kafka_client::Group>& groups,
                                 bool is_last) {
  GroupSurvey survey = co_await survey_groups(work_, topics, groups);
  remember(survey);
  if (groups.empty() && !topics.empty())
    notes_.emplace_back("The source lists no consumer groups for the mirror's user. Queues need none.");
  Checklist verdicts;
  if (is_last) judge_groups(survey, verdicts);
  for (auto& one : survey.groups)
    std::erase_if(one.second.wanted,
                  [&one](const auto& offset) { return one.second.held.contains(offset.first.topic); });
  co_await commit_changes(topics, survey);
  if (!survey.failed.empty()) co_await unexpected(survey.failed.begin()->second);
  if (const auto refusal = verdicts.refusal()) co_await refuse(Code::kConflict, *refusal);
}

void GroupKeeper::remember(const GroupSurvey& survey) {
  with_members_ = survey.in_use;
  with_offsets_.clear();
  notes_.clear();
  for (const auto& [name, group] : survey.groups) {
    with_offsets_.insert(name);
    for (const std::string& topic : group.held)
      notes_.push_back(fmt::format(
          "The group '{}' is in use in this cluster, so its offsets in the topic '{}' are not copied.", name,
          topic));
  }
  if (!survey.hidden.empty())
    notes_.push_back(fmt::format(
        "The mirror's user may not describe {} of the source's groups. `kontiki mirror check` names them.",
        survey.hidden.size()));
}

Task<> GroupKeeper::commit_changes(const FollowedTopics& topics, const GroupSurvey& survey) {
  Client& home = work_.home.client();
  std::set<TopicPartition> differing;
  for (const auto& [name, group] : survey.groups)
    for (const auto& [at, one] : group.wanted)
      if (!has_committed(group.present, at, one)) differing.insert(at);
  if (differing.empty()) co_return;
  const std::vector<TopicPartition> asked(differing.begin(), differing.end());
  Offsets ends = co_await kafka_client::known_offsets_at(home, asked, kafka_client::kEnd);
  const HistoryGuard::Doubts doubts = co_await guard_.doubts(topics, asked);
  for (const auto& [at, problem] : doubts) ends.erase(at);
  std::vector<std::pair<std::string, kafka_client::GroupOffsets>> due;
  for (const auto& [name, group] : survey.groups)
    if (auto changed = offsets_to_commit(group.wanted, group.present, ends); !changed.empty())
      due.emplace_back(name, std::move(changed));
  const std::function<Task<>(std::size_t)> commit_one = [&](std::size_t i) {
    return commit(due[i].first, due[i].second);
  };
  co_await work_.current_view();  // a forced promotion may have ended the mirror meanwhile
  co_await run_each(due.size(), commit_one);
  if (!doubts.empty()) co_await unexpected(doubts.begin()->second);
  if (ends.size() < asked.size()) co_await check(ErrorCode::kLeaderNotAvailable, "find the end of each copy");
}

// The leader epoch stays -1. One of the source would stop a Java consumer here.
Task<> GroupKeeper::commit(const std::string& group, const kafka_client::GroupOffsets& offsets) {
  const kafka_client::Member outsider{.is_mirror = true};
  const Task<> committing = at_home(kafka_client::commit(work_.home.client(), group, outsider, offsets));
  Outcome<> committed = co_await attempt(committing);
  if (committed) co_return;

  committed.error().message =
      fmt::format("The group '{}' lacks its offsets. {}", group, committed.error().message);
  co_await std::move(committed);
}

Task<> GroupKeeper::copy_settings(const std::set<std::string>& readers) {
  if (readers.empty() && with_offsets_.empty()) co_return;
  const auto listing = kafka_client::groups_with_settings(work_.source.client());
  auto listed = co_await attempt(listing);
  // Then the user may still read the settings of a share group by its name.
  if (!listed && listed.error().code == Code::kForbidden) listed = readers;
  std::set<std::string> names = co_await std::move(listed);
  names.insert(configured_.begin(), configured_.end());
  std::erase_if(names, [&](const std::string& name) {
    return with_members_.contains(name) || !(readers.contains(name) || with_offsets_.contains(name));
  });
  configured_ = names;
  std::erase_if(left_out_, [&names](const auto& one) { return !names.contains(one.first); });
  const std::vector<std::string> due(names.begin(), names.end());
  const std::function<Task<>(std::size_t)> copy_one = [&](std::size_t i) { return copy_settings_of(due[i]); };
  co_await run_each(due.size(), copy_one);
}

// After a refusal it sets them one by one.
Task<> GroupKeeper::copy_settings_of(const std::string& group) {
  constexpr auto kOfGroup = kafka_client::SettingsOf::kGroup;
  Client& home = work_.home.client();
  const auto asking = kafka_client::read_settings(work_.source.client(), kOfGroup, group);
  auto answer = co_await attempt(asking);
  if (!answer && answer.error().code == Code::kForbidden && with_offsets_.contains(group)) {
    left_out_[group] = {{"values", answer.error().message}};  // a consumer group loses no message by that
    co_return;
  }
  const auto theirs = co_await std::move(answer);
  const auto reading = at_home(kafka_client::read_settings(home, kOfGroup, group));
  const auto ours = co_await reading;
  const kafka_client::SettingChanges changes =
      changes_towards(kafka_client::own_values_of(theirs), kafka_client::own_values_of(ours), {});
  if (changes.empty()) left_out_.erase(group);
  if (changes.empty()) co_return;
  const Task<> changing_all = at_home(kafka_client::change_settings(home, kOfGroup, group, changes));
  const Outcome<> changed_all = co_await attempt(changing_all);
  SettingValues refused;
  for (auto change = changes.begin(); !changed_all && change != changes.end(); ++change) {
    const kafka_client::SettingChanges one(change, std::next(change));
    const Task<> changing = at_home(kafka_client::change_settings(home, kOfGroup, group, one));
    Outcome<> changed = co_await attempt(changing);
    if (changed) continue;
    if (changed.error().passes()) co_await unexpected(changed.error());
    refused[change->first] = changed.error().message;
    if (!left_out_[group].contains(change->first))
      work_.journal.warn(
          fmt::format("leaves out {} of group {}. {}", change->first, group, changed.error().message));
  }
  left_out_[group] = std::move(refused);
}

void GroupKeeper::report(std::vector<std::string>& notes) const {
  notes.insert(notes.end(), notes_.begin(), notes_.end());
  for (const auto& [group, settings] : left_out_)
    for (const auto& [setting, why] : settings)
      notes.push_back(fmt::format("The group '{}' lacks its setting {}. {}", group, setting, why));
}

}  // namespace kontiki::mirror
