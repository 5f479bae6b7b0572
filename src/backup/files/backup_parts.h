// The parts of a compressed backup: each file is cut into numbered frames of zstd (docs/format/backup.md). Pure.
#pragma once

#include "base/result.h"

#include <cstddef>
#include <cstdint>
#include <map>
#include <string>
#include <string_view>

namespace kontiki::backup {

// The size of a part before its compression. Only the last part of a round is shorter.
inline constexpr std::size_t kPartBytes = 16u << 20;

// The number of parts, by file.
using PartCounts = std::map<std::string, std::int64_t>;

std::string part_name(const std::string& file, std::int64_t number);
std::string compress_part(std::string_view bytes);
// The error says what is damaged.
Result<std::string, std::string> decompress_part(std::string_view frame);

}  // namespace kontiki::backup
