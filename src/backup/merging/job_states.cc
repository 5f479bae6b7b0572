#include "backup/merging/job_states.h"

#include "backup/contents/facts_file.h"
#include "kafka/messages/list_jobs.h"
#include "kafka_client/mirrors/copied_state.h"

#include <algorithm>

namespace kontiki::backup {

Outcome<JobStates> JobStates::of_backup(const BackupReader& reader, const Manifest& manifest,
                                        const SavedTopic& topic) {
  JobStates states;
  const std::string own = kafka_client::own_share_group(topic.name, topic.settings);
  for (const SavedGroup& group : manifest.groups)
    for (const auto& [at, start] : group.offsets)
      if (group.name == own && at.topic == topic.name) states.partitions_[at.partition].start = start.offset;
  const auto pages = read_unfinished(reader, manifest, [&](const UnfinishedPage& page) {
    if (page.group_id == own && page.topic == topic.name) states.add_page(page);
    return Outcome<void>{};
  });
  if (!pages) return unexpected(pages.error());
  const auto facts = read_facts(reader, manifest, [&](const kafka::SetFactsRequest& saved) {
    if (saved.topic == topic.name) states.add_facts(saved.partition, saved.page);
    return Outcome<void>{};
  });
  if (!facts) return unexpected(facts.error());
  return states;
}

Outcome<JobStates> JobStates::of_cluster(Session& session, const std::string& topic, const std::string& group,
                                         const OffsetRanges& ranges) {
  JobStates states;
  const auto take_page = [&states](const UnfinishedPage& page) {
    states.add_page(page);
    return Outcome<void>{};
  };
  const auto take_facts = [&states](const TopicPartition& at, const kafka::FactPage& page) {
    states.add_facts(at.partition, page);
    return Outcome<void>{};
  };
  // The facts come second, so that they have the outcome of each job that a page shows as finished.
  const std::vector<std::string> kinds{std::string(kafka::kCancelledFacts), std::string(kafka::kOutcomeFacts),
                                       std::string(kafka::kMemberFacts), std::string(kafka::kFollowerFacts)};
  for (const auto& [partition, range] : ranges) {
    const TopicPartition at{topic, partition};
    states.partitions_[partition].start = range.begin;
    if (const auto listed = for_each_unfinished_page(session, group, at, range, take_page); !listed)
      return unexpected(listed.error());
    if (group != topic) continue;
    if (const auto listed = for_each_fact_page(session, at, range.end, kinds, take_facts); !listed)
      return unexpected(listed.error());
  }
  return states;
}

void JobStates::add_facts(std::int32_t partition, const kafka::FactPage& page) {
  if (partition == 0) batches_.add(page);
  Partition& known = partitions_[partition];
  for (const kafka::JobFact& row : page.rows) {
    if (page.kind == kafka::kCancelledFacts) known.cancelled.insert(row.first_offset);
    if (page.kind != kafka::kOutcomeFacts || row.numbers.empty()) continue;
    if (row.numbers.front() < 0)
      known.forgotten_below = row.last_offset + 1;
    else
      known.outcomes[row.last_offset] = row;
  }
}

std::optional<kafka::UnfinishedRun> JobStates::unfinished(std::int32_t partition, std::int64_t offset) const {
  const kafka::UnfinishedRun untouched{offset, offset};
  const auto found = partitions_.find(partition);
  if (found == partitions_.end()) return untouched;
  const Partition& known = found->second;
  if (offset < known.start || known.cancelled.contains(offset)) return std::nullopt;
  const auto page = known.pages.upper_bound(offset);
  if (page == known.pages.end() || page->second.from_offset > offset) return untouched;
  const auto& runs = page->second.runs;
  const auto run = std::ranges::lower_bound(runs, offset, {}, &kafka::UnfinishedRun::last_offset);
  if (run == runs.end() || run->first_offset > offset) return std::nullopt;
  return *run;
}

bool JobStates::is_accepted(const RecordView& job) const {
  const Partition& known = partitions_.at(job.partition);
  if (known.cancelled.contains(job.offset)) return false;
  const auto row = known.outcomes.lower_bound(job.offset);
  if (row == known.outcomes.end() || row->second.first_offset > job.offset)
    return job.offset >= known.forgotten_below;
  return row->second.numbers.front() == kafka::ListJobsResponse::Job::kAccepted;
}

}  // namespace kontiki::backup
