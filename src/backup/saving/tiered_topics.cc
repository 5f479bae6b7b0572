#include "backup/saving/tiered_topics.h"

#include "cli/units.h"
#include "kafka_client/tier_figures.h"
#include "metadata/tiering.h"
#include "model/message_runs.h"

#include <fmt/format.h>

#include <algorithm>
#include <iterator>

namespace kontiki::backup {

// The ends are older than the lags. So a start that is counted back from an end lies at or before the next upload.
Outcome<void> begin_tiered_topic(BackupJob& job, const SavedTopic& topic, kafka_client::Offsets& starts) {
  if (!metadata::is_tiered(topic.settings) || !topic.id) return {};
  const std::vector<TopicPartition> partitions = topic.all_partitions();
  const std::string what = fmt::format("look up the offsets of topic '{}'", topic.name);
  const auto ends = job.session.run(kafka_client::ends_with_gaps(job.session.client(), partitions), what);
  if (!ends) return unexpected(ends.error());
  const auto figures = job.session.run(kafka_client::tier_figures(job.session.client(), partitions), what);
  if (!figures) return unexpected(figures.error());
  for (const auto& [at, one] : *figures) {
    if (job.saves_tiered) {
      job.tiered_bytes =
          one.bucket_bytes < 0 || job.tiered_bytes < 0 ? -1 : job.tiered_bytes + one.bucket_bytes;
      continue;
    }
    if (one.lag_messages < 0)
      return failed(ExitCode::kRefused,
                    fmt::format("the leader of partition {} of topic '{}' does not tell what it has "
                                "uploaded, which --backup-tiered false needs; that takes a Kontiki, and the "
                                "right to describe the cluster",
                                at.partition, at.topic));
    const std::int64_t start = starts.at(at), end = ends->offsets.at(at);
    if (one.bucket_bytes == 0 || ends->messages_from(at, start) <= one.lag_messages) continue;
    starts[at] =
        MessageRuns(ends->gaps_of(at), Offset(start), Offset(end)).start_of_last(one.lag_messages).value;
    job.manifest.left_in_bucket[*topic.id][at.partition] = starts[at];
  }
  return {};
}

void note_tiered_starts(Session& session, Manifest& manifest) {
  std::vector<TopicPartition> tiered;
  for (const SavedTopic& topic : manifest.topics)
    if (metadata::is_tiered(topic.settings))
      std::ranges::move(topic.all_partitions(), std::back_inserter(tiered));
  if (tiered.empty()) return;
  const kafka_client::Offsets starts =
      session.wait(kafka_client::known_offsets_at(session.client(), tiered, kafka_client::kBeginning))
          .value_or(kafka_client::Offsets());
  for (SavedTopic& topic : manifest.topics)
    if (metadata::is_tiered(topic.settings))
      for (const TopicPartition& at : topic.all_partitions())
        topic.starts.push_back(std::max<std::int64_t>(kafka_client::offset_in(starts, at), 0));
}

std::string tiered_backup_warning(const BackupJob& job) {
  if (job.tiered_bytes == 0) return {};
  return fmt::format(
      "this backup copies the messages that tiered topics have in their bucket ({}); --backup-tiered false "
      "leaves them out",
      job.tiered_bytes < 0 ? "their size is not known" : cli::size_text(job.tiered_bytes));
}

}  // namespace kontiki::backup
