#include "multiraft/peers/calls.h"

#include "multiraft/node.h"
#include "multiraft/shard_parts.h"

#include <utility>
#include <vector>

namespace kontiki::multiraft {

void Calls::call(NodeId slot, const Slice& request, std::int64_t timeout_us, CallDone done) {
  const std::uint64_t id = ++count_ * shard_.shard_count + shard_.number;
  if (waiting_.size() >= kWaitingMax || !shard_.transport.send_frame(slot, Call{id, request}))
    return shard_.executor.post([done = std::move(done)]() mutable { done(std::nullopt); });
  const env::TimerId timer = shard_.executor.schedule(timeout_us, [this, id] { finish(id, std::nullopt); });
  waiting_.emplace(id, Waiting{slot, timer, std::move(done)});
}

void Calls::receive(NodeId slot, const Call& call) {
  shard_.events.call(shard_.number, call.request,
                     [this, slot, id = call.id](const Slice& answer) { send(slot, Answer{id, answer}); });
}

// The links to a node that has started come up one after the other.
void Calls::send(NodeId slot, const Answer& answer) {
  if (shard_.transport.send_frame(slot, answer) || shard_.number == 0) return;
  Shard& first = shard_.node.shard(0);
  first.executor().post([&first, slot, answer] { first.parts().calls.send(slot, answer); });
}

void Calls::fail(NodeId slot) {
  std::vector<std::uint64_t> ids;
  for (const auto& [id, waiting] : waiting_)
    if (waiting.slot == slot) ids.push_back(id);
  for (const std::uint64_t id : ids) finish(id, std::nullopt);
}

void Calls::finish(std::uint64_t id, std::optional<Slice> answer) {
  auto ended = waiting_.extract(id);
  if (ended.empty()) return;
  shard_.executor.cancel(ended.mapped().timer);
  ended.mapped().done(std::move(answer));
}

}  // namespace kontiki::multiraft
