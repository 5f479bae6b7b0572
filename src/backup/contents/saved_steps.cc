#include "backup/contents/saved_steps.h"

#include "metadata/levels.h"
#include "metadata/queues.h"
#include "model/job_step.h"

#include <fmt/format.h>

#include <vector>

namespace kontiki::backup {

void settle_steps_in(RecordView& record, SavedTopic& topic) {
  if (record.is_moved_or_restored && header_in(record, kLetterStepsHeader)) topic.has_steps = true;
  if (!header_in(record, kRedriveStepsHeader)) return;
  const auto read = topic.steps_read_below.find(record.partition);
  const bool has_facts = read != topic.steps_read_below.end() && record.offset < read->second;
  if (record.is_moved_or_restored && !has_facts && metadata::is_queue(topic.settings))
    topic.has_steps = true;
  else
    std::erase_if(record.headers, [](const auto& header) { return header.first == kRedriveStepsHeader; });
}

Outcome<void> check_steps_fit(Session& session, const SavedTopic& topic, std::string_view undone) {
  if (!topic.has_steps) return {};
  const auto level = session.run(session.client().feature_level(), "ask for the cluster's feature level");
  if (!level) return unexpected(level.error());
  if (*level >= metadata::kLevelOfSteps) return {};
  return failed(
      ExitCode::kRefused,
      fmt::format(
          "the jobs of '{}' have steps or are child jobs, and only Kontiki from feature level {} "
          "on takes those, so nothing was {}; upgrade all brokers, or choose other topics with --topic",
          topic.name, metadata::kLevelOfSteps, undone));
}

}  // namespace kontiki::backup
