// ChangeSchemas (API key 32057): registers, deletes or imports schemas, or changes their settings. The client has parsed and
// compared them. Even a change that this broker's copy would refuse goes through the log, since the copy may be old.

#include "broker/admin/admin_error.h"
#include "broker/api/handlers.h"
#include "broker/shard/shard_context.h"
#include "kafka/compression.h"
#include "kafka/messages/schemas.h"
#include "metadata/schemas/registry.h"
#include "sasl/crypto.h"

#include <memory>
#include <utility>

namespace kontiki::broker {
namespace {

constexpr std::int64_t kSchemaChangeUs = 10'000'000;

kafka::ChangeSchemasResponse refused_schema_change(const SchemaRefusal& refusal) {
  return {kafka::ErrorCode::kPolicyViolation, refusal.message, std::to_underlying(refusal.fault)};
}

// With a false GUID, the schema of another user would get the id of this text.
bool has_true_guid(const StoredSchema& schema) {
  const auto text = kafka::decompress(Codec::kZstd, schema.packed.bytes(), kSchemaBytesMax);
  return text && sasl::md5(schema_identity(text->text(), schema.references)) ==
                     as_text(std::as_bytes(std::span(schema.guid.bytes)));
}

kafka::ChangeSchemasResponse outcome_of_schema_change(const metadata::Cluster& cluster,
                                                      const SchemaChange& change,
                                                      const SubmitResult& result) {
  const metadata::Registry& registry = cluster.registry();
  if (result && result->error == metadata::Error::kNotAsExpected) {
    if (const auto verdict = registry.check(change, cluster.level()); !verdict)
      return refused_schema_change(verdict.error());
  } else if (const AdminError error = explain(result); error.code != kafka::ErrorCode::kNone) {
    return {error.code, error.message};
  } else if (change.action != SchemaChange::kRegister) {
    return {};
  } else if (auto registered = registry.registered(change)) {
    return {.registered = std::move(*registered)};
  }
  return refused_schema_change(
      {SchemaFault::kOvertaken, "Another change of the schemas came at the same time. Try again."});
}

}  // namespace

void handle(const RequestContext& context, kafka::ChangeSchemasRequest request,
            Respond<kafka::ChangeSchemasResponse> respond) {
  ShardContext& shard = context.shard;
  auto answer = [&shard, to = std::move(respond)](const kafka::ChangeSchemasResponse& response) mutable {
    // Any other fault of a schema is the client's mistake, and no reason for a finding.
    if (response.fault == 0 || response.fault == std::to_underlying(SchemaFault::kTooLarge))
      shard.count_error(response.error_code);
    to(response);
  };
  const auto change = std::make_shared<const SchemaChange>(std::move(request.change));
  if (const auto form = metadata::check_form(*change); !form)
    return answer(refused_schema_change(form.error()));
  if (change->action == SchemaChange::kRegister && !has_true_guid(change->schema))
    return answer(
        refused_schema_change({SchemaFault::kBadSchema, "The GUID is not that of the schema's text."}));
  shard.submit(metadata::ChangeSchemas{change}, kSchemaChangeUs,
               [&shard, change, then = std::move(answer)](const SubmitResult& result) mutable {
                 then(outcome_of_schema_change(shard.cluster(), *change, result));
               });
}

}  // namespace kontiki::broker
