#include "broker/cluster/entry_copies_call.h"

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
  at.raft().entry_fetcher().serve({call.partition, call.first, call.last, call.wants_proof},
                                  [done = std::move(done)](multiraft::CopiesAnswer copies) mutable {
                                    done(EntryCopiesCall::Answer{std::move(copies)});
                                  });
}

multiraft::CopySource copy_source_of(ShardContext& shard) {
  return [&shard](NodeId member, const multiraft::CopiesRequest& request, multiraft::CopiesDone done) {
    const EntryCopiesCall call{request.log_id, request.first, request.last, request.wants_proof};
    shard.raft().call(member, encode_call(call), kEntryCopiesTimeoutUs,
                      [&shard, done = std::move(done)](const std::optional<Slice>& bytes) mutable {
                        auto answer = decode_answer<EntryCopiesCall>(bytes);
                        multiraft::CopiesAnswer copies =
                            answer ? std::move(answer->copies) : multiraft::CopiesAnswer();
                        shard.executor().post([copies = std::move(copies), done = std::move(done)]() mutable {
                          done(std::move(copies));
                        });
                      });
  };
}

}  // namespace kontiki::broker
