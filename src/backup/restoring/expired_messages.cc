#include "backup/restoring/expired_messages.h"

#include "backup/restoring/restore_plan.h"
#include "cli/units.h"
#include "kafka/dead_letter.h"
#include "metadata/result_topics.h"
#include "metadata/settings/topic_configs.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <utility>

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

std::string ExpiredMessages::settle(const RestoreOptions& options, bool is_continued,
                                    std::vector<std::string>& losses) {
  // Results are meant to expire, and so are the finished messages beside the unfinished ones.
  if (!has_expired_ || metadata::takes_results(topic_.settings)) return {};
  if (harmed_group_.empty() && retention_spares_unfinished(topic_) && !options.keeps_expired) return {};
  const bool loses_all = !has_fresh_ && !topic_.frees_finished();
  const bool is_needed = loses_all || !harmed_group_.empty();
  std::string finding =
      fmt::format("topic '{}' has {} older than its retention of {}", topic_.name,
                  loses_all ? "only messages" : "messages", cli::duration_text(retention_ms_));
  if (!harmed_group_.empty())
    finding += fmt::format(", and group '{}' has not read them all", printable(harmed_group_));
  // A copy is wanted for its old messages. A message may also expire between two runs, which must not stop the second.
  const bool keeps = options.keeps_expired || !options.new_name.empty() ||
                     (is_needed && (options.keeps_needed || is_continued));
  if (keeps && !options.drops_expired) {
    topic_.settings["retention.ms"] = "-1";
    return finding + "; it gets retention.ms=-1";
  }
  if (!is_needed || options.drops_expired)
    return finding + "; the brokers delete them, as the old ones would have";
  losses.push_back(std::move(finding));
  return {};
}

Outcome<void> refuse_expiry_losses(const std::vector<std::string>& losses) {
  if (losses.empty()) return {};
  return failed(
      ExitCode::kRefused,
      fmt::format(
          "nothing was restored, because the brokers would delete these messages at once:\n  {}\n"
          "add --keep-needed to give these topics retention.ms=-1, or --drop-expired to let the messages go",
          fmt::join(losses, "\n  ")));
}

}  // namespace kontiki::backup
