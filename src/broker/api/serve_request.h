// The steps of every request: it is decoded, checked against the user's rights and its quota, and given to its handler.
#pragma once

#include "broker/api/audit_trail.h"
#include "broker/api/handlers.h"
#include "broker/api/quotas/within_quota.h"
#include "broker/api/topic_ids.h"
#include "broker/api/unknown_subjects.h"
#include "broker/shard/shard_context.h"
#include "kafka/all_messages.h"

#include <string>
#include <utility>
#include <vector>

// The requests that carry messages. serve_request.cc compiles them with full optimisation, and dispatch.cc the others.
#define KONTIKI_BROKER_HOT_APIS(API) \
  API(Produce) API(Fetch) API(ShareFetch) API(ShareAcknowledge) API(TakeJobs) API(SettleJobs)

namespace kontiki::broker {

// For a request that is refused as a whole. The permits explain the refused parts of a request themselves.
template <class Request, class Response>
void explain_refusal(const Caller& caller, Response& refusal) {
  if constexpr (requires { refusal.error_message; }) {
    constexpr bool kHasId = requires { &Request::topic_id; };
    if (refusal.error_code != kafka::ErrorCode::kNone && refusal.error_message == Response().error_message)
      refusal.error_message = caller.denial(!kHasId);
  }
}

template <class Request>
auto permit_and_audit(const RequestContext& context, Request& request) {
  Permit<typename kafka::MessageOf<Request>::Response> permitted;
  const bool is_audited = context.shard.options().access.audit != nullptr;
  boost::json::value change = is_audited ? AuditTrail::change_in(context, request) : nullptr;
  std::vector<AuditEvent::Right> missing;
  if (context.caller != nullptr) {
    context.caller->take_missing();  // of earlier requests
    context.caller->take_denial();
    permitted = permit(context.caller, request);
    if (permitted.refusal) explain_refusal<Request>(*context.caller, *permitted.refusal);
    missing = context.caller->take_missing();
    if (context.caller->take_denial() && context.is_put_off != nullptr) {
      *context.is_put_off = true;
      return permitted;
    }
  }
  if (is_audited) AuditTrail::follow(context, std::move(change), std::move(missing), permitted);
  return permitted;
}

template <class Request>
Result<void, std::string> serve_request(const RequestContext& context, const Slice& body, Reply reply) {
  auto request = kafka::decode<Request>(body, context.version());
  if (!request) return unexpected(std::string(kafka::to_string(request.error())));
  if (context.is_put_off != nullptr && lacks_subject(context.shard.cluster(), *request)) {
    *context.is_put_off = true;
    return {};
  }
  name_topics(context.shard.cluster(), *request);
  Respond<typename kafka::MessageOf<Request>::Response> respond{std::move(reply), context.header};
  if (context.caller != nullptr || context.shard.options().access.audit) {
    auto permitted = permit_and_audit(context, *request);
    if (context.is_put_off != nullptr && *context.is_put_off) return {};
    respond.end_unless_answered(permitted.end);
    if (permitted.refusal) {
      permitted.end.empty() ? respond(*permitted.refusal) : respond.none();
      return {};
    }
    if (permitted.amend) respond.amend(std::move(permitted.amend));
  }
  if (context.throttle != nullptr && !keep_within_quota(context, *request, respond)) return {};
  handle(context, std::move(*request), std::move(respond));
  return {};
}

#define KONTIKI_BROKER_DECLARE(name)                                                                   \
  extern template Result<void, std::string> serve_request<kafka::name##Request>(const RequestContext&, \
                                                                                const Slice&, Reply);
KONTIKI_BROKER_HOT_APIS(KONTIKI_BROKER_DECLARE)
#undef KONTIKI_BROKER_DECLARE

}  // namespace kontiki::broker
