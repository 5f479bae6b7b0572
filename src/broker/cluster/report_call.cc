#include "broker/cluster/report_call.h"

#include "broker/cluster/cluster_node.h"

#include <utility>

namespace kontiki::broker {

void serve(ShardContext& at, ReportCall call, CallDone<ReportCall> done) {
  if (!at.broker().reporter()) return done(unexpected(CallStatus::kNotUnderstood));
  at.broker().reporter()(std::move(call.question), std::move(done));
}

}  // namespace kontiki::broker
