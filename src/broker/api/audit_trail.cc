#include "broker/api/audit_trail.h"

#include "base/utf8.h"
#include "broker/shard/shard_context.h"

#include <boost/json/serialize.hpp>

namespace kontiki::broker {

constexpr std::size_t kAuditClientIdBytesMax = 200;

AuditTrail::AuditTrail(const RequestContext& context, boost::json::value change,
                       std::vector<AuditEvent::Right> missing)
    : audit_(context.shard.options().access.audit),
      version_(context.version()),
      event_{.user = context.user,
             .remote = context.remote,
             .request = kafka::to_string(context.header.api_key),
             .client_id = short_text(context.header.client_id.value_or(""), kAuditClientIdBytesMax),
             .missing = std::move(missing),
             .is_answered = false} {
  if (change.is_null()) return;
  // A consumer without a group's membership commits in the same way as a tool, and a client asks for a topic until it is there.
  if (context.header.api_key == kafka::ApiKey::kOffsetCommit)
    event_.series = boost::json::serialize(change.at("group_id"));
  if (context.header.api_key == kafka::ApiKey::kMetadata)
    event_.series = boost::json::serialize(change.at("topics"));
  details_["request"] = std::move(change);
}

AuditTrail::~AuditTrail() {
  if (!event_.is_answered) report({});
}

void AuditTrail::report(const std::set<kafka::ErrorCode>& errors) {
  for (const kafka::ErrorCode error : errors) {
    const std::string& name = event_.errors.emplace_back(kafka::to_string(error));
    is_refused_ = is_refused_ || name.ends_with("_AUTHORIZATION_FAILED");
  }
  if (!details_.empty()) event_.details = boost::json::serialize(details_);
  event_.kind = AuditEvent::Kind::kRequestRefused;
  if (is_refused_) audit_(event_);
  if (details_.empty() || !is_carried_out_) return;
  event_.kind = AuditEvent::Kind::kChange;
  event_.missing.clear();
  audit_(event_);
}

}  // namespace kontiki::broker
