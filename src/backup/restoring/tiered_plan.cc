#include "backup/restoring/tiered_plan.h"

#include "backup/restoring/bucket_topics.h"
#include "cli/notice.h"
#include "metadata/tiering.h"

#include <fmt/format.h>

namespace kontiki::backup {
namespace {

// The reason is empty if the cluster would take such a topic.
Outcome<std::string> why_topic_is_not_tiered(Session& session, const RestorePlan& plan,
                                             const std::string& name) {
  if (plan.begun.contains(name)) {
    const auto settings =
        session.run(kafka_client::read_settings(session.client(), kafka_client::SettingsOf::kTopic, name),
                    fmt::format("read the settings of topic '{}'", name));
    if (!settings) return unexpected(settings.error());
    return metadata::is_tiered(kafka_client::values_of(*settings)) ? "" : "An earlier run has made it so.";
  }
  const kafka_client::NewTopic trial{
      name, 1, 1, {{"cleanup.policy", "delete"}, {std::string(metadata::kRemoteStorage), "true"}}, true};
  const auto made = session.wait(kafka_client::create_topic(session.client(), trial));
  if (made) return std::string();
  if (made.error().error == kafka::ErrorCode::kInvalidConfig) return made.error().message;
  return unexpected(session.failure(made.error(), fmt::format("create topic '{}'", name)));
}

}  // namespace

Outcome<void> plan_tiered_topics(Io& io, Session& session, const RestoreOptions& options, RestorePlan& plan) {
  for (SavedTopic& topic : plan.manifest.topics) {
    if (!metadata::is_tiered(topic.settings)) continue;
    if (options.bucket.empty() && topic.id && plan.manifest.left_in_bucket.contains(*topic.id)) {
      const Failure missing{ExitCode::kUsage,
                            fmt::format("the backup has left the older messages of topic '{}' in the bucket, "
                                        "and only --bucket s3://NAME/PREFIX brings them back",
                                        topic.name)};
      if (auto told = tell_missing(io, options, missing); !told) return told;
    }
    const auto why = why_topic_is_not_tiered(session, plan, topic.name);
    if (!why) return unexpected(why.error());
    if (why->empty()) continue;
    cli::print_notice(io.err,
                      "kontiki: topic '{}' is not tiered here, so all its messages go to the disks. {}\n",
                      topic.name, *why);
    for (const auto& config : metadata::tiering_configs()) topic.settings.erase(std::string(config.name));
  }
  return {};
}

}  // namespace kontiki::backup
