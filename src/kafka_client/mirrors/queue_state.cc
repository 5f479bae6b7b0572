#include "kafka_client/mirrors/queue_state.h"

#include <fmt/format.h>

#include <utility>

namespace kontiki::kafka_client {
namespace {

constexpr QueueState kQueueStates[] = {
    {"records", Carrier::kTopic, "Partition.high_watermark Partition.log_start Partition.rare Rare.gaps"},
    {"settings", Carrier::kTopic, "Topic.name Topic.configs Topic.partitions"},
    {"groups and earlier ids", Carrier::kTies, "Topic.id Topic.copy Partition.share_groups Groups.windows"},
    // A step that has closed meanwhile also closes its call, so the calls come first.
    {kafka::kCallFacts, Carrier::kEarlyFacts, "Rare.child_jobs"},
    {kafka::kStepFacts, Carrier::kEarlyFacts, "Rare.steps"},
    {"unfinished jobs", Carrier::kUnfinished, "Window.start Window.ranges Window.parked JobNotes.revoked"},
    {"order", Carrier::kUnfinished, "Window.ranks Window.last_rank"},
    {"jobs and letters on their way", Carrier::kUnfinished,
     "Partition.moves Moves.scheduled_end Moves.waiting Moves.plans"},
    {kafka::kCancelledFacts, Carrier::kFacts, "Moves.cancelled_jobs"},
    {kafka::kOutcomeFacts, Carrier::kFacts,
     "Partition.job_notes JobNotes.group JobNotes.endings JobNotes.known_from"},
    {kafka::kErrorFacts, Carrier::kFacts, "JobNotes.errors"},
    {kafka::kIdFacts, Carrier::kFacts,
     "Partition.uniqueness Uniqueness.applied Uniqueness.until Uniqueness.tokens"},
    // A follower without its members would start, so the members come first.
    {kafka::kMemberFacts, Carrier::kFacts,
     "Rare.batches JobBatches.group JobBatches.batches JobBatches.members"},
    {kafka::kFollowerFacts, Carrier::kFacts, "JobBatches.followers"},
    {kafka::kChildFacts, Carrier::kFacts, ""},
    {"schedules", Carrier::kSchedules,
     "Schedule.name Schedule.partition Schedule.cron Schedule.zone Schedule.every_ms Schedule.value "
     "Schedule.created_ms Schedule.is_paused Schedule.skips_unfinished Schedule.key Schedule.priority "
     "Schedule.creator Moves.arrived"},
    {"the log's own numbers", Carrier::kNone,
     "Partition.applied Partition.started_term Partition.epochs Rare.copy Rare.tier Rare.expired Moves.last_number "
     "Moves.keeps_jobs_in_place Uniqueness.announced Schedule.id Schedule.since_ms JobBatches.announced JobBatches.unseen"},
    {"requests of running clients", Carrier::kNone,
     "Partition.producers Partition.transactions Moves.cancelled JobNotes.tokens"},
    {"spent rates", Carrier::kNone, "Window.spent Rare.spent_keys"},
    {"changes of the partitioner", Carrier::kNone, "Topic.partitioner_changes"},
    {"names of batches that room has forced out", Carrier::kNone, "JobBatches.forgotten"},
    {"hints for the next leader", Carrier::kNone, "Window.plain Window.is_plain_keyless"},
};

}  // namespace

std::span<const QueueState> queue_states() {
  return kQueueStates;
}

bool is_batch_kind(std::string_view kind) {
  return kind == kafka::kMemberFacts || kind == kafka::kFollowerFacts;
}

std::vector<std::string> fact_kinds(Carrier carrier) {
  std::vector<std::string> kinds;
  for (const QueueState& state : kQueueStates)
    if (state.carrier == carrier) kinds.emplace_back(state.name);
  return kinds;
}

Task<kafka::ListFactsResponse> list_facts(Client& client, const kafka::ListFactsRequest& request) {
  const std::string action =
      fmt::format("read the state of the queue '{}' ({})", request.topic, request.kind);
  const TopicPartition at{request.topic, request.partition};
  const auto asking = client.ask_leader(at, request, action, Wait(request.timeout_ms));
  auto answer = co_await attempt(asking);
  if (!answer && answer.error().error == kafka::ErrorCode::kInvalidRequest &&
      kafka::is_kind_of_steps(request.kind))
    answer = kafka::ListFactsResponse{.page = {request.kind, request.from_offset, request.end_offset},
                                      .digest = 1};
  auto response = co_await std::move(answer);
  if (response.page.end_offset <= request.from_offset)
    co_await check(kafka::ErrorCode::kCorruptMessage, action);
  co_return response;
}

Task<TiesByTopic> describe_ties(Client& client, const std::vector<std::string>& topics) {
  TiesByTopic all;
  for (std::size_t next = 0; next < topics.size();) {
    kafka::DescribeTiesRequest request;
    while (next < topics.size() && request.topics.size() < kafka::DescribeTiesRequest::kTopicsMax)
      request.topics.push_back(topics[next++]);
    auto step = [&] { return client.ask_any(request); };
    const kafka::DescribeTiesResponse response = co_await client.insist(step);
    co_await check(response.error_code, "find the share groups of the topics");
    for (const kafka::TopicTies& ties : response.topics) all[ties.topic] = ties;
  }
  co_return all;
}

}  // namespace kontiki::kafka_client
