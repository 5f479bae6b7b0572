// DeleteAcls (API key 31): takes away all rules that a filter matches. Any broker takes it.

#include "broker/admin/acl_filter.h"
#include "broker/api/handlers.h"
#include "broker/api/unsupported.h"
#include "broker/shard/shard_context.h"

#include <iterator>
#include <utility>

namespace kontiki::broker {
namespace {
constexpr std::int64_t kDeleteAclsTimeoutUs = 30'000'000;  // the request does not say
}

void handle(const RequestContext& context, kafka::DeleteAclsRequest request,
            Respond<kafka::DeleteAclsResponse> respond) {
  kafka::DeleteAclsResponse response;
  if (!context.shard.options().keeps_acls() && context.shard.cluster().acls().size() == 0) {
    response.filter_results.assign(request.filters.size(),
                                   {kafka::ErrorCode::kSecurityDisabled, kNoAuthorizer, {}});
    return respond(response);
  }
  metadata::ChangeAcls command;
  for (const auto& filter : request.filters) {
    auto& result = response.filter_results.emplace_back();
    for (const metadata::Acl& acl : find_acls(context.shard.cluster().acls(), filter)) {
      auto& matching = result.matching_acls.emplace_back();
      matching.resource_type = static_cast<std::int8_t>(acl.resource);
      matching.resource_name = acl.name;
      matching.pattern_type = pattern_type_of(acl);
      matching.principal = acl.principal;
      matching.host = acl.host;
      matching.operation = static_cast<std::int8_t>(acl.operation);
      matching.permission_type = permission_type_of(acl);
      command.remove.push_back(acl);
    }
  }
  if (command.remove.empty()) return respond(response);
  context.shard.submit(
      std::move(command), kDeleteAclsTimeoutUs,
      [response = std::move(response), respond = std::move(respond)](const SubmitResult& result) mutable {
        const AdminError error = explain(result);
        if (error.code != kafka::ErrorCode::kNone)
          for (auto& one : response.filter_results) one = {error.code, error.message, {}};
        respond(response);
      });
}

}  // namespace kontiki::broker
