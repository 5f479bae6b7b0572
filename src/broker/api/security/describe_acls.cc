// DescribeAcls (API key 29): the rules that a filter matches, by resource.

#include "kafka/messages/describe_acls.h"

#include "broker/admin/acl_filter.h"
#include "broker/api/handlers.h"
#include "broker/api/unsupported.h"
#include "broker/shard/shard_context.h"

#include <map>
#include <tuple>
#include <utility>

namespace kontiki::broker {

void handle(const RequestContext& context, kafka::DescribeAclsRequest request,
            Respond<kafka::DescribeAclsResponse> respond) {
  kafka::DescribeAclsResponse response;
  const bool keeps_acls = context.shard.options().keeps_acls();
  // Rules from a time with --acls stay visible, so that backups have them. The message says that they have no effect.
  if (!keeps_acls && context.shard.cluster().acls().size() == 0) {
    response.error_code = kafka::ErrorCode::kSecurityDisabled;
    response.error_message = kNoAuthorizer;
    return respond(response);
  }
  response.error_message.reset();
  if (!keeps_acls) response.error_message = kNoAuthorizer;
  const kafka::DeleteAclsRequest::Filter filter{
      .resource_type_filter = request.resource_type_filter,
      .resource_name_filter = std::move(request.resource_name_filter),
      .pattern_type_filter = request.pattern_type_filter,
      .principal_filter = std::move(request.principal_filter),
      .host_filter = std::move(request.host_filter),
      .operation = request.operation,
      .permission_type = request.permission_type};
  std::map<std::tuple<metadata::AclResource, std::string, bool>, std::size_t> places;
  for (const metadata::Acl& acl : find_acls(context.shard.cluster().acls(), filter)) {
    const auto [place, is_new] =
        places.try_emplace({acl.resource, acl.name, acl.is_prefix}, response.resources.size());
    if (is_new) {
      auto& resource = response.resources.emplace_back();
      resource.resource_type = static_cast<std::int8_t>(acl.resource);
      resource.resource_name = acl.name;
      resource.pattern_type = pattern_type_of(acl);
    }
    response.resources[place->second].acls.push_back(
        {acl.principal, acl.host, static_cast<std::int8_t>(acl.operation), permission_type_of(acl)});
  }
  respond(response);
}

}  // namespace kontiki::broker
