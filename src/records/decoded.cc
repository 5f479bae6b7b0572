#include "records/decoded.h"

#include "base/utf8.h"

namespace kontiki::records {

RecordView Decoded::over(RecordView record) const {
  if (!key.text.empty()) record.key = key.text;
  if (!value.text.empty()) record.value = value.text;
  return record;
}

void Decoded::add_to(json::object& message) const {
  for (const Part* part : {&key, &value}) {
    const std::string name = part == &key ? "key" : "value";
    if (!part->schema.empty()) message[name + "_schema"] = part->schema;
    if (!part->text.empty()) message[name + "_decoded"] = part->text;
    if (!part->error.empty()) message[name + "_decode_error"] = as_utf8(part->error);
  }
}

std::size_t Decoded::json_bytes_max() const {
  constexpr std::size_t kNamesBytes = 96;
  std::size_t bytes = 0;
  for (const Part* part : {&key, &value})
    if (!part->schema.empty()) bytes += kNamesBytes + 2 * part->text.size() + 6 * part->error.size();
  return bytes;
}

}  // namespace kontiki::records
