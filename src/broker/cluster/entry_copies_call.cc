#include "broker/cluster/entry_copies_call.h"

#include "metadata/levels.h"
#include "multiraft/repair/entry_fetcher.h"

#include <algorithm>
#include <utility>

namespace kontiki::broker {
namespace {

constexpr std::int64_t kEntryCopiesTimeoutUs = 10'000'000;

}  // namespace

bool EntryCopiesCall::Answer::is_valid() const {
  const auto is_known = [this](const Entry& entry) {
    return entry.header.kind <= EntryKind::kConfiguration && entry.header.index <= copies.reached;
  };
  return copies.state <= multiraft::CopyState::kNoAnswer && std::ranges::all_of(copies.entries, is_known);
}

void serve(ShardContext& at, EntryCopiesCall call, CallDone<EntryCopiesCall> done) {
  if (at.options().known_level < metadata::kLevelOfScrubbing)
    return done(unexpected(CallStatus::kNotUnderstood));
  at.raft().entry_fetcher().serve({call.partition, call.first, call.last, call.wants_proof},
                                  [done = std::move(done)](multiraft::CopiesAnswer copies) mutable {
                                    done(EntryCopiesCall::Answer{std::move(copies)});
                                  });
}

multiraft::CopySource copy_source_of(ShardContext& shard, const bool& is_caught_up) {
  // The damaged entry of the metadata may stand before the one that raises the level. A released broker refuses the call.
  const auto is_open = [&shard, &is_caught_up](LogId id) {
    const bool may_be_higher = id == kMetadataLog && !is_caught_up;
    return (may_be_higher ? shard.options().known_level : shard.cluster().level()) >=
           metadata::kLevelOfScrubbing;
  };
  const auto ask = [&shard](NodeId member, const multiraft::CopiesRequest& request,
                            multiraft::CopiesDone done) {
    const EntryCopiesCall call{request.log_id, request.first, request.last, request.wants_proof};
    shard.raft().call(member, encode_call(call), kEntryCopiesTimeoutUs,
                      [&shard, done = std::move(done)](const std::optional<Slice>& bytes) mutable {
                        auto answer = decode_answer<EntryCopiesCall>(bytes);
                        multiraft::CopiesAnswer copies =
                            answer ? std::move(answer->copies) : multiraft::CopiesAnswer();
                        if (!answer && answer.error() == CallStatus::kNotUnderstood)
                          copies.state = multiraft::CopyState::kOldRelease;
                        shard.executor().post([copies = std::move(copies), done = std::move(done)]() mutable {
                          done(std::move(copies));
                        });
                      });
  };
  return {is_open, ask};
}

}  // namespace kontiki::broker
