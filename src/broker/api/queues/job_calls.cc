// CallChildren (API key 32090) and DescribeCalls (32091): the children of one job.

#include "kafka/messages/job_calls.h"

#include "broker/api/queues/queue_request.h"

namespace kontiki::broker {

void handle(const RequestContext&, kafka::CallChildrenRequest, Respond<kafka::CallChildrenResponse> respond) {
  respond({kafka::ErrorCode::kUnsupportedVersion});
}
void handle(const RequestContext&, kafka::DescribeCallsRequest,
            Respond<kafka::DescribeCallsResponse> respond) {
  respond({kafka::ErrorCode::kUnsupportedVersion});
}

}  // namespace kontiki::broker
