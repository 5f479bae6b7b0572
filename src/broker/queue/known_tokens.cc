#include "broker/queue/known_tokens.h"

#include "broker/replicas/partition_host.h"
#include "broker/replicas/replicas.h"

#include <utility>

namespace kontiki::broker {

void serve(ShardContext& at, KnownTokensCall call, CallDone<KnownTokensCall> done) {
  const PartitionHost* host = at.is_stopped() ? nullptr : at.host(call.partition);
  if (host == nullptr || !host->serves()) return done(unexpected(CallStatus::kNotLeader));
  const auto ref = at.cluster().partition(call.partition);
  if (!ref || ref->topic->routing() < call.routing) return done(unexpected(CallStatus::kBusy));
  const std::int64_t since_us = at.replicas().all().at(call.partition).since_us;
  KnownTokensCall::Answer answer{.age_ms = (at.clock().monotonic_us() - since_us) / 1000};
  for (std::uint32_t place = 0; place < call.tokens.size(); ++place)
    if (host->knows_token(call.tokens[place])) answer.known.push_back(place);
  host->replica()->confirm_lead([answer = std::move(answer), done = std::move(done)](bool leads) mutable {
    if (!leads) return done(unexpected(CallStatus::kNotLeader));
    done(std::move(answer));
  });
}

}  // namespace kontiki::broker
