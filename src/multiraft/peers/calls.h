// Calls: the requests of one shard to other nodes, and its answers to theirs. Both go over the shard's own links, so no
// other shard has to wake up. One of the ShardParts.
#pragma once

#include "env/executor.h"
#include "multiraft/options.h"
#include "multiraft/peers/frame.h"

#include <cstdint>
#include <map>
#include <optional>

namespace kontiki::multiraft {

struct ShardParts;

class Calls {
 public:
  explicit Calls(ShardParts& shard) : shard_(shard) {}

  // An answer may come on any link: a node can have fewer shards, and an older one answers by its first. So the id of a
  // call names its shard.
  static std::size_t shard_of(const Answer& answer, std::size_t shard_count) {
    return answer.id % shard_count;
  }

  void call(NodeId slot, const Slice& request, std::int64_t timeout_us, CallDone done);
  void receive(NodeId slot, const Call& call);
  void receive(const Answer& answer) { finish(answer.id, answer.answer); }
  // The node is down. Its calls end without an answer.
  void fail(NodeId slot);

 private:
  static constexpr std::size_t kWaitingMax = 4096;  // a further call ends without an answer

  struct Waiting {
    NodeId slot;
    env::TimerId timer;
    CallDone done;
  };
  void send(NodeId slot, const Answer& answer);
  void finish(std::uint64_t id, std::optional<Slice> answer);

  ShardParts& shard_;
  std::uint64_t count_ = 0;
  std::map<std::uint64_t, Waiting> waiting_;
};

}  // namespace kontiki::multiraft
