#include "gateway/job_requests.h"

#include "gateway/sqs/front.h"

#include <algorithm>
#include <cstdint>

namespace kontiki::gateway {
namespace {

constexpr std::uint64_t kJobBodyBytesMax = 1U << 20;

bool is_sqs_job_call(const http::Request& request, std::string_view body_start) {
  // Each also stands for its form with Batch.
  constexpr std::string_view kCalls[] = {"SendMessage", "ReceiveMessage", "DeleteMessage",
                                         "ChangeMessageVisibility"};
  const auto target = request.field("x-amz-target");
  if (!target && !body_start.starts_with("Action=")) return false;
  const std::string_view call =
      target ? target->substr(target->find('.') + 1) : body_start.substr(body_start.find('=') + 1);
  return std::ranges::any_of(kCalls, [call](std::string_view name) { return call.starts_with(name); });
}

}  // namespace

bool is_job_request(const http::Request& request, std::string_view body_start) {
  if (request.method != "POST" || request.body_bytes.value_or(UINT64_MAX) > kJobBodyBytesMax) return false;
  // The first gateway has the sessions and the tokens of browsers. A compressed body may be large.
  for (const std::string_view name : {"cookie", "origin", "sec-fetch-site", "content-encoding"})
    if (request.field(name)) return false;
  if (sqs::is_request(request)) return is_sqs_job_call(request, body_start);
  return request.path.starts_with("/queues/") || request.path.starts_with("/topics/");
}

}  // namespace kontiki::gateway
