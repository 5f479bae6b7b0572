// keep_within_quota() changes a request that moves records before its handler sees it, as its connection's Throttle has
// decided. It also has the answer counted. False: the request is answered already. RequestContext::throttle is not null.
#pragma once

#include "broker/api/request.h"
#include "kafka/api.h"

namespace kontiki::broker {

bool keep_within_quota(const RequestContext& context, kafka::ProduceRequest& request,
                       Respond<kafka::ProduceResponse>& respond);
bool keep_within_quota(const RequestContext& context, kafka::FetchRequest& request,
                       Respond<kafka::FetchResponse>& respond);
bool keep_within_quota(const RequestContext& context, kafka::ShareFetchRequest& request,
                       Respond<kafka::ShareFetchResponse>& respond);
bool keep_within_quota(const RequestContext& context, kafka::TakeJobsRequest& request,
                       Respond<kafka::TakeJobsResponse>& respond);

template <class Request, class Response>
bool keep_within_quota(const RequestContext&, Request&, Respond<Response>&) {
  return true;
}

}  // namespace kontiki::broker
