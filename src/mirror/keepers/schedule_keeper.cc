#include "mirror/keepers/schedule_keeper.h"

#include "kafka_client/jobs/schedules.h"
#include "metadata/levels.h"
#include "metadata/queues.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

namespace kontiki::mirror {
namespace {

using ScheduleChange = kafka::ChangeScheduleRequest;

std::string left_out_text(const kafka::Schedule& schedule, std::string_view why) {
  return fmt::format("The schedule '{}' of the queue '{}' is not copied. {}", schedule.name, schedule.queue,
                     why);
}

bool differs_only_in_pause(kafka::Schedule one, const kafka::Schedule& other) {
  one.paused = other.paused;
  return one == other;
}

}  // namespace

Task<ScheduleKeeper::Survey> ScheduleKeeper::survey(const FollowedTopics& topics) {
  Survey found;
  if (std::ranges::none_of(topics, [](const auto& one) { return metadata::is_queue(one.second.settings); }))
    co_return found;
  if (!co_await work_.source.client().is_kontiki()) co_return found;
  const std::string all_queues;
  const auto listing = at_home(kafka_client::list_schedules(work_.home.client(), all_queues));
  const std::vector<kafka_client::Schedule> here = co_await listing;
  const std::vector<kafka_client::Schedule> there =
      co_await kafka_client::list_schedules(work_.source.client(), all_queues);
  const auto asking = at_home(work_.home.client().feature_level());
  const std::uint32_t level = co_await asking;
  const bool keeps_details = level >= metadata::kLevelOfScheduleDetails;
  for (const kafka::Schedule& one : here) (found.present[one.name] = one).next_ms = -1;
  for (const kafka::Schedule& one : there) {
    if (!topics.contains(one.queue)) continue;
    const auto namesake = found.present.find(one.name);
    if (!one.value)
      found.left_out[one.name] = left_out_text(one, "Let the mirror's user read that queue at the source.");
    else if (namesake != found.present.end() && !topics.contains(namesake->second.queue))
      found.left_out[one.name] = left_out_text(
          one, "Another queue of this cluster has a schedule with that name. Rename one of them.");
    else if (!keeps_details && (!one.key.empty() || !one.priority.empty()))
      found.left_out[one.name] =
          left_out_text(one, "Its key or its priority needs an upgrade of this cluster.");
    else
      (found.wanted[one.name] = one).next_ms = -1;
  }
  if (!keeps_details)
    for (auto& [name, one] : found.wanted) one.creator.clear();
  std::erase_if(found.present, [&](const auto& one) {
    return !topics.contains(one.second.queue) || found.left_out.contains(one.first);
  });
  co_return found;
}

Task<> ScheduleKeeper::copy(const FollowedTopics& topics, bool) {
  Survey found = co_await survey(topics);
  std::vector<std::string> names;
  for (const auto& [name, one] : found.present)
    if (!found.wanted.contains(name)) names.push_back(name);
  for (const auto& [name, one] : found.wanted)
    if (!found.present.contains(name) || found.present.at(name) != one) names.push_back(name);
  const std::function<Task<>(std::size_t)> step = [&](std::size_t i) {
    return follow(topics, found, names[i]);
  };
  const Task<> following = run_each(names.size(), step);
  Outcome<> followed = co_await attempt(following);
  for (const auto& [name, sentence] : found.left_out)
    if (!left_out_.contains(name)) work_.journal.warn("leaves out a schedule. " + sentence);
  left_out_ = std::move(found.left_out);
  co_await std::move(followed);
}

Task<> ScheduleKeeper::follow(const FollowedTopics& topics, Survey& found, const std::string& name) {
  const auto wanted = found.wanted.find(name);
  if (const auto present = found.present.find(name); present != found.present.end()) {
    const kafka::Schedule& old = present->second;
    if (wanted != found.wanted.end() && differs_only_in_pause(old, wanted->second)) {
      const std::string_view action = old.paused ? ScheduleChange::kResume : ScheduleChange::kPause;
      co_await change(topics, action, old);
      co_return;
    }
    // The copy of a deleted queue keeps its schedules.
    const auto finding = work_.source.client().current_topic(old.queue);
    auto queue = co_await attempt(finding);
    if (!queue && queue.error().code == Code::kNoTopic) co_return;
    const kafka_client::TopicRef at_source = co_await std::move(queue);
    if (at_source->topic_id != topics.at(old.queue).source_id) co_return;
    co_await change(topics, ScheduleChange::kDelete, old);
  }
  if (wanted == found.wanted.end()) co_return;
  const Task<> creating = change(topics, ScheduleChange::kCreate, wanted->second);
  const Outcome<> created = co_await attempt(creating);
  if (created) co_return;
  // The source may keep the schedules of a topic that is no queue any more.
  if (metadata::is_queue(topics.at(wanted->second.queue).settings)) co_await unexpected(created.error());
  found.left_out[name] = left_out_text(wanted->second, "Its topic is not a queue any more.");
}

Task<> ScheduleKeeper::change(const FollowedTopics& topics, std::string_view action,
                              const kafka::Schedule& schedule) {
  const ScheduleChange request{
      .action = std::string(action), .schedule = schedule, .copy_id = topics.at(schedule.queue).id};
  const auto asking = at_home(work_.home.client().ask_any(request));
  const kafka::ChangeScheduleResponse response = co_await asking;
  if (action == ScheduleChange::kDelete && response.error_code == ErrorCode::kResourceNotFound) co_return;
  const std::optional<std::string> reason = response.error_message;
  co_await coro::check(response.error_code, fmt::format("copy the schedule '{}'", schedule.name), reason);
}

Task<> ScheduleKeeper::check(const FollowedTopics& topics, Checklist& into) {
  const Survey found = co_await survey(topics);
  for (const auto& [name, sentence] : found.left_out) into.warns("schedule", name, sentence);
  for (const auto& [name, one] : found.wanted)
    into.brings(
        "schedule", name,
        fmt::format("The schedule '{}' of the queue '{}' {}.", name, one.queue,
                    one.paused ? "stays paused"
                               : "goes on here. It also goes on at the source, until you delete it there"));
}

void ScheduleKeeper::report(std::vector<std::string>& notes) const {
  for (const auto& [name, sentence] : left_out_) notes.push_back(sentence);
}

}  // namespace kontiki::mirror
