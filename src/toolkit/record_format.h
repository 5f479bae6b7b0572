// How `kontiki consume` writes a message: by a format with the letters that kcat's users know.
// Pure: bytes in, text out.
#pragma once

#include "records/json_record.h"
#include "toolkit/shared.h"

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

namespace kontiki::toolkit {

using records::RecordView;
using records::to_json_line;

inline constexpr std::string_view kFormatHelp =
    "%s value, %S its length, %k key, %K its length, %t topic, %p partition, %o offset, %T timestamp in ms, "
    "%h headers, "
    "%% percent; \\n and \\t (default \"%s\\n\")";

// "\n", "\t", "\\" and "\x1f" as what they stand for; other bytes as they are.
std::string unescaped(std::string_view text);

// kUsage if `format` has an unknown letter.
Outcome<void> check_format(std::string_view format);
// Appends the message; `format` has been checked. A terminal gets only the line ends and tabs of the message's control characters.
void append_formatted(std::string& out, std::string_view format, const RecordView& record,
                      bool is_for_terminal = false);

}  // namespace kontiki::toolkit
