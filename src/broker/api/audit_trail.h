// AuditTrail: follows one request to its answer, and reports to the audit log if the request changes the cluster, or if
// the access rules refuse a part of it. Shared with the request's Respond, on the connection's shard.
#pragma once

#include "broker/api/audit_changes.h"
#include "broker/api/audit_json.h"
#include "broker/api/changes_cluster.h"
#include "broker/api/request.h"
#include "broker/shard/audit.h"
#include "kafka/messages/access_keys.h"
#include "kafka/messages/mirrors.h"

#include <memory>
#include <set>
#include <utility>

namespace kontiki::broker {

class AuditTrail {
 public:
  // Before permit() changes the request. Null unless the request asks for a change.
  template <class Request>
  static boost::json::value change_in(const RequestContext& context, const Request& request) {
    constexpr ChangesCluster kChanges = changes_cluster(kafka::MessageOf<Request>::kKey);
    if constexpr (kChanges == ChangesCluster::kYes)
      if (!only_looks(request)) return AuditJson(context.header.api_key, context.version()).json_of(request);
    if constexpr (kChanges == ChangesCluster::kAtTimes) return occasional_change(context, request);
    return nullptr;
  }

  // After permit(). `missing`: the rights that it has asked for in vain.
  template <class Response>
  static void follow(const RequestContext& context, boost::json::value change,
                     std::vector<AuditEvent::Right> missing, Permit<Response>& permit) {
    if (change.is_null() && missing.empty() && !permit.refusal) return;
    const auto trail = std::make_shared<AuditTrail>(context, std::move(change), std::move(missing));
    trail->is_refused_ = !permit.end.empty();
    trail->is_carried_out_ = !permit.refusal;
    if (permit.refusal) return trail->answered(*permit.refusal);
    permit.amend = [trail, amend = std::move(permit.amend)](Response& response) {
      if (amend) amend(response);
      trail->answered(response);
    };
  }

  AuditTrail(const RequestContext& context, boost::json::value change,
             std::vector<AuditEvent::Right> missing);
  AuditTrail(const AuditTrail&) = delete;
  AuditTrail& operator=(const AuditTrail&) = delete;
  ~AuditTrail();  // reports a request that got no answer

 private:
  template <class Request>
  static bool only_looks(const Request& request) {
    if constexpr (requires { request.validate_only; }) return request.validate_only;
    if constexpr (std::is_same_v<Request, kafka::AccessKeysRequest> ||
                  std::is_same_v<Request, kafka::MirrorsRequest>)
      return request.action == Request::kList;
    return false;
  }

  template <class Response>
  void answered(Response& response) {
    constexpr kafka::ApiKey kKey = kafka::MessageOf<Response>::kKey;
    const ErrorsIn errors(response);
    // The answer shows which part has failed, and which rules a filter has deleted.
    if constexpr (changes_cluster(kKey) == ChangesCluster::kYes)
      if (is_carried_out_ && !details_.empty() &&
          (!errors.codes().empty() || kKey == kafka::ApiKey::kDeleteAcls))
        details_["answer"] = AuditJson(kKey, version_).json_of(response);
    event_.is_answered = true;
    report(errors.codes());
  }
  void report(const std::set<kafka::ErrorCode>& errors);

  const Audit audit_;
  const std::int16_t version_;
  AuditEvent event_;
  boost::json::object details_;  // empty unless the request asks for a change
  bool is_refused_ = false;
  bool is_carried_out_ = true;  // at least in part
};

}  // namespace kontiki::broker
