#include "broker/peer_calls.h"

#include "broker/api/queues/redriven_followers.h"
#include "broker/api/queues/redriven_ids.h"
#include "broker/api/transactions/join_call.h"
#include "broker/cluster/clocks/clock_watch.h"
#include "broker/cluster/compacted_call.h"
#include "broker/cluster/confirmations.h"
#include "broker/cluster/controller.h"
#include "broker/cluster/entry_copies_call.h"
#include "broker/cluster/expiry_calls.h"
#include "broker/cluster/folder_age.h"
#include "broker/cluster/follower_calls.h"
#include "broker/cluster/health/backlog.h"
#include "broker/cluster/health/disk_watch.h"
#include "broker/cluster/health/health.h"
#include "broker/cluster/health/status_call.h"
#include "broker/cluster/level_call.h"
#include "broker/cluster/links/link_probe.h"
#include "broker/cluster/links/link_watch.h"
#include "broker/cluster/links/roll_call.h"
#include "broker/cluster/log_start_call.h"
#include "broker/cluster/orphaned_transactions.h"
#include "broker/cluster/participants.h"
#include "broker/cluster/placement/hand_over_call.h"
#include "broker/cluster/quorum_call.h"
#include "broker/cluster/refused_topics.h"
#include "broker/cluster/report_call.h"
#include "broker/queue/children/child_calls.h"
#include "broker/queue/known_tokens.h"
#include "broker/queue/late_acknowledgements.h"
#include "broker/queue/moves/moved_batches.h"
#include "broker/queue/remote_record.h"
#include "broker/queue/share_offsets.h"

#include <array>
#include <utility>

namespace kontiki::broker {
namespace {

using PeerReply = multiraft::NodeEvents::Reply;

template <class Call>
bool answer_if_it_is(ShardContext& at, const Slice& request, PeerReply& reply) {
  if (!IsForAnyShard<Call> && at.number() != 0) return false;
  auto call = decode_call<Call>(request.bytes());
  if (!call) return false;
  serve_here(at, std::move(*call), [reply = std::move(reply)](const CallResult<Call>& result) mutable {
    reply(encode_answer<Call>(result));
  });
  return true;
}

}  // namespace

void answer_peer_call(ShardContext& at, const Slice& request, PeerReply reply) {
  static constexpr std::array kCalls{
      &answer_if_it_is<ProposeCall>,
      &answer_if_it_is<HandOverCall>,
      &answer_if_it_is<QuorumCall>,
      &answer_if_it_is<PresenceCall>,
      &answer_if_it_is<AskAgeCall>,
      &answer_if_it_is<TellAgeCall>,
      &answer_if_it_is<TellParticipantsCall>,
      &answer_if_it_is<JoinTransactionCall>,
      &answer_if_it_is<TellRoomCall>,
      &answer_if_it_is<LevelCall>,
      &answer_if_it_is<FollowerOfferCall>,
      &answer_if_it_is<SendCommitsCall>,
      &answer_if_it_is<LogStartCall>,
      &answer_if_it_is<CompactedCall>,
      &answer_if_it_is<ExpiryLimitsCall>,
      &answer_if_it_is<ExpireCall>,
      &answer_if_it_is<BacklogsCall>,
      &answer_if_it_is<ReportCall>,
      &answer_if_it_is<ShareOffsetsCall>,
      &answer_if_it_is<LateAcknowledgement>,
      &answer_if_it_is<MovedBatchCall>,
      &answer_if_it_is<KnownTokensCall>,
      &answer_if_it_is<ReadRecordsCall>,
      &answer_if_it_is<FollowedJobBatchesCall>,
      &answer_if_it_is<TakenIdsCall>,
      &answer_if_it_is<ReportChildrenCall>,
      &answer_if_it_is<CheckChildrenCall>,
      &answer_if_it_is<ResumeChildrenCall>,
      &answer_if_it_is<HasBegunCall>,
      &answer_if_it_is<UnknownProducersCall>,
      &answer_if_it_is<AppliedCall>,
      &answer_if_it_is<BarTopicsCall>,
      &answer_if_it_is<ClockCall>,
      &answer_if_it_is<StatusCall>,
      &answer_if_it_is<SettingsStatusCall>,
      &answer_if_it_is<ReplicaSizesCall>,
      &answer_if_it_is<TellStallCall>,
      &answer_if_it_is<HealthCall>,
      &answer_if_it_is<ProbeCall>,
      &answer_if_it_is<LinksCall>,
      &answer_if_it_is<EntryCopiesCall>,
  };
  for (const auto answer : kCalls)
    if (answer(at, request, reply)) return;
  reply(encode_status(CallStatus::kNotUnderstood));
}

}  // namespace kontiki::broker
