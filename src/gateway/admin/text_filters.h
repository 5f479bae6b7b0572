// The filters by name and error in the query of a request, for jobs and dead letters alike.
#pragma once

#include "gateway/calls/call.h"
#include "kafka_client/jobs/text_filter.h"

namespace kontiki::gateway {

// An empty parameter is kept, so that it is refused and does not widen the filter.
inline kafka_client::TextFilter text_filter_in_query(const Call& call) {
  kafka_client::TextFilter filter;
  for (const kafka_client::TextFilterField& field : kafka_client::kTextFilterFields)
    if (const auto given = call.parameters().find(field.json); given != call.parameters().end())
      filter.*field.text = given->second;
  return filter;
}

}  // namespace kontiki::gateway
