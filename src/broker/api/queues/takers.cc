#include "broker/api/queues/takers.h"

#include "kafka/messages/take_jobs.h"
#include "metadata/levels.h"
#include "model/member_id.h"
#include "model/worker_name.h"

#include <utility>

namespace kontiki::broker {

bool stores_takers(const metadata::Cluster& cluster) {
  return cluster.level() >= metadata::kLevelOfTakerFields;
}

kafka::ErrorCode check_taker(const metadata::Cluster& cluster, const kafka::SentTaker& sent) {
  using enum kafka::ErrorCode;
  if (sent == kafka::SentTaker()) return kNone;
  const bool is_http =
      sent.kind == std::to_underlying(Taker::Kind::kHttp) && (sent.name.empty() || is_worker_name(sent.name));
  const bool is_tethered = sent.kind == std::to_underlying(Taker::Kind::kTethered) && !sent.name.empty() &&
                           sent.name.size() <= kafka::TakeJobsRequest::kMemberBytesMax;
  if (!is_http && !is_tethered) return kInvalidRequest;
  return stores_takers(cluster) ? kNone : kUnsupportedVersion;
}

Taker taker_of(std::string_view member, const kafka::SentTaker& sent) {
  if (sent == kafka::SentTaker()) return decode_member_id(member).taker;
  return {static_cast<Taker::Kind>(sent.kind), sent.has_spare_try, sent.expects_no_results, sent.name};
}

// Below level 13 a lock has only its id, and the replicas decode that.
Taker taker_of_consumer(const metadata::Cluster& cluster, std::string_view member) {
  return stores_takers(cluster) ? Taker() : decode_member_id(member).taker;
}

}  // namespace kontiki::broker
