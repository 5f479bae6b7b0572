// JsonRecord: reads the lines that to_json_line() writes. Owned by one command.
#pragma once

#include "client/records/record_format.h"
#include "client/terminal/json.h"
#include "client/terminal/line_reader.h"

#include <deque>
#include <optional>
#include <string>
#include <string_view>

namespace kontiki::client {

// JSON needs up to six bytes for one byte of a message.
inline constexpr std::size_t kJsonLineBytesMax = 6 * LineReader::kLineBytesMax;

class JsonRecord {
 public:
  // Only "value" is required; a missing partition, offset or timestamp is -1.
  // The view is valid until the next call. The error says what is wrong with the line.
  Result<RecordView, std::string> parse(std::string_view line);
  // Whether the line that was parsed last has every field that to_json_line() writes.
  bool has_all_fields() const;

 private:
  std::optional<std::string_view> bytes_of(const json::value& object, const std::string& name,
                                           std::string& error);

  json::value parsed_;
  std::deque<std::string> decoded_;
};

}  // namespace kontiki::client
