// Messages of one replica that leave for a peer in the same turn can often leave as one. The peer then steps its core
// once for all of them, and answers once.
#pragma once

#include "multiraft/peers/frame.h"

#include <vector>

namespace kontiki::multiraft {

// Appends `message` to the messages that wait for one peer, or joins it to the newest message of its log. A joined
// message is one that the sender's core could have sent instead of both.
void add_or_join(std::vector<RaftMessage>& waiting, RaftMessage message);

}  // namespace kontiki::multiraft
