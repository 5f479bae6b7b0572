// Decoded: the key and the value of a message as JSON, read by the schemas that they name. A value.
#pragma once

#include "records/json_fields.h"
#include "records/record_view.h"

#include <string>

namespace kontiki::records {

struct Decoded {
  // All three are empty for bytes that name no schema. Else either `text` or `error` is set.
  struct Part {
    std::string schema;  // its id or GUID
    std::string text;
    std::string error;
  };

  Part key;
  Part value;

  // The record with the JSON in place of its bytes. It points into this.
  RecordView over(RecordView record) const;
  // Adds "value_schema" with "value_decoded" or "value_decode_error", and the same for the key.
  void add_to(json::object& message) const;
  // The most bytes that add_to() adds as text.
  std::size_t json_bytes_max() const;
};

}  // namespace kontiki::records
