// The headers by which a producer delays a record or lets it expire. Pure.
#pragma once

#include "model/record_headers.h"

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

namespace kontiki {

inline constexpr std::string_view kDeliveryTimeHeader = "x-opt-delivery-time";
inline constexpr std::string_view kDeliveryDelayHeader = "x-opt-delivery-delay";
inline constexpr std::string_view kDeliveryIdHeader = "x-opt-delivery-id";
inline constexpr std::string_view kTtlHeader = "ttl";
// A schedule with a key of its own gives each job its name. Other jobs have that as their key.
inline constexpr std::string_view kScheduleNameHeader = "x-opt-schedule";
// A schedule gives each job its planned time, as digits.
inline constexpr std::string_view kScheduleTimeHeader = "x-opt-schedule-time";

inline constexpr std::int64_t kTooLargeMs = 100'000'000'000'000;

// ASCII digits, or 1 to 8 bytes big-endian that are not all printable. None for anything else, and from 10^14
// on, where microseconds since 1970 lie.
std::optional<std::int64_t> read_milliseconds(Bytes value);

// For a header with a time: a sentence for its producer, if it cannot be read or looks like a mistake. A queue refuses
// more than other topics.
std::optional<std::string> mistake_in_time(const RecordHeader& header, bool is_queue);

// A job with a key keeps its place in the order through a delay of up to this length.
inline constexpr std::int64_t kInPlaceWithKeyMs = 900'000;
// With the value "false", a delayed job holds up no later job of its key, and joins their order when it is due.
inline constexpr std::string_view kKeepsPlaceHeader = "x-opt-keeps-place";

}  // namespace kontiki
