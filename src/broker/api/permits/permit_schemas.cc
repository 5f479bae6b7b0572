// The rights for schemas. A subject takes those of its topic. The global settings and the choice of ids take those of the cluster.
#include "broker/api/permits/permit_parts.h"
#include "broker/api/schemas/schema_rights.h"
#include "kafka/messages/schemas.h"
#include "metadata/cluster.h"

#include <algorithm>

namespace kontiki::broker {

// The handler checks the rights for versions and ids, since it may have to catch up first.
Permit<kafka::ReadSchemasResponse> permit(const CallerRef& caller, kafka::ReadSchemasRequest& request) {
  const bool names_subject = request.of == kafka::ReadSchemasRequest::kSubject ||
                             request.of == kafka::ReadSchemasRequest::kReferrers;
  if (!names_subject || SchemaRights(caller, caller->cluster().registry()).sees_subject(request.subject))
    return {};
  return refuse_all<kafka::ReadSchemasResponse>(request.subject.empty()
                                                    ? ErrorCode::kClusterAuthorizationFailed
                                                    : ErrorCode::kTopicAuthorizationFailed);
}

Permit<kafka::ChangeSchemasResponse> permit(const CallerRef& caller, kafka::ChangeSchemasRequest& request) {
  using Response = kafka::ChangeSchemasResponse;
  const SchemaChange& change = request.change;
  const bool is_global = change.action == SchemaChange::kImport || change.subject.empty();
  if ((is_global || change.schema.id != StoredSchema::kNoId) &&
      !caller->may_cluster(AclOperation::kAlterConfigs))
    return refuse_all<Response>(ErrorCode::kClusterAuthorizationFailed);
  if (!change.mirror.is_zero() && !caller->may_cluster(AclOperation::kAlter))
    return refuse_all<Response>(ErrorCode::kClusterAuthorizationFailed);
  const auto may = [&](AclOperation operation, const std::string& subject) {
    return subject.empty() || caller->may(operation, AclResource::kTopic, topic_of_subject(subject));
  };
  SchemaRights rights(caller, caller->cluster().registry());
  // A reference would show its target to the user.
  const auto sees_references = [&](const StoredSchema& schema) {
    return std::ranges::all_of(schema.references, [&](const SchemaReference& one) {
      // The second test makes the refusal name this subject, and not a hidden one that refers to it.
      return rights.sees_version({one.subject, one.version}) || rights.sees_subject(one.subject);
    });
  };
  const auto may_write = [&](const auto& one) { return may(AclOperation::kWrite, one.subject); };
  const AclOperation needed = change.action == SchemaChange::kDelete ? AclOperation::kDelete
                              : change.action == SchemaChange::kSet  ? AclOperation::kAlterConfigs
                                                                     : AclOperation::kWrite;
  if (may(needed, change.subject) && sees_references(change.schema) &&
      std::ranges::all_of(change.page.schemas, sees_references) &&
      std::ranges::all_of(change.page.versions, may_write) &&
      std::ranges::all_of(change.page.subjects, may_write))
    return {};
  return refuse_all<Response>(ErrorCode::kTopicAuthorizationFailed);
}

}  // namespace kontiki::broker
