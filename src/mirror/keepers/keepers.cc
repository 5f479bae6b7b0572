#include "mirror/keepers/keepers.h"

#include <utility>

namespace kontiki::mirror {

Task<> Keepers::copy_offsets(const FollowedTopics& topics, std::vector<kafka_client::Group>& groups,
                             bool is_last) {
  if (!topics.empty()) groups = co_await kafka_client::list_every_group(work.source.client());
  co_await of_groups.copy_offsets(topics, groups, is_last);
}

Task<> Keepers::copy_jobs(const FollowedTopics& topics, const std::vector<kafka_client::Group>& groups,
                          bool is_last) {
  if (topics.empty()) co_return;
  const Task<> copying = of_jobs.round(topics, groups, is_last);
  Outcome<> copied = co_await attempt(copying);
  co_await of_groups.copy_settings(of_jobs.readers());
  co_await std::move(copied);
}

void Keepers::report(TopicsProgress& topics, std::vector<std::string>& notes) const {
  of_jobs.report(notes);
  for (const auto& companion : companions) companion->report(notes);
  of_groups.report(notes);
  of_topics.report(topics, notes);
}

}  // namespace kontiki::mirror
