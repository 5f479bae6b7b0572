// Brings the notice of a transaction's beginning or end from its coordinator to the raft logs that take
// part, wherever their leaders are, again and again until it is in the log of each.
#pragma once

#include "broker/replicas/participant_notice.h"
#include "model/ids.h"
#include "model/transaction.h"

#include <functional>
#include <memory>
#include <vector>

namespace kontiki::broker {

class ShardContext;

// On the shard, which `done` runs on, too. Not while a group applies.
void run(ShardContext& home, std::shared_ptr<ParticipantNotice> notice);

// Tells groups that this broker should lead. `done`, on the same shard: which of them have heard it.
using ToldAll = std::move_only_function<void(std::vector<bool>)>;
void tell_here(ShardContext& home, const TransactionEvent& event, const std::vector<LogId>& log_ids,
               ToldAll done);

}  // namespace kontiki::broker
