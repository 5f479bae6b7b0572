#include "backup/restoring/expired_messages.h"

#include "backup/restoring/restore_plan.h"
#include "cli/units.h"
#include "kafka/dead_letter.h"
#include "metadata/result_topics.h"
#include "metadata/settings/topic_configs.h"

#include <fmt/format.h>

namespace kontiki::backup {
namespace {

bool retention_spares_unfinished(const SavedTopic& topic) {
  return metadata::topic_settings(topic.settings).queue.keeps_unfinished;
}

}  // namespace

ExpiredMessages::ExpiredMessages(const Manifest& manifest, SavedTopic& topic, std::int64_t now_ms)
    : topic_(topic), now_ms_(now_ms), retention_ms_(topic.retention("retention.ms")) {
  const bool spares_unfinished = retention_spares_unfinished(topic);
  const std::string redrives = kafka::redrive_group(topic.name);
  for (const SavedGroup& group : manifest.groups) {
    if (spares_unfinished && (group.is_share || group.name == redrives)) continue;
    for (auto at = group.offsets.lower_bound({topic.name, 0});
         at != group.offsets.end() && at->first.topic == topic.name; ++at) {
      const Reader reader{group.name, at->second.offset};
      Reader& slowest = slowest_.try_emplace(at->first.partition, reader).first->second;
      if (reader.next_offset < slowest.next_offset) slowest = reader;
    }
  }
}

void ExpiredMessages::add(std::int32_t partition, std::int64_t offset, std::int64_t time_ms) {
  if (retention_ms_ < 0 || time_ms < 0 || now_ms_ - time_ms <= retention_ms_) {
    has_fresh_ = true;
    return;
  }
  has_expired_ = true;
  const auto reader = slowest_.find(partition);
  if (harmed_group_.empty() && reader != slowest_.end() && offset >= reader->second.next_offset)
    harmed_group_ = reader->second.group;
}

Outcome<std::string> ExpiredMessages::settle(const RestoreOptions& options) {
  if (!has_expired_) return std::string();
  const std::string finding = fmt::format("topic '{}' has messages older than its retention of {}",
                                          topic_.name, cli::duration_text(retention_ms_));
  if (options.keeps_expired) {
    topic_.settings["retention.ms"] = "-1";
    return finding + "; it gets retention.ms=-1";
  }
  // Results are meant to expire, and so are the finished messages beside the unfinished ones.
  if (metadata::takes_results(topic_.settings)) return std::string();
  if (harmed_group_.empty() && retention_spares_unfinished(topic_)) return std::string();
  const bool loses_all = !has_fresh_ && !topic_.frees_finished();
  if (options.drops_expired || (harmed_group_.empty() && !loses_all))
    return finding + "; the brokers delete them, as the old ones would have";
  return failed(
      ExitCode::kRefused,
      fmt::format("{}, so the brokers would delete {} right after the restore; nothing was changed: add "
                  "--keep-expired to keep them, or --drop-expired to let them go",
                  finding,
                  loses_all ? "all its messages"
                            : fmt::format("some that group '{}' has not read", printable(harmed_group_))));
}

}  // namespace kontiki::backup
