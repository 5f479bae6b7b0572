// The id by which a delayed record is listed and cancelled. Pure.
#pragma once

#include "kafka/job_headers.h"
#include "model/record_batch.h"
#include "model/record_headers.h"
#include "model/time_headers.h"

#include <optional>
#include <string_view>

namespace kontiki::broker {

// A job without such an id goes by its unique one.
inline std::optional<std::string_view> delivery_id(const RecordBatchView::Record& record) {
  auto header = kafka::last_header(record, kDeliveryIdHeader);
  if (!header) header = kafka::last_header(record, kafka::kUniqueIdHeader);
  return header ? header->value.transform(as_text) : std::nullopt;
}

}  // namespace kontiki::broker
