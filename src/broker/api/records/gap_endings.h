// A Fetch of version 10 or lower may come from kafka-python 2.0 or kafka-go. These hand a transaction marker to the application
// as a message, and fail on Kafka's answer, a lone batch without records. So such a fetch passes a gap at the log's end in
// other ways. Pure functions. See docs/design/paths.md.
#pragma once

#include "broker/replicas/partition_reader.h"

#include <cstdint>

namespace kontiki::broker {

inline constexpr std::int16_t kFetchSkipsMarkersSince = 11;

// Moves the marker of a gap from the answer's batches to its `gap_marker`. The fetch then waits as at the log's end.
void withhold_gap_marker(FetchAnswer& answer);
// Ends a gap, if the answer has one, so that a client of this version gets no message. It has asked for `from`.
void end_gap(FetchAnswer& answer, Offset from, std::int16_t version);

}  // namespace kontiki::broker
