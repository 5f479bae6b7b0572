// The broker's end of the calls that other brokers make (cluster/peer_call.h).
#pragma once

#include "base/slice.h"
#include "multiraft/node.h"

namespace kontiki::broker {

class ShardContext;

// On shard 0. A call that is unknown or damaged is answered with kNotUnderstood.
void answer_peer_call(ShardContext& first, const Slice& request, multiraft::NodeEvents::Reply reply);

}  // namespace kontiki::broker
