// The requests that a job thread may serve: small adds, takes and verdicts of programs, by HTTP or SQS. Pure.
#pragma once

#include "http/message.h"

#include <string_view>

namespace kontiki::gateway {

// `body_start` has the bytes that came with the head.
bool is_job_request(const http::Request& request, std::string_view body_start);

}  // namespace kontiki::gateway
