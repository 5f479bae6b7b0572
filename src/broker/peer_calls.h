// The broker's end of the calls that other brokers make (cluster/peer_call.h).
#pragma once

#include "base/slice.h"
#include "multiraft/node.h"

namespace kontiki::broker {

class ShardContext;

// A call that is unknown, damaged, or not for this shard is answered with kNotUnderstood.
void answer_peer_call(ShardContext& at, const Slice& request, multiraft::NodeEvents::Reply reply);

}  // namespace kontiki::broker
