// SaveSteps (API key 32080), ListSteps (32081) and SignalJob (32082): the steps of one job.

#include "kafka/messages/job_steps.h"

#include "broker/api/queues/queue_request.h"

namespace kontiki::broker {

void handle(const RequestContext&, kafka::SaveStepsRequest, Respond<kafka::SaveStepsResponse> respond) {
  respond({kafka::ErrorCode::kUnsupportedVersion});
}
void handle(const RequestContext&, kafka::ListStepsRequest, Respond<kafka::ListStepsResponse> respond) {
  respond({kafka::ErrorCode::kUnsupportedVersion});
}
void handle(const RequestContext&, kafka::SignalJobRequest, Respond<kafka::SignalJobResponse> respond) {
  respond({kafka::ErrorCode::kUnsupportedVersion});
}

}  // namespace kontiki::broker
