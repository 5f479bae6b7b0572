#include "backup/restoring/restore_skips.h"

#include "kafka/messages/skip_offsets.h"
#include "model/era.h"

#include <fmt/format.h>

#include <string>
#include <vector>

namespace kontiki::backup {
namespace {

coro::Task<> skip_in_one(kafka_client::Client& client, const TopicPartition& at, std::int64_t end) {
  const kafka::SkipOffsetsRequest request{at.topic, at.partition, end};
  const std::string what =
      fmt::format("skip to offset {} in partition {} of topic '{}'", end, at.partition, at.topic);
  const kafka_client::Wait wait(request.timeout_ms);
  co_await client.ask_leader(at, request, what, wait);
}

}  // namespace

Outcome<void> skip_offsets(Session& session, const kafka_client::Offsets& ends) {
  constexpr std::size_t kAtOnce = 16;
  for (auto next = ends.begin(); next != ends.end();) {
    std::vector<coro::Task<>> skips;
    for (; next != ends.end() && skips.size() < kAtOnce; ++next)
      if (next->second > 0) skips.push_back(skip_in_one(session.client(), next->first, next->second));
    for (const auto& skip : skips)
      if (auto skipped = session.run(skip); !skipped) return skipped;
  }
  return {};
}

Outcome<void> skip_hole(Session& session, const RestorePlan& plan, RecordLoader& loader,
                        const RecordView& record, std::int64_t& present) {
  const TopicPartition at{std::string(record.topic), record.partition};
  const std::int64_t hole = plan.offsets.hole_before(at, record.offset);
  present -= hole;
  if (hole == 0 || present > 0) return {};
  if (auto flushed = loader.flush(); !flushed) return flushed;
  return skip_offsets(session, {{at, record.offset}});
}

Outcome<void> skip_lost_offsets(Session& session, RestorePlan& plan) {
  if (!plan.is_kontiki) return {};
  const std::int64_t skipped = offsets_skipped_in(term_of_restore(wall_clock_ms()));
  kafka_client::Offsets ends;
  for (const SavedTopic& topic : plan.manifest.topics)
    for (const TopicPartition& at : topic.all_partitions()) {
      const std::int64_t used = plan.offsets.used_end(at);
      const bool has_gap = plan.begun[at.topic][at.partition].end >= used + kSkippedOffsets;
      if (!has_gap) ends[at] = used + skipped;
    }
  return skip_offsets(session, ends);
}

}  // namespace kontiki::backup
