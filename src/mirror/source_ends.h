// The waits of the steward for records.
#pragma once

#include "mirror/keepers/topic_keeper.h"

namespace kontiki::mirror {

// Reads the source's ends, and waits until the copies have them. It fails if the source has an open transaction or a shorter
// log than a copy, and if no record arrives for half a minute.
Task<> reach_source_ends(Work& work, const FollowedTopics& topics);
// Fails if the source has a transaction below one of these ends that stays open.
Task<> await_decisions(Work& work, Offsets open);
// Whether the copies reach these ends within a few seconds.
Task<bool> reach_soon(Work& work, Offsets ends);

}  // namespace kontiki::mirror
