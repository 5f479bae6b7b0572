// A message as JSON, as `kontiki consume --json` and the HTTP API write it, and as their counterparts read it. Pure.
#pragma once

#include "records/json_fields.h"
#include "records/record_view.h"

#include <deque>
#include <optional>
#include <string>
#include <string_view>

namespace kontiki::records {

// Bytes that are not UTF-8 stand as base64 under "key_base64" or "value_base64". Such a name of a header stands under
// "name_base64", and with U+FFFD in place of those bytes under "name".
json::object to_json(const RecordView& record);
std::string to_json_line(const RecordView& record);

class JsonRecord {
 public:
  // Only "value" is required; a missing partition, offset or timestamp is -1.
  // The view is valid until the next call. The error says what is wrong with the line.
  Result<RecordView, std::string> parse(std::string_view line);
  // Whether the line that was parsed last has every field that to_json_line() writes.
  bool has_all_fields() const;
  // Whether that line has the field "batch", "after" or "when". They become headers. A header alone is no request, because
  // a copy of a job has it too.
  bool names_batch() const { return names_batch_; }

 private:
  std::string_view decoded(const JsonFields& fields, std::string_view name);  // from base64
  std::optional<std::string_view> bytes_of(const json::value& object, const std::string& name,
                                           std::string& error);

  json::value parsed_;
  std::deque<std::string> decoded_;
  bool names_batch_ = false;
};

}  // namespace kontiki::records
