// AlterClientQuotas (API key 49): sets and removes quotas. All sound entries of a request become one command.

#include "kafka/messages/alter_client_quotas.h"

#include "base/limits.h"
#include "base/utf8.h"
#include "broker/admin/admin_error.h"
#include "broker/api/handlers.h"
#include "broker/shard/shard_context.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <map>
#include <utility>

namespace kontiki::broker {
namespace {

using QuotaEntry = kafka::AlterClientQuotasRequest::Entry;

constexpr std::int64_t kQuotasTimeoutUs = 30'000'000;  // the request does not say

unexpected<AdminError> invalid_quota(std::string message) {
  return refused(kafka::ErrorCode::kInvalidRequest, std::move(message));
}

// Removing a key that cannot be set changes nothing, and is no error.
AdminResult<metadata::QuotaValues> quota_changes(const QuotaEntry& entry) {
  metadata::QuotaValues values;
  for (const auto& operation : entry.ops) {
    const auto kind = metadata::quota_kind_named(operation.key);
    if (!kind && operation.remove) continue;
    if (!kind)
      return invalid_quota(fmt::format("Kontiki has no quota {:?}. It has {}.",
                                       short_text(operation.key, 100),
                                       fmt::join(metadata::kQuotaKeys, ", ")));
    if (values[*kind]) return invalid_quota(fmt::format("The entry names {} twice.", operation.key));
    if (!operation.remove && !metadata::is_quota_value(*kind, operation.value))
      return invalid_quota(fmt::format("{} must be a {}number above 0, not {}.", operation.key,
                                       kind == metadata::kRequestTime ? "" : "whole ", operation.value));
    values[*kind] = operation.remove ? metadata::SetQuotas::kRemove : operation.value;
  }
  return values;
}

// The result is empty if the entry has nothing to change.
AdminResult<metadata::Quotas> planned_quota(const QuotaEntry& entry) {
  if (entry.entity.empty()) return invalid_quota("The entry names no user and no client id.");
  const bool sets = std::ranges::any_of(entry.ops, [](const auto& operation) { return !operation.remove; });
  const auto entity = metadata::entity_of_parts(entry.entity);
  const bool is_possible = entity && entity->is_valid();
  if (!sets && !is_possible) return {};
  if (!is_possible)
    return invalid_quota(fmt::format(
        "A quota is for one user, one client-id, or both, with names of 1 to {} bytes. Kontiki has no quotas "
        "for other types, such as ip: max.connections.per.ip limits the connections of an address.",
        limits::kMetadataTextBytesMax));
  const auto values = quota_changes(entry);
  if (!values) return unexpected(values.error());
  return metadata::Quotas{{*entity, *values}};
}

}  // namespace

void handle(const RequestContext& context, kafka::AlterClientQuotasRequest request,
            Respond<kafka::AlterClientQuotasResponse> respond) {
  ShardContext& shard = context.shard;
  std::map<std::optional<metadata::QuotaEntity>, std::size_t> times_named;
  for (const QuotaEntry& entry : request.entries) ++times_named[metadata::entity_of_parts(entry.entity)];
  kafka::AlterClientQuotasResponse response;
  metadata::SetQuotas command;
  for (const QuotaEntry& entry : request.entries) {
    auto& shown = response.entries.emplace_back();
    for (const auto& part : entry.entity) shown.entity.push_back({part.entity_type, part.entity_name});
    auto planned = planned_quota(entry);
    if (planned && !planned->empty() && times_named[planned->begin()->first] > 1)
      planned = invalid_quota("The request names this user and client id twice.");
    if (planned) {
      command.changes.merge(*planned);
      continue;
    }
    shown.error_code = planned.error().code;
    shown.error_message = planned.error().message;
  }
  auto answer = [&shard, response = std::move(response),
                 respond = std::move(respond)](const AdminError& error) mutable {
    for (auto& shown : response.entries) {
      if (shown.error_code == kafka::ErrorCode::kNone && error.code != kafka::ErrorCode::kNone) {
        shown.error_code = error.code;
        shown.error_message = error.message;
      }
      shard.count_error(shown.error_code);
    }
    respond(response);
  };
  if (command.changes.empty()) return answer(AdminError());
  const metadata::Error error = shard.cluster().check(command);
  if (request.validate_only || error != metadata::Error::kNone)
    return answer(explain(error, ClusterLimit::kQuotas));
  shard.submit(std::move(command), kQuotasTimeoutUs,
               [answer = std::move(answer)](const SubmitResult& result) mutable {
                 answer(explain(result, ClusterLimit::kQuotas));
               });
}

}  // namespace kontiki::broker
