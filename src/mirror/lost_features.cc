#include "mirror/lost_features.h"

#include "kafka_client/settings.h"
#include "metadata/settings/idle_settings.h"
#include "metadata/settings/topic_configs.h"

#include <fmt/format.h>

#include <functional>

namespace kontiki::mirror {

void warn_of_ignored_settings(const std::string& topic, const metadata::Configs& settings, Checklist& into) {
  for (const std::string& sentence : metadata::ignored_kafka_settings(settings))
    into.warns("topic", topic, fmt::format("In the copy '{}', {}.", topic, sentence));
}

// These settings lose no message, so a failure to read them refuses no promotion.
Task<> warn_of_ignored_group_settings(Client& source, Checklist& into) {
  const auto warn_of_failure = [&into](const std::string& group, const Problem& problem) {
    // The mirror's status names the groups whose settings its user may not read.
    if (problem.code != Code::kForbidden)
      into.warns("group", group, "Some settings of the source's groups are unknown. " + problem.message);
  };
  const auto listing = kafka_client::groups_with_settings(source);
  const auto listed = co_await attempt(listing);
  if (!listed) co_return warn_of_failure("", listed.error());
  const std::vector<std::string> names(listed->begin(), listed->end());
  const std::function<Task<>(std::size_t)> check_one = [&](std::size_t i) -> Task<> {
    const auto asking = kafka_client::read_settings(source, kafka_client::SettingsOf::kGroup, names[i]);
    const auto settings = co_await attempt(asking);
    if (!settings) co_return warn_of_failure(names[i], settings.error());
    for (const std::string& sentence :
         metadata::ignored_group_settings(kafka_client::own_values_of(*settings)))
      into.warns("group", names[i], fmt::format("In the group '{}', {}.", names[i], sentence));
  };
  co_await run_each(names.size(), check_one);
}

void warn_of_streams_groups(const std::vector<kafka_client::Group>& groups, const GroupSurvey& survey,
                            bool is_whole_mirror, Checklist& into) {
  for (const kafka_client::Group& group : groups) {
    if (group.type != "streams" || !(is_whole_mirror || survey.groups.contains(group.name))) continue;
    // The members of such a group are not described, so only its state tells whether it has any.
    const bool has_members = group.state != "Empty" && group.state != "Dead";
    into.warns(
        "group", group.name,
        fmt::format("The group '{}' uses group.protocol=streams, which Kontiki lacks. Start its application "
                    "here with group.protocol=classic.{}",
                    group.name, has_members ? " It still has members at the source. Stop them first." : ""));
  }
}

}  // namespace kontiki::mirror
