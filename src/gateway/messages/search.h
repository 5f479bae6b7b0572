// Messages as the console's lists show them. Pure.
#pragma once

#include "gateway/calls/call.h"
#include "records/record_view.h"

#include <cstddef>

namespace kontiki::gateway {

// Of its key, value and headers.
std::size_t size_of(const records::RecordView& record);
// Adds "size_bytes" and "is_cut" to the message. A key or value is cut at 64 KiB unless `is_whole`.
json::object shown_message(records::RecordView record, bool is_whole);
// The most bytes that this has as text.
std::size_t shown_bytes(records::RecordView record, bool is_whole);

}  // namespace kontiki::gateway
