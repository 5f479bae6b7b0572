// ListOffsets (API key 2): the first and the last offset of partitions, and the first one since a time.

#include "kafka/messages/list_offsets.h"

#include "broker/api/handlers.h"
#include "broker/cluster/placement/leader_wait.h"
#include "broker/replicas/command_host.h"
#include "broker/replicas/confirm_leads.h"
#include "broker/replicas/coordinator_host.h"
#include "broker/replicas/offsets_reader.h"
#include "broker/replicas/partition_host.h"
#include "broker/replicas/reader_rules.h"
#include "broker/replicas/replicas.h"
#include "broker/shard/gather.h"
#include "broker/shard/shard_context.h"
#include "partition/skips.h"

#include <deque>
#include <memory>
#include <optional>
#include <unordered_set>
#include <utility>
#include <vector>

namespace kontiki::broker {
namespace {

// The later answers of a connection wait behind this one, and some clients wait only five seconds.
constexpr std::int64_t kLookupDownloadWaitUs = 3'000'000;

struct ListOffsetsLookup {
  std::size_t shard = 0;
  LogId log_id;
  std::size_t topic = 0;      // place in the response
  std::size_t partition = 0;  // likewise
  std::int16_t version = 0;
  std::int8_t isolation_level = 0;
  kafka::ListOffsetsRequest::Partition want;
  kafka::ListOffsetsResponse::Partition answer;
  PartitionReader::OffsetSearch search = {};
  bool is_confirmed = false;  // a majority has confirmed the lead since the request came
  // It has waited for the download of this place since that time.
  std::optional<std::pair<ReadPlace, std::int64_t>> download = {};
};

void look_up(ShardContext& shard, ListOffsetsLookup& lookup) {
  if (PartitionHost* host = shard.is_stopped() ? nullptr : shard.host(lookup.log_id)) {
    const bool wants_cut = lookup.want.timestamp == kafka::kPromotionTimestamp;
    kafka::ListOffsetsRequest::Partition want = lookup.want;
    if (wants_cut) want.timestamp = -1;
    lookup.answer = host->reader().list_offsets(want, lookup.version, lookup.isolation_level, lookup.search);
    if (wants_cut && lookup.answer.error_code == kafka::ErrorCode::kNone) {
      lookup.answer.offset = partition::first_offset_not_copied(host->partition()).value;
      if (host->is_copy())
        lookup.answer.error_code = kafka::ErrorCode::kLeaderNotAvailable;  // its log lacks the promotion
    }
    // A stranded partition has no lead to confirm. It names its start, so that a consumer gets as far as the fetch's error.
    const bool is_stranded = !host->leads() && shard.stranded().contains(lookup.log_id);
    if (!lookup.is_confirmed && !is_stranded && lookup.answer.error_code == kafka::ErrorCode::kNone) {
      lookup.search = {};
      lookup.answer = {.partition_index = lookup.want.partition_index};
      lookup.answer.error_code = not_available_in(lookup.version);
    }
    return;
  }
  if (CoordinatorHost* host = shard.is_stopped() ? nullptr : shard.replicas().coordinator(lookup.log_id)) {
    lookup.answer = host->reader().list_offsets(lookup.want, lookup.version);
    if (!lookup.is_confirmed && lookup.answer.error_code == kafka::ErrorCode::kNone)
      lookup.answer = {.partition_index = lookup.want.partition_index,
                       .error_code = not_available_in(lookup.version)};
    return;
  }
  lookup.search = {};
  lookup.answer = {};
  lookup.answer.partition_index = lookup.want.partition_index;
  if (const CommandHost* coordinator = shard.replicas().command_host(lookup.log_id);
      coordinator != nullptr && coordinator->leads()) {
    // A coordinator of transactions has no records: the ends are the same, and no time is found.
    if (lookup.want.timestamp == -1 || lookup.want.timestamp == -2) lookup.answer.offset = 0;
    return;
  }
  lookup.answer.error_code = kafka::ErrorCode::kNotLeaderOrFollower;
}

struct ListRun {
  ShardContext& shard;
  kafka::ListOffsetsResponse response;
  Respond<kafka::ListOffsetsResponse> respond;
  std::int64_t deadline_us;
  std::vector<ListOffsetsLookup> early = {};   // their leaders do not serve yet
  std::deque<ListOffsetsLookup> pending = {};  // they wait for the disk
  // A download was late, so the request waits for no other.
  bool is_bucket_late = false;
};

// The download goes on, so the client's next attempt may find its result.
void give_up_late_download(ListRun& run, ListOffsetsLookup& lookup) {
  const std::optional<ReadPlace>& place = lookup.search.pending;
  if (!place || !place->is_download()) return;
  const std::int64_t now_us = run.shard.clock().monotonic_us();
  if (!lookup.download || lookup.download->first != *place) lookup.download = {*place, now_us};
  run.is_bucket_late |= now_us - lookup.download->second >= kLookupDownloadWaitUs;
  if (!run.is_bucket_late) return;
  lookup.search = {};
  lookup.answer.error_code = kafka::ErrorCode::kKafkaStorageError;
}

// What only a leader that has just been elected says.
bool passes_soon(kafka::ErrorCode error) {
  return error == kafka::ErrorCode::kOffsetNotAvailable || error == kafka::ErrorCode::kLeaderNotAvailable;
}

void ask(const std::shared_ptr<ListRun>& run, std::vector<ListOffsetsLookup> lookups);

// Loads for one partition at a time, so that a request for thousands leaves the disk to other readers too.
void ask_after_load(const std::shared_ptr<ListRun>& run) {
  ListOffsetsLookup lookup = std::move(run->pending.front());
  run->pending.pop_front();
  const std::size_t home = run->shard.number(), number = lookup.shard;
  run->shard.to_shard(number, [run = run, home, lookup = std::move(lookup)](ShardContext& at) mutable {
    const PartitionHost* host = at.host(lookup.log_id);
    const ReadPlace place = *lookup.search.pending;
    env::Task go_home = [&at, home, run = std::move(run), lookup = std::move(lookup)]() mutable {
      at.post_to_shard(
          home, [run = std::move(run), lookup = std::move(lookup)](ShardContext&) { ask(run, {lookup}); });
    };
    host == nullptr ? go_home() : host->partition_log().await(place, std::move(go_home));
  });
}

void looked_up(const std::shared_ptr<ListRun>& run, std::vector<ListOffsetsLookup> lookups) {
  const bool may_wait = run->shard.clock().monotonic_us() < run->deadline_us;
  for (ListOffsetsLookup& lookup : lookups) {
    give_up_late_download(*run, lookup);
    if (lookup.search.pending)
      run->pending.push_front(std::move(lookup));
    else if (may_wait && passes_soon(lookup.answer.error_code))
      run->early.push_back(std::move(lookup));
    else
      run->response.topics[lookup.topic].partitions[lookup.partition] = lookup.answer;
  }
  if (!run->pending.empty()) return run->respond.wanted() ? ask_after_load(run) : void();
  // Each consumer of a new topic comes here at once.
  if (!run->early.empty()) {
    run->shard.deadlines().after(kNewLeaderAskAgainUs, [run] { ask(run, std::exchange(run->early, {})); });
    return;
  }
  for (const auto& topic : run->response.topics)
    for (const auto& partition : topic.partitions) run->shard.count_error(partition.error_code);
  run->respond(run->response);
}

// A leader that was replaced without knowing it would tell an old end of the log.
void ask(const std::shared_ptr<ListRun>& run, std::vector<ListOffsetsLookup> lookups) {
  std::vector<LogId> logs;
  for (const ListOffsetsLookup& lookup : lookups)
    if (!lookup.is_confirmed) logs.push_back(lookup.log_id);
  confirm_leads(run->shard, logs, [run, asked = std::move(lookups)](const std::vector<bool>& leads) mutable {
    std::size_t next = 0;
    for (ListOffsetsLookup& lookup : asked)
      if (!lookup.is_confirmed) lookup.is_confirmed = leads[next++];
    gather<ListOffsetsLookup>(
        run->shard, std::move(asked), &look_up,
        [run](std::vector<ListOffsetsLookup> done) { looked_up(run, std::move(done)); });
  });
}

}  // namespace

void handle(const RequestContext& context, kafka::ListOffsetsRequest request,
            Respond<kafka::ListOffsetsResponse> respond) {
  ShardContext& shard = context.shard;
  kafka::ListOffsetsResponse response;
  std::vector<ListOffsetsLookup> lookups;
  // Each once, however often it is named, as with Kafka: to look up a time may take long.
  std::unordered_set<LogId> seen;
  for (const auto& topic : request.topics) {
    auto& to = response.topics.emplace_back();
    to.name = topic.name;
    for (const auto& want : topic.partitions) {
      auto& refused = to.partitions.emplace_back();
      refused.partition_index = want.partition_index;
      refused.error_code = kafka::ErrorCode::kUnknownTopicOrPartition;
      const auto* info = shard.cluster().partition(topic.name, want.partition_index);
      if (info == nullptr) continue;
      refused.error_code = kafka::ErrorCode::kInvalidRequest;
      if (!seen.insert(info->log_id).second) continue;
      lookups.push_back({shard.shard_of(info->log_id),
                         info->log_id,
                         response.topics.size() - 1,
                         to.partitions.size() - 1,
                         context.version(),
                         request.isolation_level,
                         want,
                         {}});
    }
  }
  ask(std::make_shared<ListRun>(ListRun{shard, std::move(response), std::move(respond),
                                        shard.clock().monotonic_us() + kNewLeaderWaitUsMax}),
      std::move(lookups));
}

}  // namespace kontiki::broker
