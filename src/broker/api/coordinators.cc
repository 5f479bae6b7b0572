#include "broker/api/coordinators.h"

#include "base/fnv.h"
#include "base/log.h"
#include "broker/admin/topic_plan.h"
#include "broker/cluster/cluster_view.h"
#include "broker/cluster/placement/leader_wait.h"
#include "broker/replicas/replicas.h"
#include "metadata/names.h"

namespace kontiki::broker {
namespace {

constexpr std::int64_t kCoordinatorCreateWaitUs = 3'000'000;

void wait_for_leaders(ShardContext& shard, std::string_view name, env::Task done) {
  std::vector<LogId> log_ids;
  if (const auto* topic = shard.cluster().topic(name))
    for (const auto& partition : topic->partitions) log_ids.push_back(partition.log_id);
  when_led(shard, std::move(log_ids), kCoordinatorCreateWaitUs, std::move(done));
}

}  // namespace

kafka::ErrorCode code_of(group::Error error) {
  using group::Error;
  using kafka::ErrorCode;
  switch (error) {
    case Error::kNone:
      return ErrorCode::kNone;
    case Error::kUnknownServerError:
      return ErrorCode::kUnknownServerError;
    case Error::kOffsetMetadataTooLarge:
      return ErrorCode::kOffsetMetadataTooLarge;
    case Error::kCoordinatorLoadInProgress:
      return ErrorCode::kCoordinatorLoadInProgress;
    case Error::kCoordinatorNotAvailable:
      return ErrorCode::kCoordinatorNotAvailable;
    case Error::kNotCoordinator:
      return ErrorCode::kNotCoordinator;
    case Error::kIllegalGeneration:
      return ErrorCode::kIllegalGeneration;
    case Error::kInconsistentGroupProtocol:
      return ErrorCode::kInconsistentGroupProtocol;
    case Error::kInvalidGroupId:
      return ErrorCode::kInvalidGroupId;
    case Error::kUnknownMemberId:
      return ErrorCode::kUnknownMemberId;
    case Error::kInvalidSessionTimeout:
      return ErrorCode::kInvalidSessionTimeout;
    case Error::kRebalanceInProgress:
      return ErrorCode::kRebalanceInProgress;
    case Error::kInvalidCommitOffsetSize:
      return ErrorCode::kInvalidCommitOffsetSize;
    case Error::kNonEmptyGroup:
      return ErrorCode::kNonEmptyGroup;
    case Error::kGroupIdNotFound:
      return ErrorCode::kGroupIdNotFound;
    case Error::kMemberIdRequired:
      return ErrorCode::kMemberIdRequired;
    case Error::kGroupMaxSizeReached:
      return ErrorCode::kGroupMaxSizeReached;
    case Error::kFencedInstanceId:
      return ErrorCode::kFencedInstanceId;
    case Error::kGroupSubscribedToTopic:
      return ErrorCode::kGroupSubscribedToTopic;
    case Error::kInvalidProducerEpoch:
      return ErrorCode::kInvalidProducerEpoch;
    case Error::kInvalidTxnState:
      return ErrorCode::kInvalidTxnState;
    case Error::kInvalidRequest:
      return ErrorCode::kInvalidRequest;
    case Error::kFencedMemberEpoch:
      return ErrorCode::kFencedMemberEpoch;
    case Error::kUnreleasedInstanceId:
      return ErrorCode::kUnreleasedInstanceId;
    case Error::kUnsupportedAssignor:
      return ErrorCode::kUnsupportedAssignor;
    case Error::kStaleMemberEpoch:
      return ErrorCode::kStaleMemberEpoch;
    case Error::kInvalidRegularExpression:
      return ErrorCode::kInvalidRegularExpression;
    case Error::kUnknownTopicOrPartition:
      return ErrorCode::kUnknownTopicOrPartition;
  }
  return ErrorCode::kUnknownServerError;
}

kafka::ErrorCode code_of(const group::ListAnswer& answer, std::size_t part) {
  return code_of(part < answer.parts.size() ? answer.parts[part] : answer.error);
}

kafka::ErrorCode code_of(transaction::Error error, bool knows_fenced) {
  using kafka::ErrorCode;
  using transaction::Error;
  switch (error) {
    case Error::kNone:
      return ErrorCode::kNone;
    case Error::kCoordinatorLoadInProgress:
      return ErrorCode::kCoordinatorLoadInProgress;
    case Error::kNotCoordinator:
      return ErrorCode::kNotCoordinator;
    case Error::kInvalidTxnState:
      return ErrorCode::kInvalidTxnState;
    case Error::kInvalidProducerIdMapping:
      return ErrorCode::kInvalidProducerIdMapping;
    case Error::kConcurrentTransactions:
      return ErrorCode::kConcurrentTransactions;
    case Error::kProducerFenced:
      return knows_fenced ? ErrorCode::kProducerFenced : ErrorCode::kInvalidProducerEpoch;
    case Error::kPolicyViolation:
      return ErrorCode::kPolicyViolation;
  }
  return ErrorCode::kUnknownServerError;
}

std::optional<LogId> coordinator_of(const metadata::Cluster& cluster, std::string_view name,
                                    std::string_view internal_topic) {
  const metadata::Topic* topic = cluster.topic(internal_topic);
  if (topic == nullptr) return std::nullopt;
  return topic->partitions[fnv1a(as_bytes(name)) % topic->partitions.size()].log_id;
}

void ask_transactions(ShardContext& home, transaction::Request request, TransactionHost::Done done) {
  static constexpr transaction::Answer kNobody{.token = {}, .error = transaction::Error::kNotCoordinator};
  const auto id = coordinator_of(home.cluster(), transaction::id_of(request), metadata::kTransactionsTopic);
  if (!id) return done(kNobody);
  // A task of its own also on this shard: who asks may be called while the metadata's group applies.
  home.post_to_shard(home.shard_of(*id), [from = home.number(), id = *id, request = std::move(request),
                                          done = std::move(done)](ShardContext& at) mutable {
    auto back = [&at, from, done = std::move(done)](const transaction::Answer& answer) mutable {
      at.to_shard(from, [answer, done = std::move(done)](ShardContext&) mutable { done(answer); });
    };
    TransactionHost* host = at.replicas().transaction_host(id);
    if (host == nullptr) return back(kNobody);
    host->ask(std::move(request), std::move(back));
  });
}

void ensure_coordinators(ShardContext& shard, std::string_view internal_topic, env::Task done) {
  if (shard.cluster().topic(internal_topic) != nullptr) return done();
  const auto view = view_of(shard);
  auto plan = TopicPlanner(view, shard.options(), shard.prng()).create_coordinators(internal_topic);
  if (!plan) {
    log(LogLevel::kWarning, "The internal topic {} cannot be created yet: {}", internal_topic,
        plan.error().message);
    return done();
  }
  shard.submit(std::move(*plan), kCoordinatorCreateWaitUs,
               [&shard, internal_topic, done = std::move(done)](const SubmitResult&) mutable {
                 // Whether by this command or another broker's.
                 wait_for_leaders(shard, internal_topic, std::move(done));
               });
}

}  // namespace kontiki::broker
