// The headers by which a stored job keeps its identity and its due time when it is sent again. Pure.
#pragma once

#include "toolkit/record_format.h"

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

namespace kontiki::toolkit {

// The value of the last header with this name.
std::optional<std::string_view> header_in(const RecordView& record, std::string_view name);

// None if the record has no such header for this queue. The result points into the record.
std::optional<std::string_view> first_place_in(const RecordView& record, std::string_view queue);
// It replaces the header for this queue. The record then points into `place`.
void set_first_place(RecordView& record, std::string_view queue, std::string_view place);

// A relative delay counts from the timestamp. It returns 0 without a delay.
std::int64_t due_time_in(const RecordView& job);
// It replaces both headers of a delay, and 0 only removes them. The job then points into `text`.
void set_due_time(RecordView& job, std::int64_t due_ms, std::string& text);

}  // namespace kontiki::toolkit
