// Kafka before 0.11 stored messages in the formats 0 and 1, and later versions serve them unchanged. Pure.
#pragma once

#include "base/slice.h"

namespace kontiki::mirror {

// The records of a Fetch answer, with batches of format 2 in place of the old messages. Offsets, times and the codec stay.
// A damaged message stays as it is, and ends the result.
Slice without_old_messages(const Slice& records);

}  // namespace kontiki::mirror
