// The way of a moved batch from the leader of its source to the leader of its target.
#pragma once

#include "base/slice.h"
#include "broker/replicas/move_answer.h"
#include "model/ids.h"

namespace kontiki::broker {

class ShardContext;

// `done` runs once on the same shard, in a task of its own.
void send_moved(ShardContext& home, LogId target, Slice batch, MoveDone done);
// The same for a target that this broker leads.
void take_moved(ShardContext& home, LogId target, Slice batch, MoveDone done);

}  // namespace kontiki::broker
